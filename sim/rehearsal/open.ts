import * as Result from "effect/Result"
import { descope, type ReadFile, renderErrors, type StackConfig, type StackSpecs } from "../../compose/index.ts"
import { existsSync } from "../../core/platform/files.ts"
import { dirname, resolve } from "../../core/platform/path.ts"
import type { Orchestrator } from "../cluster/failure-detector.ts"
import { externalsOf, readStack, readWhole, StackError } from "../cluster/stack.ts"
import { unknownNames } from "./file/check-names.ts"
import { readSettings } from "./file/read.ts"
import type { RehearsalSettings } from "./file/settings.ts"
import type { RehearseOptions } from "./rehearse.ts"
import { nodesOf, satisfyConstraints } from "./shape.ts"
import { othersIn, type Snapshot } from "./snapshot/snapshot.ts"
import { guessCalls } from "./stack/profile.ts"
import { namedByEnvironment } from "./stack/variables.ts"
import { listed } from "./words.ts"

export interface OpenOptions {
  readonly env?: Readonly<Record<string, string>>
  readonly managers?: number | undefined
  readonly workers?: number | undefined
  /** The swarm on whose copy the stack is rehearsed. */
  readonly like?: Snapshot | undefined
  readonly as?: Orchestrator | undefined
  /** For what the stack names. */
  readonly readFile?: ReadFile
}

/** A stack and how it is to be rehearsed, as files say it. */
export interface OpenedRehearsal extends Omit<RehearseOptions, "seed" | "player"> {
  /** The stack's file. */
  readonly file: string
  readonly plan: Pick<RehearsalSettings, "tests" | "loads">
  /** What no file says, in words. */
  readonly assumed: ReadonlyArray<string>
  /** Images in whose names the environment has a part, with the variables. */
  readonly named: ReadonlyMap<string, ReadonlyArray<string>>
}

/** The namespace of rehearsed stacks. */
const namespace = "stack"

/**
 * Reads a stack file, or a rehearsal's file and the stack that it names. Throws StackError, with all errors and their places.
 */
export function openRehearsal(
  path: string,
  { env = {}, managers, workers, like, as, readFile = readWhole }: OpenOptions = {},
): OpenedRehearsal {
  if (managers === 0) throw new StackError("a cluster needs at least 1 manager")
  const text = readText(path)
  const read = readSettings(text, path)
  if (Result.isFailure(read)) throw new StackError(renderErrors(read.failure))
  const plan = read.success
  const file = plan?.stack === undefined ? path : resolve(dirname(path), plan.stack)
  const source = file === path ? text : readText(file)
  const options = { env, readFile }
  const specsOf = (changed: string): StackSpecs =>
    readStack({ text: changed, dir: dirname(file) }, namespace, options).specs
  const { specs, config, documents } = readStack({ path: file }, namespace, options)
  if (specs.services.length === 0) throw new StackError(`${file}: no service selected`)
  const isAsked = managers !== undefined || workers !== undefined || plan?.nodes === undefined
  const made = isAsked ? nodesOf(managers ?? 3, workers ?? 3) : plan.nodes
  const { nodes, assumed } = like ? { nodes: like.nodes, assumed: [] } : satisfyConstraints(made, specs)
  const names = {
    services: specs.services.map(({ Name }) => descope(namespace, Name)),
    // A constraint may have given a node another name.
    nodes: [...new Set([...nodes, ...made].map(({ name }) => name))],
    images: [...specs.services, ...(like?.services ?? [])].flatMap(
      ({ TaskTemplate }) => TaskTemplate.ContainerSpec?.Image ?? [],
    ),
  }
  const unknown = plan ? unknownNames(plan, names, { file: path, text }) : []
  if (unknown.length > 0) throw new StackError(renderErrors(unknown))
  const dependsOn = new Map([...config.services].map(([name, { depends_on = [] }]) => [name, depends_on]))
  return {
    file,
    stack: { text: source, specs, calls: plan?.calls ?? guessCalls(specs, dependsOn) },
    nodes,
    ...(like && { others: othersIn(like, specs) }),
    images: plan?.images ?? [],
    as: as ?? plan?.as,
    read: specsOf,
    plan: { tests: plan?.tests ?? [], loads: plan?.loads ?? new Map() },
    assumed: [...assumed, ...externalsAssumed(specs, config, like)],
    named: namedByEnvironment(specs, documents, env),
  }
}

/** What the stack expects to be there, and nobody has described. */
function externalsAssumed(
  specs: StackSpecs,
  { volumes }: StackConfig,
  like: Snapshot | undefined,
): ReadonlyArray<string> {
  const { network, secret, config } = externalsOf(specs)
  const known = new Set(like?.networks.map(({ Name }) => Name))
  const volume = [...volumes].flatMap(([key, { external, name = key }]) => (external ? [name] : []))
  const missing = {
    network: network.filter((name) => !known.has(name)),
    secret: secret.filter((name) => !like?.secrets.includes(name)),
    config: config.filter((name) => !like?.configs.includes(name)),
    volume,
  }
  return Object.entries(missing).flatMap(([kind, names]) =>
    names.length === 0
      ? []
      : [`${kind}${names.length > 1 ? "s" : ""} ${listed(names, "and")} exist${names.length > 1 ? "" : "s"}`],
  )
}

/**
 * The swarm that a rehearsal's file wants a copy of: a docker context or a file. Undefined: none, or the file has errors. Throws StackError for an address: a
 * stranger's file does not choose whom this machine talks to.
 */
export function swarmNamedIn(path: string): string | undefined {
  const read = readSettings(readText(path), path)
  const like = Result.isSuccess(read) ? read.success?.like : undefined
  if (like === undefined) return undefined
  const file = resolve(dirname(path), like)
  if (existsSync(file)) return file
  if (/^[\w.+-]+$/.test(like)) return like
  throw new StackError(
    `${path} wants a copy of the swarm at ${JSON.stringify(like)}: addresses count on the command line alone, with --like`,
  )
}

/** The files of a rehearsal: the one with this name, and the stack that it names. */
export function filesOf(path: string): ReadonlyArray<string> {
  const read = existsSync(path) ? readSettings(readText(path), path) : undefined
  const stack = read && Result.isSuccess(read) ? read.success?.stack : undefined
  return stack === undefined ? [path] : [path, resolve(dirname(path), stack)]
}

/** What runs on a swarm, without a file that could be changed. */
export function openSnapshot(like: Snapshot, as?: Orchestrator): OpenedRehearsal {
  const specs = othersIn(like, undefined)
  return {
    ...{ file: "", stack: { text: "", specs, calls: guessCalls(specs, new Map()) }, nodes: like.nodes, images: [], as },
    ...{ read: () => specs, plan: { tests: [], loads: new Map() }, assumed: [], named: new Map() },
  }
}

/** Whether a stack file says how it is to be rehearsed, rightly or not. */
export function hasRehearsal(path: string): boolean {
  if (!existsSync(path)) return false
  const read = readSettings(readText(path), path)
  return Result.isSuccess(read) ? read.success !== undefined : read.failure.some(({ kind }) => kind === "schema")
}

function readText(path: string): string {
  const read = readWhole(path)
  if (Result.isFailure(read)) throw new StackError(read.failure)
  return Buffer.from(read.success).toString()
}
