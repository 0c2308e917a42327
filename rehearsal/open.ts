import * as Result from "effect/Result"
import {
  decodeText,
  descope,
  type ReadFile,
  renderErrors,
  type SourceFile,
  type StackConfig,
  type StackSpecs,
  scope,
} from "../compose/index.ts"
import { existsSync, statSync } from "../core/platform/files.ts"
import { dirname, isAbsolute, join, resolve } from "../core/platform/path.ts"
import type { Orchestrator } from "../sim/cluster/failure-detector.ts"
import { externalsOf, readWhole, StackError } from "../sim/cluster/stack.ts"
import { rootCertificate } from "./action.ts"
import { unknownNames } from "./file/check-names.ts"
import { isStackFile, readSettings } from "./file/read.ts"
import type { RehearsalSettings, RehearsalTest } from "./file/settings.ts"
import { rules } from "./findings/all.ts"
import { guessedNodes } from "./guessed-cluster.ts"
import type { RehearseOptions } from "./play.ts"
import { labelsOf, nodesOf, satisfyConstraints, withKnowableConstraints } from "./shape.ts"
import { othersIn, placesIn, type Snapshot } from "./snapshot/snapshot.ts"
import { guessCalls } from "./stack/calls.ts"
import { loadCheckout } from "./stack/load.ts"
import { namedByEnvironment } from "./stack/variables.ts"
import { listed } from "./words.ts"

export interface OpenOptions {
  readonly env?: Readonly<Record<string, string>>
  readonly managers?: number | undefined
  readonly workers?: number | undefined
  /** The swarm on whose copy the stack is rehearsed. */
  readonly like?: Snapshot | undefined
  readonly as?: Orchestrator | undefined
  readonly readFile?: ReadFile
}

/** A stack and how it is to be rehearsed, as files say it. */
export interface OpenedRehearsal
  extends Omit<RehearseOptions, "seed" | "player">,
    Pick<RehearsalSettings, "tests" | "loads"> {
  /** The file that has the tests. */
  readonly testFile: string
  /** What no file says, in words. */
  readonly assumed: ReadonlyArray<string>
  /** Images in whose names the environment has a part, with the variables. */
  readonly named: ReadonlyMap<string, ReadonlyArray<string>>
  /** Images whose names are made up, since variables are not set. */
  readonly madeUpImages: ReadonlySet<string>
}

export interface Sources {
  readonly stack: ReadonlyArray<SourceFile>
  /** The files that say how it is rehearsed. Of each setting the last counts; acceptances count in all. */
  readonly said: ReadonlyArray<SourceFile & { readonly settings: RehearsalSettings }>
}

/** Reads stack files, and rehearsal files with the stacks that they name. Throws StackError, with all errors and their places. */
export function readSources(paths: ReadonlyArray<string>, readFile: ReadFile = readWhole): Sources {
  const read = (path: string) => {
    const decoded = Result.flatMap(readFile(path), (bytes) =>
      Result.mapError(decodeText(bytes), ({ message }) => `${path}: ${message}`),
    )
    const saved = Result.getOrThrowWith(decoded, (why) => new StackError(why))
    // The library that finds places and makes changes does not take a lone carriage return for the end of a line.
    const text = saved.includes("\n") ? saved : saved.replaceAll("\r", "\n")
    const settings = Result.getOrThrowWith(readSettings(text, path), (errors) => new StackError(renderErrors(errors)))
    return { path, text, settings }
  }
  const files = paths.map(read).flatMap((file) => {
    const named = [file.settings?.stack ?? []]
      .flat()
      .map((name) => read(isAbsolute(name) ? name : join(dirname(file.path), name)))
    // A rehearsal file says itself which tests there are.
    return [...named.map((one) => ({ ...one, settings: one.settings && { ...one.settings, tests: [] } })), file]
  })
  const stack = files.filter(({ text, settings }) => settings === undefined || isStackFile(text))
  if (stack.length === 0) throw new StackError(`${paths.join(", ")} names no stack: write stack: FILE`)
  return {
    stack: [...new Map(stack.map(({ path, text }) => [resolve(path), { path, text }])).values()],
    said: files.flatMap(({ settings, ...file }) => (settings ? [{ ...file, settings }] : [])),
  }
}

/** Throws StackError, with all errors and their places. */
export function openRehearsal(
  from: string | Sources,
  { env = {}, managers, workers, like, as, readFile = readWhole }: OpenOptions = {},
): OpenedRehearsal {
  if (managers === 0) throw new StackError("a cluster needs at least 1 manager")
  const { stack: files, said } = typeof from === "string" ? readSources([from], readFile) : from
  const all = said.map(({ settings }) => settings)
  const last: Partial<RehearsalSettings> = Object.assign({}, ...all)
  const fitted = (specs: StackSpecs): StackSpecs => withKnowableConstraints(specs).specs
  const { config, documents, madeUp, ...checkout } = loadCheckout(files, env, readFile)
  const specs = fitted(checkout.specs)
  if (specs.services.length === 0) throw new StackError(`${files[0]?.path}: no service selected`)
  const isAsked = managers !== undefined || workers !== undefined
  const isClusterGuessed = !isAsked && last.nodes === undefined && like === undefined
  const guessed = isClusterGuessed ? guessedNodes(specs) : undefined
  const made =
    guessed?.nodes ?? (isAsked || last.nodes === undefined ? nodesOf(managers ?? 3, workers ?? 3) : last.nodes)
  const { nodes, assumed } = like ? { nodes: like.nodes, assumed: [] } : satisfyConstraints(made, specs)
  const rotated = new Map(
    [...config.secrets, ...config.configs].map(([key, { name, external }]) => [
      key,
      name || (external ? key : scope(specs.namespace, key)),
    ]),
  )
  const service = specs.services.map(({ Name }) => descope(specs.namespace, Name))
  const names = {
    service,
    dependency: [...service, ...(last.outside ?? [])],
    // A constraint may have given a node another name.
    node: [...new Set([...nodes, ...made].map(({ name }) => name))],
    label: [...new Set(nodes.flatMap(labelsOf))],
    image: [...specs.services, ...(like?.services ?? [])].flatMap(
      ({ TaskTemplate }) => TaskTemplate.ContainerSpec?.Image ?? [],
    ),
    secret: [...rotated.keys(), rootCertificate],
    finding: rules.map(({ id }) => id),
  }
  const unknown = said.flatMap(({ settings, path, text }) => unknownNames(settings, names, { file: path, text }))
  if (unknown.length > 0) throw new StackError(renderErrors(unknown))
  const dependsOn = new Map([...config.services].map(([name, { depends_on = [] }]) => [name, depends_on]))
  const { stateless = [], stateful = [], calls = guessCalls(specs, dependsOn) } = last
  const tested = said.findLast(({ settings }) => settings.tests.length > 0)
  return {
    stack: { files, specs, calls, stateless, stateful, madeUp: madeUp.paths },
    nodes,
    isClusterGuessed,
    ...(like && { others: fitted(othersIn(like, specs)), runsOn: placesIn(like, specs) }),
    images: all.flatMap(({ images }) => images),
    as: as ?? last.as,
    accept: all.flatMap(({ accept = [] }) => accept),
    read: (changed) => fitted(loadCheckout(changed, env, readFile).specs),
    tests: tested?.settings.tests.map((test) => withFullNames(test, rotated)) ?? [],
    testFile: tested?.path ?? "",
    loads: new Map(all.flatMap(({ loads }) => [...loads])),
    assumed: [
      ...(guessed?.assumed ?? []),
      ...assumed,
      ...withKnowableConstraints(checkout.specs).assumed,
      ...externalsAssumed(specs, config, like),
      ...checkout.assumed,
    ],
    named: namedByEnvironment(specs, documents, env),
    madeUpImages: new Set(namedByEnvironment(specs, documents, madeUp.env).keys()),
  }
}

/** Secrets and configs as the cluster names them. */
const withFullNames = (test: RehearsalTest, names: ReadonlyMap<string, string>): RehearsalTest => ({
  ...test,
  steps: test.steps.map((one) =>
    one.kind === "step" && "rotate" in one.step
      ? { ...one, step: { rotate: names.get(one.step.rotate) ?? one.step.rotate } }
      : one,
  ),
})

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
 * The swarm that a rehearsal's file wants a copy of: a docker context or a file. Throws StackError for an address: a stranger's file does not choose whom
 * this host talks to.
 */
export function swarmNamedIn({ said }: Sources): string | undefined {
  const { path = "", settings: { like } = {} } = said.findLast(({ settings }) => settings.like) ?? {}
  if (like === undefined) return undefined
  const file = resolve(dirname(path), like)
  if (existsSync(file) && statSync(file).isFile()) return file
  if (/^[\w.+-]+$/.test(like)) return like
  // A pipe or a device may never end.
  if (existsSync(file)) throw new StackError(`${path} wants a copy of the swarm in ${like}, which is no regular file`)
  throw new StackError(
    `${path} wants a copy of the swarm at ${JSON.stringify(like)}: addresses count on the command line alone, with --like`,
  )
}

/** What runs on a swarm, without a file that could be changed. */
export function openSnapshot(like: Snapshot, as?: Orchestrator): OpenedRehearsal {
  const { specs, assumed } = withKnowableConstraints(othersIn(like, undefined))
  return {
    stack: { files: [], specs, calls: guessCalls(specs, new Map()) },
    nodes: like.nodes,
    as,
    read: () => specs,
    tests: [],
    testFile: "",
    loads: new Map(),
    assumed,
    named: new Map(),
    madeUpImages: new Set(),
  }
}
