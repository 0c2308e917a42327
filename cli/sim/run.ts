import * as Cause from "effect/Cause"
import * as Effect from "effect/Effect"
import * as Exit from "effect/Exit"
import * as Fiber from "effect/Fiber"
import type { ServeError } from "effect/http/HttpServerError"
import { processEnvironment } from "../../client/environment.ts"
import { CliError } from "../../client/errors.ts"
import { linesOf } from "../../client/tasks/output.ts"
import type { StackSpecs } from "../../compose/index.ts"
import { seconds } from "../../core/instant.ts"
import type { Orchestrator } from "../../core/model/differences.ts"
import { buildAhead } from "../../core/platform/clone.ts"
import { shellWord } from "../../core/shell-word.ts"
import { drydockVersion } from "../../core/version.ts"
import { canIdentifyClients } from "../../nodes/api/guards/own-client.ts"
import type { ClusterStatus } from "../../nodes/protocol/status.ts"
import { othersIn, type Snapshot } from "../../rehearsal/snapshot/snapshot.ts"
import type { AssumedNodes } from "../../sim/assumptions/constraints.ts"
import { createExternals } from "../../sim/assumptions/externals.ts"
import { assumeImages } from "../../sim/assumptions/images.ts"
import { prepareNodes, worldOf } from "../../sim/assumptions/nodes.ts"
import { assumptionLines } from "../../sim/assumptions/words.ts"
import { convertFor, explainingConstraints } from "../../sim/cluster/deploy-file.ts"
import { RequestError, TimeoutError } from "../../sim/cluster/errors.ts"
import { type ClusterRequest, deploySpecs, readStack, StackError } from "../../sim/cluster/stack.ts"
import { describeMovedPort } from "../../sim/interactive/moved-ports.ts"
import { PacedCluster } from "../../sim/interactive/paced-cluster.ts"
import { servePublishedPorts } from "../../sim/interactive/published-ports.ts"
import { Servers } from "../../sim/interactive/servers.ts"
import { isPreloading } from "../../sim/programs/runtimes/preloader.ts"
import { LiveSession } from "../../sim/session/live-session.ts"
import type { Cli } from "../cli.ts"
import { withDatabaseOnWorker } from "./demo.ts"
import type { NodeSetup } from "./node-setup.ts"
import type { OwnFile } from "./own-file.ts"
import { completePlaceholderJobs, notePlaceholders, replaceGaps } from "./placeholders.ts"
import { recordingFile } from "./recording-file.ts"
import { show } from "./show.ts"

export interface SimulationOptions extends NodeSetup {
  readonly managers: number
  readonly workers: number
  readonly port: number
  /** Takes the next port if this one is in use. */
  readonly mayTakeNextPort: boolean
  readonly speed: number
  readonly seed: string
  readonly orchestrator: Orchestrator
  /** Whether tasks fail where real ones would. */
  readonly strict: boolean
  /** The swarm that the simulation copies: its nodes, and what runs on them. */
  readonly like: Snapshot | undefined
  /** A stack that is deployed before the cluster is shown. */
  readonly stack: { readonly file: string; readonly name: string } | undefined
  /** The user's own file, which is deployed with all that it expects. */
  readonly file?: OwnFile | undefined
  /** The nodes for `file`, with their sizes and labels. */
  readonly assumedNodes?: AssumedNodes | undefined
  /** The file in which all inputs of the session are recorded. */
  readonly record: string | undefined
  /** Whether to show a live screen, rather than lines. */
  readonly screen: boolean
  /** Whether the screen guides a new user. */
  readonly isDemo?: boolean
}

/** The head start of a new cluster, so that nobody waits for its leader and its nodes. */
const head_ms = seconds(5)

/**
 * The interval between checkpoints in a recording. A killed session can be replayed up to its last checkpoint or input.
 */
const mark_ms = 1_000

const endings = ["SIGINT", "SIGTERM", "SIGHUP"] as const

/** Runs a simulated cluster in real time until it is interrupted or its screen is closed. */
export async function runSimulation(cli: Cli, options: SimulationOptions): Promise<void> {
  if (options.screen) buildAhead("runtimes")
  const controller = new AbortController()
  const end = () => controller.abort()
  for (const signal of endings) process.on(signal, end)
  const exit = await Effect.runPromiseExit(Effect.scoped(simulation(cli, options)), { signal: controller.signal })
  for (const signal of endings) process.off(signal, end)
  if (Exit.isSuccess(exit) || Cause.hasInterruptsOnly(exit.cause)) return
  throw Cause.squash(exit.cause)
}

const simulation = Effect.fnUntraced(function* (cli: Cli, options: SimulationOptions) {
  const { managers, workers, seed, speed, like, orchestrator } = options
  const own = options.file
  const nodes = like?.nodes ?? options.assumedNodes?.nodes
  const { images, assumed: pulled = [] } = own ? assumeImages(own.specs, own.madeUp) : {}
  const stack = options.stack && readStackFile(options.stack, cli)
  if (stack?.ignored) cli.err(`${stack.ignored}\n`)
  // With thousands of tasks, the first picture takes many seconds.
  if (options.screen)
    cli.err(
      `Starting ${managers + workers} simulated hosts${stack || like || own ? ", and deploying to them" : ""} ...\n`,
    )
  const opening = cli.now()
  const recording = options.record === undefined ? undefined : yield* recordingFile(options.record)
  if (options.record) {
    cli.err(`Warning: ${options.record} will contain all requests, including secrets, passwords and files\n`)
    cli.err(`For a link to it: drydock watch --replay ${shellWord(options.record)} --web\n`)
  }
  const session = new LiveSession({
    managers,
    workers,
    seed,
    start: opening - head_ms,
    sizes: options.sizes,
    strict: options.strict,
    ...(orchestrator !== "drydock" && { orchestrator }),
    ...(nodes && worldOf(nodes)),
    ...(images?.length && { images }),
    ...(recording && { record: recording.write }),
    program: drydockVersion,
  })
  const { cluster } = session
  if (managers > 0) cluster.form()
  if (recording) yield* Effect.addFinalizer(() => Effect.sync(() => session.recordCheckpoint()))
  const paced = new PacedCluster(session, speed, [], isPreloading)
  const servers = yield* Servers.start(paced, {
    port: options.port,
    hasStandIn: options.isDemo === true,
    ...(options.mayTakeNextPort && { onTaken: (port) => cli.err(`port ${port} is in use, trying the next one\n`) }),
  }).pipe(Effect.mapError(cannotListen))
  if (!canIdentifyClients())
    cli.err("Warning: this system does not tell who connects, so all its users can read and change the simulation\n")
  cluster.run(Math.max(0, opening - cluster.now))
  const preparing = Effect.sync(() => prepare(cli, options, stack, (request) => session.request(request)))
  yield* recording
    ? Effect.catchDefect(preparing, (defect) => Effect.andThen(recording.ifBroken, Effect.die(defect)))
    : preparing

  const notes: Array<string> = []
  const note = (text: string): void => {
    notes.push(text)
    if (!options.screen) cli.err(linesOf([text]))
  }
  if (own) {
    // The deploy moves the clock itself, so no other request may do that meanwhile.
    const { assumed, warnings } = yield* paced.exclusively(
      Effect.promise((signal) => own.deploy(session, signal).catch(refusalOf(own.specs.namespace))),
    )
    const ofCluster = [...(options.assumedNodes?.assumed ?? []), ...pulled]
    const lasting = [...assumptionLines([ofCluster, ...assumed]), ...warnings, ...own.boundaryNotes()]
    notes.push(own.title, own.nextStep, ...lasting)
    cluster.world.assumed.set(own.specs.namespace, lasting)
    // The notes also go to stderr, so that they stay in the terminal after the screen has closed.
    cli.err(linesOf(notes))
    yield* Effect.forkScoped(notePlaceholders(session, note))
    const assume = (text: string): void => {
      lasting.push(text)
      note(text)
    }
    yield* Effect.forkScoped(completePlaceholderJobs(session, own.specs.namespace, assume))
    yield* Effect.forkScoped(replaceGaps(session, own.specs.namespace, assume))
  }
  const withNotes = (status: ClusterStatus): ClusterStatus =>
    status.simulation && notes.length > 0
      ? { ...status, simulation: { ...status.simulation, notes: [...notes] } }
      : status

  // A snapshot may list a worker first.
  const first = cluster.world.managers[0] ?? cluster.world.hosts[0]
  const host = (first && servers.hostOf(first)) ?? ""
  const pump = yield* Effect.forkScoped(paced.pump)
  const onUnavailable = (port: number, reason: string): void => {
    // The screen lists a closed port among its problems.
    if (!options.screen) cli.err(`published port ${port} cannot be opened on this machine: ${reason}\n`)
  }
  yield* servePublishedPorts(paced, onUnavailable, { onMoved: (port, local) => note(describeMovedPort(port, local)) })
  if (recording)
    yield* Effect.forkScoped(
      Effect.forever(
        Effect.andThen(
          Effect.sleep(mark_ms),
          Effect.sync(() => session.recordCheckpoint()),
        ),
      ),
    )
  const shown = show(cli, {
    screen: options.screen,
    isDemo: options.isDemo === true,
    host,
    seed,
    orchestrator,
    managers,
    workers,
    status: () => (options.screen ? withNotes(servers.statusWithUsage()) : servers.status()),
  })
  // The pump only ends when an event has thrown. The command then exits with that error.
  const running = Effect.raceFirst(shown, Fiber.join(pump))
  yield* recording ? Effect.raceFirst(running, recording.broken) : running
})

/** Sets up the nodes, and deploys the stacks of the copied swarm and that of `--stack`. */
function prepare(cli: Cli, options: SimulationOptions, stack: StackFile | undefined, ask: ClusterRequest): void {
  const { like, labels, workers, isDemo } = options
  const labelled = Object.entries(labels).map(([name, nodeLabels]) => ({ name, nodeLabels }))
  for (const nodes of [options.assumedNodes?.nodes ?? labelled, like?.nodes ?? []])
    if (nodes.length > 0) prepareNodes(nodes, ask)
  if (like) deploy(othersIn(like, (stack ?? options.file)?.specs), cli, ask)
  if (stack === undefined) return

  const { namespace } = stack.specs
  const specs = orRefuse(namespace, () => convertFor(ask, stack.loaded, namespace))
  for (const note of specs.notes ?? []) cli.err(`Note: ${note}\n`)
  explainingConstraints(stack.loaded, () => deploy(isDemo ? withDatabaseOnWorker(specs, workers) : specs, cli, ask))
}

const cannotListen = ({ cause }: ServeError): CliError => {
  const { code, port } = cause as NodeJS.ErrnoException & { readonly port?: number }
  return new CliError(
    code === "EADDRINUSE"
      ? `port ${port} is already in use: choose another --port, or 0 for any free port`
      : `cannot listen: ${String(cause)}`,
  )
}

/** Deploys a stack. External objects that its file expects are created first. */
export function deploy(specs: StackSpecs, cli: Cli, ask: ClusterRequest): void {
  orRefuse(specs.namespace, () => {
    const made = createExternals(specs, ask).map(({ kind, name }) => `${kind} ${name}`)
    if (made.length > 0) cli.err(`created external objects: ${made.join(", ")}\n`)
    deploySpecs(specs, ask)
  })
}

function orRefuse<A>(stack: string, act: () => A): A {
  try {
    return act()
  } catch (error) {
    return refusalOf(stack)(error)
  }
}

/** Returns an error handler that rethrows, as a CliError if the cluster has refused the stack. */
const refusalOf =
  (stack: string) =>
  (error: unknown): never => {
    const isRefusal = error instanceof StackError || error instanceof RequestError || error instanceof TimeoutError
    throw isRefusal ? new CliError(`cannot deploy ${stack}: ${error.message}`) : error
  }

type StackFile = ReturnType<typeof readStackFile>

function readStackFile({ file, name }: { readonly file: string; readonly name: string }, cli: Cli) {
  try {
    return readStack({ path: file }, name, { env: processEnvironment(cli) })
  } catch (error) {
    if (error instanceof StackError) throw new CliError(error.message)
    if (error instanceof Error && "code" in error) {
      const why = error.code === "ENOENT" ? "no such file or directory" : error.message
      throw new CliError(`open ${file}: ${why}`)
    }
    throw error
  }
}
