import * as Effect from "effect/Effect"
import * as Option from "effect/Option"
import * as Stream from "effect/Stream"
import type { LogEntry } from "../../../nodes/protocol/log-entry.ts"
import { isUp, type SimulatedContainer } from "../engine/container.ts"
import type { SimulatedEngine } from "../engine/simulated-engine.ts"
import type { ContainerLogOptions, LocalEngine } from "./local-engine.ts"
import { createNetwork, endpointsOn, removeNetwork } from "./networks.ts"
import { localEngineRoutes } from "./routes.ts"

/** How often one who waits for a container looks. */
const look_ms = 10

/** A simulated engine, for those who stand before its host. `engine` gives the one that is there now: a crash puts another in its place. */
export function simulatedLocalEngine(engine: () => SimulatedEngine, request: LocalEngine["request"]): LocalEngine {
  const running = (id: string): SimulatedContainer | undefined => {
    const container = engine().container(id)
    return container && isUp(container.State) ? container : undefined
  }
  const until = (condition: () => boolean) =>
    Effect.gen(function* () {
      while (!condition()) yield* Effect.sleep(look_ms)
    })
  const exitCode = (id: string): number => engine().container(id)?.State.ExitCode ?? engine().exitCode(id) ?? 0
  const local: LocalEngine = {
    routes: (gateway) => localEngineRoutes(gateway, local),
    endpoints: (network) => endpointsOn(local, network),
    createNetwork: (spec, now) => createNetwork(local, spec, now),
    removeNetwork: (network) => removeNetwork(local, network),
    containers: () => engine().containers(),
    images: () => engine().images(),
    buildCache: () => engine().buildCache(),
    image: (name) => engine().image(name),
    imageFiles: (id) => engine().imageFiles(id),
    layerArchive: (image, diffId) => engine().layerArchive(image, diffId),
    hasLayer: (diffId) => engine().hasLayer(diffId),
    imageOutcome: (key) => engine().imageOutcome(key),
    volumes: () => engine().volumes(),
    networks: () => engine().networks(),
    pullError: (image, auth) => engine().pullError(image, auth),
    loginError: (server, auth) => engine().loginError(server, auth),
    execs: new Map(),
    execResult: (id) => engine().execResult(id),
    request,
    createError: (container) => engine().createError(container),
    startError: (id) => engine().startError(id),
    imagePorts: (image) => engine().imagePorts(image),
    files: (container) => engine().files(container),
    changes: (container) => engine().changes(container),
    kernel: (id) => engine().kernel(id),
    healthLog: (id) => engine().healthLog(id),
    listen: (id, listener) => engine().listen(id, listener),
    output: (id) => engine().logs(id, {}),
    ended: (id) =>
      Effect.map(
        until(() => running(id) === undefined),
        () => engine().container(id),
      ),
    nextExit: (id) =>
      Effect.suspend(() => {
        const before = engine().container(id)?.State.FinishedAt
        const isOver = () => engine().container(id)?.State.FinishedAt !== before && running(id) === undefined
        return Effect.map(until(isOver), () => exitCode(id))
      }),
    removed: (id) =>
      Effect.map(
        until(() => engine().container(id) === undefined),
        () => exitCode(id),
      ),
    execEnded: (id) => until(() => engine().execResult(id)?.exitCode !== undefined),
    logs: (id, options) => follow(engine, id, options, () => running(id) !== undefined),
  }
  return local
}

/** Reads what is there, then, while it is followed and the container runs, what is new. */
function follow(
  engine: () => SimulatedEngine,
  id: string,
  { follow: more, tail, since, until }: ContainerLogOptions,
  running: () => boolean,
): Stream.Stream<LogEntry> {
  const wanted = (entry: LogEntry) => until === undefined || entry.at <= until
  return Stream.paginate<number | undefined, LogEntry>(undefined, (read) =>
    Effect.gen(function* () {
      if (read !== undefined) yield* Effect.sleep(look_ms)
      // Before the look: what it wrote last is still to be read when it has ended.
      const over = !more || !running()
      const entries = engine().logs(id, read === undefined ? { since, tail } : { after: read })
      return [entries.filter(wanted), over ? Option.none() : Option.some(engine().logLineCount(id))] as const
    }),
  )
}
