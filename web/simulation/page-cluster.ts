import type { Duplex } from "node:stream"
import * as Effect from "effect/Effect"
import * as Fiber from "effect/Fiber"
import * as Result from "effect/Result"
import type { Handler } from "../../client/connection/request.ts"
import type { RequestOptions } from "../../client/engine-client.ts"
import { CliError } from "../../client/errors.ts"
import { messageOf } from "../../core/thrown.ts"
import { drydockVersion } from "../../core/version.ts"
import { taskIdLabel } from "../../nodes/agent/container-request.ts"
import type { ClusterStatus } from "../../nodes/protocol/status.ts"
import type { Simulation } from "../../sim/cluster/simulation.ts"
import type { LocalEngine } from "../../sim/docker/api/local-engine.ts"
import type { AppRequest, AppResponse } from "../../sim/docker/http/request.ts"
import { ClusterApis } from "../../sim/interactive/cluster-apis.ts"
import { PacedCluster } from "../../sim/interactive/paced-cluster.ts"
import { resolvePort } from "../../sim/ports/entry.ts"
import type { HttpResult } from "../../sim/ports/exchange.ts"
import { digestOf } from "../../sim/session/digest.ts"
import { LiveSession } from "../../sim/session/live-session.ts"
import { Replay } from "../../sim/session/replay.ts"
import type { Run } from "../../sim/session/run.ts"
import { Diverged } from "../../sim/session/session.ts"
import type { Host } from "../../sim/world/host.ts"
import { isLoaded } from "../platform/later.ts"
import { Clock, type ClockSettings } from "./clock.ts"
import { LastSeen } from "./last-seen.ts"
import { isMark, type Scene, sceneOf, type TaskView } from "./scene.ts"

/** How a run from elsewhere went here: as where it was made, done again as another release's users did it, or another way. */
export type Fidelity = "same" | "redone" | "other"

/** Is told what the terminal asks of a cluster. */
export interface Observer {
  /** Called before a docker command sends a request. */
  onCommand(request: Request, args: ReadonlyArray<string>): void
  /** Called before a host's API gets a request. The returned function is called with its response. */
  onRequest(host: Host, request: Request): (response: Response) => void
  onVisit(port: number, response: AppResponse): void
}

/** More would not be told apart on the time line. */
const marks_max = 100

/** Does to a new session all that was done in a run, up to where it is to be shown from. False: something else came of it. */
function repeat(session: LiveSession, { options, entries, end, from }: Run): boolean {
  const target = from === undefined ? (end ?? entries.at(-1)) : { at: from }
  if (target === undefined) {
    if (options.managers > 0) session.cluster.form()
    return true
  }
  try {
    new Replay(session, entries).advance(target)
  } catch (error) {
    if (error instanceof Diverged) return false
    throw error
  }
  return from !== undefined || end === undefined || digestOf(session.cluster) === end.digest
}

/** A simulated cluster that goes on by itself, and the API of each of its hosts. */
export class PageCluster {
  readonly #session: LiveSession
  readonly #paced: PacedCluster
  readonly #apis: ClusterApis
  readonly #handlers = new WeakMap<Host, { readonly answer: Handler; readonly isWhole: boolean }>()
  readonly fidelity: Fidelity
  readonly clock: Clock
  readonly #lastSeen = new LastSeen()
  #pump: Fiber.Fiber<never>
  observer: Observer | undefined

  /** The same for a run from elsewhere: what was done in another release is done again. */
  static async open(run: Run, clock: ClockSettings = {}): Promise<PageCluster> {
    const cluster = new PageCluster(run, 1, "same", clock)
    if (cluster.fidelity === "same" || run.program === drydockVersion || run.from !== undefined) return cluster
    const { redone } = await import("../../sim/session/older-release.ts")
    const again = redone(run)
    if (again === undefined) return cluster
    cluster.suspend()
    return new PageCluster(again, 1, "redone", clock)
  }

  /** Repeats what was done in the run, and goes on from there. */
  constructor(run: Run, speed = 1, fidelity: Fidelity = "same", clock: ClockSettings = {}) {
    this.#session = new LiveSession(run.options)
    this.fidelity = repeat(this.#session, run) ? fidelity : "other"
    this.#paced = new PacedCluster(this.#session, speed, run.entries.slice(this.#session.log.entries.length))
    this.clock = new Clock(this.#paced)
    // Before any time has passed: a clock that stood still stays where it was.
    this.clock.restore(clock)
    this.#apis = new ClusterApis(this.#paced, {
      hostOf: (host) => `tcp://${host.name}:2375`,
      open: () => Effect.void,
      close: () => Effect.void,
    })
    this.#pump = Effect.runFork(this.#paced.pump)
  }

  /** Why time has stopped for good, as when an interpreter could not be fetched. */
  get trouble(): string | undefined {
    const { failure } = this.#paced
    return failure && `${messageOf(failure.error).replace(/\.$/, "")}. Reload the page to continue.`
  }

  /** Stands still until it is resumed. */
  suspend(): void {
    void Effect.runPromise(Fiber.interrupt(this.#pump))
  }

  resume(): void {
    this.#pump = Effect.runFork(this.#paced.pump)
  }

  get run(): Run {
    const { options, log, moment, cluster } = this.#session
    return { options, entries: log.entries, end: { ...moment, digest: digestOf(cluster) } }
  }

  /** All that was done to it so far. */
  get entries(): Run["entries"] {
    return this.#session.log.entries
  }

  get now(): number {
    return this.#session.cluster.world.now
  }

  /** The name of the manager that leads. */
  get leader(): string | undefined {
    return this.#session.cluster.world.leader()?.name
  }

  /** The engine of a host, as its own API sees it. */
  engine(name: string): LocalEngine | undefined {
    const host = this.#host(name)
    return host && this.#apis.gateway(host).engine
  }

  async hijack(name: string, path: string, options?: RequestOptions): Promise<Duplex> {
    const host = this.#host(name)
    if (!host?.running) throw new CliError(`cannot connect: ${host?.name ?? name} is down`)
    return (await import("./hijack.ts")).hijack(this.#apis.gateway(host), path, options)
  }

  /** Asks what is behind a published port of a host, by its name or address; "localhost" has those of all. */
  async visit(name: string, port: number, request: AppRequest): Promise<HttpResult | "no such host"> {
    const to = resolvePort(this.#session.cluster.world, name, port)
    if (to === undefined) return "no such host"
    const result = await (await import("../../sim/interactive/paced-ports.ts")).fetchPaced(this.#paced, to, request)
    if (Result.isSuccess(result)) this.observer?.onVisit(port, result.success)
    return result
  }

  status(): ClusterStatus {
    return this.#apis.status()
  }

  /** For reading only: a change that does not go through the API would be missing from the run. */
  get simulation(): Simulation {
    return this.#session.cluster
  }

  scene(): Scene {
    const { world, journal } = this.#session.cluster
    const status = this.status()
    const { speed, isSlow, traffic } = this.clock
    const containers = new Map(world.hosts.map((host) => [host.name, containersOf(host, status.nodes.length === 0)]))
    const scene = sceneOf(status, containers)
    return {
      ...scene,
      hosts: scene.hosts.map((view) =>
        view.kind === "outside" ? { ...view, stored: storedOn(world.host(view.name)) } : view,
      ),
      managers: this.#lastSeen.complete(status.managers),
      speed,
      isSlow,
      traffic,
      marks: journal.events.filter(isMark).slice(-marks_max),
    }
  }

  /** The API of a host by its name; of the first manager that is up when the name is empty. Undefined: there is no such host. */
  async handler(name: string): Promise<Handler | undefined> {
    const host = this.#host(name)
    if (host === undefined) return undefined
    const known = this.#handlers.get(host)
    const isWhole = isLoaded()
    // One that was made before all was loaded lacks a part of the API.
    if (known?.isWhole === isWhole) return known.answer
    const answer = await this.#makeHandler(host)
    this.#handlers.set(host, { answer, isWhole })
    return answer
  }

  /** The handler for the requests of one command. A simulated cluster takes every request without asking. */
  guarded(handler: Handler, args: ReadonlyArray<string>): Handler {
    return (request) => {
      this.observer?.onCommand(request, args)
      return handler(request)
    }
  }

  /** By its name; the first manager that is up, and if possible not cut off, when the name is empty. */
  #host(name: string): Host | undefined {
    const { world } = this.#session.cluster
    if (name !== "") return world.host(name)
    const running = world.managers.filter((host) => host.running)
    const isHeard = (a: Host) => running.some((b) => a !== b && world.network.connected(a.name, b.name))
    return running.find(isHeard) ?? running[0] ?? world.hosts[0]
  }

  async #makeHandler(host: Host): Promise<Handler> {
    // Not needed for the first picture.
    const { handlerOf } = await import("./host-api.ts")
    const answer = await handlerOf(this.#apis, host)
    return async (request) => {
      const isOwn = new URL(request.url).pathname.startsWith("/drydock/")
      if (!host.running && !isOwn) throw new Error(`${host.name} is down`)
      const onResponse = this.observer?.onRequest(host, request)
      const response = await answer(request)
      onResponse?.(response)
      return response
    }
  }
}

/** A line for each image or volume. More than three are counted, or they would not fit on the host's card. */
const linesOf = (kind: string, names: ReadonlyArray<string> = []): ReadonlyArray<string> =>
  names.length > 3 ? [`${names.length} ${kind}s`] : names.map((name) => `${kind} ${name}`)

const storedOn = (host: Host | undefined): ReadonlyArray<string> => [
  ...linesOf(
    "image",
    host?.engine.images().flatMap(({ References }) => References.map((tag) => tag.replace(/:latest$/, ""))),
  ),
  ...linesOf(
    "volume",
    host?.engine.volumes().map(({ Name }) => Name.replace(/^([0-9a-f]{12})[0-9a-f]{52}$/, "$1")),
  ),
]

/** `withTasks`: no manager is there to tell of them. */
function containersOf(host: Host, withTasks: boolean): ReadonlyArray<TaskView> {
  return (host.running ? host.engine.containers() : [])
    .filter(
      ({ Request, State }) => Request.labels[taskIdLabel] === undefined || (withTasks && State.Status === "running"),
    )
    .map(({ Id, Name, State }) => ({ id: Id, name: Name.replace(/^\/|\.\w{25}$/g, ""), state: State.Status }))
}
