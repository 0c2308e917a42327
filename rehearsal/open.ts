import type { Document } from "../compose/document.ts"
import { descope, namespaceLabel, type ReadFile, renderErrors, type SourceFile, scope } from "../compose/index.ts"
import type { Runner } from "../compose/keys/key.ts"
import { type External, externalsOf } from "../core/model/externals.ts"
import { modeOf, replicasOf } from "../core/model/index.ts"
import { guessedNodes } from "../sim/assumptions/capacity.ts"
import { satisfyConstraints } from "../sim/assumptions/constraints.ts"
import { describeExternals } from "../sim/assumptions/externals.ts"
import { withKnowableConstraints } from "../sim/assumptions/knowable.ts"
import { nodesOf } from "../sim/assumptions/nodes.ts"
import { namedByEnvironment } from "../sim/assumptions/variables.ts"
import { readWhole, StackError } from "../sim/cluster/stack.ts"
import { rootCertificate } from "./action.ts"
import { unknownNames } from "./file/check-names.ts"
import type { RehearsalSettings, RehearsalTest } from "./file/settings.ts"
import { rules } from "./findings/all.ts"
import { wholeStack } from "./findings/rule.ts"
import { checkLimit, checkTest } from "./limits.ts"
import type { RehearseOptions } from "./play.ts"
import { labelsOf } from "./shape.ts"
import { orchestratorOf } from "./snapshot/orchestrator.ts"
import { runningStack } from "./snapshot/running.ts"
import { othersIn, ownServices, placesIn, type Snapshot, type SwarmLists } from "./snapshot/snapshot.ts"
import { readSources, type Sources } from "./sources.ts"
import { guessCalls } from "./stack/calls.ts"
import { type Checkout, loadCheckout } from "./stack/load.ts"
import type { RehearsedStack } from "./stack/profile.ts"
import { type AskedTarget, type Choice, chooseTarget } from "./stack/target.ts"

export interface OpenOptions {
  readonly env?: Readonly<Record<string, string>>
  readonly managers?: number | undefined
  readonly workers?: number | undefined
  /** The swarm on whose copy the stack is rehearsed. */
  readonly like?: Snapshot | undefined
  /** The complete specs of the `like` swarm, if it was queried and not read from a snapshot. */
  readonly lists?: SwarmLists | undefined
  readonly as?: AskedTarget | undefined
  /** The rehearsal of the new version, if these files are its baseline. They are then read and run in the same way. */
  readonly newer?: Pick<OpenedRehearsal, "runner" | "as"> | undefined
  readonly readFile?: ReadFile
}

/** A stack and how it is to be rehearsed, as its files describe that. */
export interface OpenedRehearsal
  extends Omit<RehearseOptions, "seed" | "player">,
    Pick<RehearsalSettings, "tests" | "loads"> {
  /** Which command's rules the files were read by. `why` gives the reason for that choice. */
  readonly runner: Runner
  readonly why: string
  /** The file that has the tests. */
  readonly testFile: string
  /** The assumptions that stand in for what the files leave out. */
  readonly assumed: ReadonlyArray<string>
  /** Whether neither an option, a setting nor a copied swarm says what will run the files. */
  readonly isTargetGuessed?: boolean
  /** The images whose names contain variables from the environment, with those variables. */
  readonly named: ReadonlyMap<string, ReadonlyArray<string>>
  /** Images that no registry has: their names are made up, because they are built or a variable is not set. */
  readonly madeUpImages: ReadonlySet<string>
}

function describe(
  checkout: Checkout,
  files: ReadonlyArray<SourceFile>,
  settings: Partial<RehearsalSettings>,
): RehearsedStack {
  const { config, sources, madeUp, warnings, widenedPorts = [], workingDir, env, runner } = checkout
  const { specs } = withKnowableConstraints(checkout.specs)
  const dependsOn = new Map([...config.services].map(([name, { depends_on = [] }]) => [name, depends_on]))
  const { stateless = [], stateful = [], calls = guessCalls(specs, dependsOn) } = settings
  const project = runner === "compose" ? checkout.project : undefined
  const isSet = (name: string): boolean => Object.hasOwn(env, name) || Object.hasOwn(madeUp.env, name)
  return {
    files,
    specs,
    calls,
    stateless,
    stateful,
    madeUp: madeUp.paths,
    sources,
    warnings: [...warnings, ...(specs.notes ?? [])],
    widenedPorts,
    workingDir,
    project,
    isSet,
    unreadValue: (name) => checkout.unread.get(name),
    shippedPaths: checkout.shippedPaths,
    isSpecFormat: runner !== "stack",
  }
}

/** Names the option or setting which shows that the files are for a cluster, or returns undefined if none does. */
function clusterSetting(
  { like, managers, workers }: OpenOptions,
  all: ReadonlyArray<RehearsalSettings>,
): string | undefined {
  if (all.some(({ nodes, like }) => nodes ?? like)) return "its settings"
  if (like) return "--like"
  if ((managers ?? workers) !== undefined) return managers === undefined ? "--workers" : "--managers"
  return all.some(({ tests }) => tests.length > 0) ? "its tests" : undefined
}

/**
 * Opens the stack and the settings of a rehearsal. Throws StackError, with all errors and their places, or CliError if
 * a limit is exceeded.
 */
export function openRehearsal(from: string | Sources, options: OpenOptions = {}): OpenedRehearsal {
  const { env = {}, managers, workers, like, readFile = readWhole } = options
  if (managers === 0) throw new StackError("a cluster needs at least 1 manager")
  checkLimit("managers", managers ?? 0)
  checkLimit("workers", workers ?? like?.nodes.filter(({ role }) => role === "worker").length ?? 0)
  const { stack: files, said } = typeof from === "string" ? readSources([from], readFile) : from
  const all = said.map(({ settings }) => settings)
  const last: Partial<RehearsalSettings> = Object.assign({}, ...all)
  const asked = options.as ?? last.as
  const cluster = clusterSetting(options, all)
  if (asked === "compose" && cluster?.startsWith("--"))
    throw new StackError(
      `${cluster} describes a cluster, and --as compose rehearses on one host: pass only one of them`,
    )
  const { newer } = options
  const choose = (documents: ReadonlyArray<Document>): Choice => {
    if (newer) return sameChoice(newer)
    const roots = documents.map(({ root }) => root)
    return chooseTarget(files, roots, asked, cluster, like && orchestratorOf(like))
  }
  const checkout = loadCheckout(files, env, readFile, choose, asked === "deploy")
  const { config, written, madeUp, runner, why } = checkout
  const stack = describe(checkout, files, last)
  const { specs, project } = stack
  const as = project ? "compose" : checkout.orchestrator
  if (specs.services.length === 0) throw new StackError(`${files[0]?.path}: no service selected`)
  const isAsked = managers !== undefined || workers !== undefined
  const isClusterGuessed = !project && !isAsked && last.nodes === undefined && like === undefined
  const described = project
    ? nodesOf(1, 0)
    : isAsked || last.nodes === undefined
      ? nodesOf(managers ?? 3, workers ?? 3)
      : last.nodes
  const tasks = specs.services.map((spec) =>
    modeOf(spec) === "global" ? (like?.nodes ?? described).length : replicasOf(spec),
  )
  checkLimit(
    project ? "containers on one host" : "replicas",
    tasks.reduce((sum, count) => sum + count, 0),
  )
  const guessed = isClusterGuessed ? guessedNodes(specs) : undefined
  const made = guessed?.nodes ?? described
  const { nodes, assumed } =
    like || project ? { nodes: like?.nodes ?? made, assumed: [] } : satisfyConstraints(made, specs)
  for (const { steps } of all.flatMap(({ tests }) => tests)) checkTest(steps, nodes.length)
  const rotated = new Map(
    [...config.secrets, ...config.configs].map(([key, { name, external }]) => [
      key,
      name || (external ? key : scope(specs.namespace, key)),
    ]),
  )
  const service = specs.services.map(({ Name }) => descope(specs.namespace, Name))
  const names = {
    service,
    accepting: [...service, wholeStack],
    dependency: [...service, ...(last.outside ?? [])],
    // A node may have been renamed to meet a constraint, so its original name counts too.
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
  const tested = said.findLast(({ settings }) => settings.tests.length > 0)
  const running = like && runningStack(like, specs, options.lists)
  const named = (variables: Readonly<Record<string, string>>) => namedByEnvironment(specs, written, variables)
  const built = specs.services.flatMap(
    ({ TaskTemplate }) => TaskTemplate.ContainerSpec?.Image?.match(/^built\.invalid\/.*/) ?? [],
  )
  return {
    stack,
    runner,
    why,
    nodes,
    isClusterGuessed,
    ...(like && {
      others: withKnowableConstraints(othersIn(like, specs)).specs,
      runsOn: placesIn(like, specs),
      stackName: ownServices(like, specs)[0]?.Labels?.[namespaceLabel],
      previous: running && { ...stack, specs: withKnowableConstraints(running).specs },
    }),
    images: all.flatMap(({ images }) => images),
    as,
    isTargetGuessed: asked === undefined && like === undefined,
    accept: all.flatMap(({ accept = [] }) => accept),
    read: (changed) =>
      describe(
        loadCheckout(changed, env, readFile, () => sameChoice({ runner, as }), asked === "deploy"),
        changed,
        last,
      ),
    tests: tested?.settings.tests.map((test) => withFullNames(test, rotated)) ?? [],
    testFile: tested?.path ?? "",
    loads: new Map(all.flatMap(({ loads }) => [...loads])),
    assumed: [
      ...(guessed?.assumed ?? []),
      ...assumed,
      ...withKnowableConstraints(checkout.specs).assumed,
      ...describeExternals(
        externalsOf(specs).filter((external) => !hasExternal(like, external)),
        config,
      ),
      ...checkout.assumed,
      ...(running && !options.lists
        ? ["values of variables, configs and secrets have not changed (a snapshot does not have them)"]
        : []),
    ],
    named: named(checkout.env),
    madeUpImages: new Set([...named(madeUp.env).keys(), ...built]),
  }
}

/** The choice by which other files are read and run like those of an opened rehearsal. */
const sameChoice = ({ runner, as }: Pick<OpenedRehearsal, "runner" | "as">): Choice => ({
  runners: [runner],
  why: "",
  orchestrator: as === "drydock" ? "drydock" : "swarm",
})

/** Gives the secrets and configs in a test the names that they have in the cluster. */
const withFullNames = (test: RehearsalTest, names: ReadonlyMap<string, string>): RehearsalTest => ({
  ...test,
  steps: test.steps.map((one) =>
    one.kind === "step" && "rotate" in one.step
      ? { ...one, step: { rotate: names.get(one.step.rotate) ?? one.step.rotate } }
      : one,
  ),
})

/** Whether the swarm that is copied has an external object. */
function hasExternal(like: Snapshot | undefined, { kind, name }: External): boolean {
  const names = kind === "network" ? like?.networks.map(({ Name }) => Name) : like?.[`${kind}s`]
  return names?.includes(name) ?? false
}

/** Opens a rehearsal of the services that run on a swarm. There is no stack file, so no change can be proposed. */
export function openSnapshot(like: Snapshot, as?: AskedTarget): OpenedRehearsal {
  if (as === "compose" || as === "deploy") throw new StackError(`--as ${as} needs a compose file`)
  const { specs, assumed } = withKnowableConstraints(othersIn(like, undefined))
  checkLimit("services", specs.services.length)
  checkLimit(
    "replicas",
    specs.services.reduce((sum, spec) => sum + replicasOf(spec), 0),
  )
  const stack = { files: [], specs, calls: guessCalls(specs, new Map()) }
  return {
    stack,
    runner: "stack",
    why: "you passed --like, which describes a cluster",
    nodes: like.nodes,
    as: as ?? orchestratorOf(like),
    read: () => stack,
    tests: [],
    testFile: "",
    loads: new Map(),
    assumed,
    named: new Map(),
    madeUpImages: new Set(),
  }
}
