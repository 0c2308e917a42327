import * as Effect from "effect/Effect"
import * as Fiber from "effect/Fiber"
import type { Handler } from "../../cli/client/request.ts"
import { drydockVersion } from "../../core/version.ts"
import type { ClusterStatus, MessageView } from "../../nodes/protocol/status.ts"
import type { Host } from "../../sim/cluster/host.ts"
import { messageView } from "../../sim/cluster/messages.ts"
import { ClusterApis } from "../../sim/interactive/cluster-apis.ts"
import { PacedCluster } from "../../sim/interactive/paced-cluster.ts"
import type { LocalEngine } from "../../sim/machine/api/local-engine.ts"
import { digestOf } from "../../sim/session/digest.ts"
import { LiveSession } from "../../sim/session/live-session.ts"
import { Replay } from "../../sim/session/replay.ts"
import { Diverged } from "../../sim/session/session.ts"
import { isLoaded } from "../platform/later.ts"
import type { Run } from "./messages.ts"

/** More than the eye follows between two pictures. */
const messages_max = 40

/** Does to a new session all that was done in a run, up to where it is to be shown from. False: something else came of it. */
function repeat(session: LiveSession, { options, entries, end, from }: Run): boolean {
  const target = from === undefined ? (end ?? entries.at(-1)) : { at: from }
  if (target === undefined) {
    if (options.managers > 0) session.cluster.converge()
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
  /** Whether the run went another way than where it comes from: by another version of this program. */
  readonly isOther: boolean
  #sent: Array<MessageView> = []
  #pump: Fiber.Fiber<never>

  /** The same for a run from elsewhere: what was done in another release is done again. */
  static async open(run: Run): Promise<PageCluster> {
    const cluster = new PageCluster(run)
    if (!cluster.isOther || run.program === drydockVersion || run.from !== undefined) return cluster
    const { redone } = await import("../../sim/session/older-release.ts")
    const again = redone(run)
    if (again === undefined) return cluster
    cluster.suspend()
    return new PageCluster(again, 1, true)
  }

  /** Repeats what was done in the run, and goes on from there. */
  constructor(run: Run, speed = 1, isOther = false) {
    this.#session = new LiveSession(run.options)
    const isSame = repeat(this.#session, run)
    this.isOther = isOther || !isSame
    const { world } = this.#session.cluster
    world.observe((from, output) => {
      if (output.type !== "send" || this.#sent.length === messages_max) return
      const way = { from: from.name, to: world.host(output.to)?.name ?? "", sentAt: world.now, arrivesAt: world.now }
      const view = messageView(output.envelope, way)
      if (view) this.#sent.push(view)
    })
    this.#paced = new PacedCluster(this.#session, speed, run.entries.slice(this.#session.log.entries.length))
    this.#apis = new ClusterApis(this.#paced, {
      hostOf: (host) => `tcp://${host.name}:2375`,
      open: () => Effect.void,
      close: () => Effect.void,
    })
    this.#pump = Effect.runFork(this.#paced.pump)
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

  status(): ClusterStatus {
    return this.#apis.status()
  }

  /** What managers have said to each other since this was asked last. */
  takeSent(): ReadonlyArray<MessageView> {
    const sent = this.#sent
    this.#sent = []
    return sent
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

  /** By its name; the first manager that is up when the name is empty. */
  #host(name: string): Host | undefined {
    const { world } = this.#session.cluster
    return name === "" ? (world.managers.find(({ running }) => running) ?? world.hosts[0]) : world.host(name)
  }

  async #makeHandler(host: Host): Promise<Handler> {
    // Not needed for the first picture.
    const { handlerOf } = await import("./host-api.ts")
    const answer = await handlerOf(this.#apis, host)
    return (request) => {
      const isOwn = new URL(request.url).pathname.startsWith("/drydock/")
      return host.running || isOwn ? answer(request) : Promise.reject(new Error(`${host.name} is down`))
    }
  }
}
