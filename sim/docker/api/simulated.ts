import * as Effect from "effect/Effect"
import * as Option from "effect/Option"
import * as Stream from "effect/Stream"
import type { Answer } from "../../../core/errors.ts"
import type { HostFolders } from "../../../nodes/api/backend.ts"
import type { LogEntry } from "../../../nodes/protocol/log-entry.ts"
import type { EngineClients } from "../engine/clients.ts"
import { isUp, type SimulatedContainer } from "../engine/containers/container.ts"
import type { EngineRequest } from "../engine/engine-request.ts"
import type { SimulatedEngine } from "../engine/simulated-engine.ts"
import type { ContainerLogOptions, LocalEngine } from "./local-engine.ts"
import { createNetwork, endpointsOn, removeNetwork } from "./networks.ts"
import { localEngineRoutes } from "./routes.ts"

/** Whatever runs a simulated engine: a host of a simulated cluster, or a daemon. */
export interface EngineOwner {
  /** The current engine. A crash replaces it. */
  readonly engine: SimulatedEngine
  readonly engineClients: EngineClients
}

/** Calls back after the engine's current step. */
type Defer = (act: () => void) => void

/** A simulated engine, as its API uses it. */
export function simulatedLocalEngine(
  owner: EngineOwner,
  request: (request: EngineRequest) => Effect.Effect<Answer<unknown>>,
  hostFolders?: HostFolders,
  defer: Defer = (act) => queueMicrotask(act),
): LocalEngine {
  const engine = (): SimulatedEngine => owner.engine
  const running = (id: string): SimulatedContainer | undefined => {
    const container = engine().container(id)
    return container && isUp(container.State) ? container : undefined
  }
  const until = <A>(condition: () => boolean, read: () => A) => waitFor(owner, defer, condition, read)
  const exitCode = (id: string): number => engine().container(id)?.State.ExitCode ?? engine().exitCode(id) ?? 0
  const local: LocalEngine = {
    hostFolders,
    routes: (gateway) => localEngineRoutes(gateway, local),
    endpoints: (network) => endpointsOn(local, network),
    createNetwork: (spec, now) => createNetwork(local, spec, now),
    removeNetwork: (network) => removeNetwork(local, network),
    containers: () => engine().containers(),
    images: () => engine().images(),
    buildCache: () => engine().buildCache(),
    image: (name) => engine().image(name),
    imageFiles: (id) => engine().imageFiles(id),
    unpackImage: (image) => engine().unpackImage(image),
    layerPieces: (image, diffId) => engine().layerPieces(image, diffId),
    hasLayer: (diffId) => engine().hasLayer(diffId),
    volumes: () => engine().volumes(),
    volumeMark: (name) => engine().volumeMarks.get(name),
    networks: () => engine().networks(),
    pullError: (image, auth) => engine().pullError(image, auth),
    isDescribed: (image) => engine().isDescribed(image),
    plugins: () => engine().plugins(),
    loginError: (server, auth) => engine().loginError(server, auth),
    execs: new Map(),
    execResult: (id) => engine().execResult(id),
    // The engine gives each reply the `op` of its request.
    request: request as LocalEngine["request"],
    createError: (container) => engine().createError(container),
    imagePorts: (image) => engine().imagePorts(image),
    files: (container) => engine().files(container),
    changes: (container) => engine().changes(container),
    kernel: (id) => engine().kernel(id),
    healthLog: (id) => engine().healthLog(id),
    listen: (id, listener) => engine().listen(id, listener),
    dropListener: (id) => engine().dropListener(id),
    output: (id) => engine().logs(id, {}),
    ended: (id) =>
      until(
        () => running(id) === undefined,
        () => engine().container(id),
      ),
    nextExit: (id) =>
      Effect.suspend(() => {
        const before = engine().container(id)?.State.FinishedAt
        const isOver = () => engine().container(id)?.State.FinishedAt !== before && running(id) === undefined
        return until(isOver, () => exitCode(id))
      }),
    removed: (id) =>
      until(
        () => engine().container(id) === undefined,
        () => exitCode(id),
      ),
    execEnded: (id) =>
      Effect.suspend(() => {
        // A crash replaces the engine, and the new one does not know the exec.
        const first = engine()
        return until(
          () => engine() !== first || first.execResult(id)?.exitCode !== undefined,
          () => undefined,
        )
      }),
    logs: (id, options) => follow(owner, defer, id, options, () => running(id) !== undefined),
  }
  return local
}

/**
 * Waits for a condition, and resumes after the engine's step that makes it true, because inputs must arrive between two
 * events. The result is read at once: a container may have restarted by the time that the caller resumes.
 */
const waitFor = <A>(
  { engineClients }: EngineOwner,
  defer: Defer,
  condition: () => boolean,
  read: () => A,
): Effect.Effect<A> =>
  Effect.callback((resume) => {
    if (condition()) return resume(Effect.succeed(read()))
    const stop = engineClients.watch(() => {
      if (!condition()) return
      stop()
      const result = read()
      defer(() => resume(Effect.succeed(result)))
    })
    return Effect.sync(stop)
  })

/** Streams a container's log, and with `follow`, new lines for as long as the container runs. */
function follow(
  owner: EngineOwner,
  defer: Defer,
  id: string,
  { follow: more, tail, since, until }: ContainerLogOptions,
  running: () => boolean,
): Stream.Stream<LogEntry> {
  const wanted = (entry: LogEntry) => until === undefined || entry.at <= until
  return Stream.paginate<number | undefined, LogEntry>(undefined, (read) =>
    Effect.gen(function* () {
      const hasNews = () => owner.engine.logLineCount(id) !== read || !running()
      if (read !== undefined) yield* waitFor(owner, defer, hasNews, () => undefined)
      // This is checked before reading, so that the last lines of a container that has exited are still read.
      const over = !more || !running()
      const entries = owner.engine.logs(id, read === undefined ? { since, tail } : { after: read })
      return [entries.filter(wanted), over ? Option.none() : Option.some(owner.engine.logLineCount(id))] as const
    }),
  )
}
