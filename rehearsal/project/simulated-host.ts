import * as Effect from "effect/Effect"
import * as HttpEffect from "effect/http/HttpEffect"
import type { Engine } from "../../client/engine-client.ts"
import { CliError } from "../../client/errors.ts"
import { engineOf } from "../../client/in-process.ts"
import { makeApp } from "../../nodes/api/app.ts"
import type { EngineMessage } from "../../nodes/engine/event-message.ts"
import { faultInputs } from "../../sim/cluster/faults.ts"
import { ClusterApis } from "../../sim/interactive/cluster-apis.ts"
import { PacedCluster } from "../../sim/interactive/paced-cluster.ts"
import { LiveSession } from "../../sim/session/live-session.ts"

/** The API answers within so many turns of the event loop, if it does not wait for something in simulated time. */
const turns = 4
const turn = (): Promise<void> => new Promise((done) => setImmediate(done))

/** One host with an engine, on a clock that moves only when somebody waits. */
export class SimulatedHost {
  readonly engine: Engine
  /** What has happened to its containers. */
  readonly events: Array<EngineMessage> = []
  readonly #session: LiveSession

  static async start(seed: string): Promise<SimulatedHost> {
    const session = new LiveSession({ seed, managers: 0, workers: 1, start: Date.UTC(2026, 0, 1) })
    const paced = new PacedCluster(session, 1)
    await Effect.runPromise(paced.pause)
    const apis = new ClusterApis(paced, {
      hostOf: () => undefined,
      open: () => Effect.void,
      close: () => Effect.void,
    })
    const [host] = session.cluster.world.hosts
    if (host === undefined) throw new Error("there is no host")
    const app = await Effect.runPromise(
      makeApp({ gateway: apis.gateway(host), simulation: apis.simulation(), hosts: [host.name] }),
    )
    return new SimulatedHost(session, engineOf(HttpEffect.toWebHandler(app)))
  }

  private constructor(session: LiveSession, engine: Engine) {
    this.#session = session
    this.engine = engine
    session.cluster.world.listen((_, message) => {
      if (message.Type === "container") this.events.push(message)
    })
  }

  /** Virtual milliseconds since 1970. */
  get now(): number {
    return this.#session.cluster.world.now
  }

  /** Lets time pass until the work is done. Throws CliError if it never will be. */
  async during<A>(work: Promise<A>, within_ms = 3_600_000): Promise<A> {
    let isDone = false
    const settled = () => {
      isDone = true
    }
    work.then(settled, settled)
    const { queue } = this.#session.cluster.world
    const end = this.now + within_ms
    for (;;) {
      for (let i = 0; i < turns; i++) await turn()
      if (isDone) return work
      if (!queue.runNext() || this.now > end) throw new CliError("it would take longer than an hour")
    }
  }

  /** A pause in simulated time, for what runs during it. */
  sleep(milliseconds: number): Promise<void> {
    const { queue } = this.#session.cluster.world
    return new Promise((resolve) => queue.at(this.now + milliseconds, resolve))
  }

  /** A container's program ends by itself, with 1. */
  fail(containerId: string): void {
    const [host] = this.#session.cluster.world.hosts
    for (const input of faultInputs("exit", host?.name ?? "", [containerId])) this.#session.apply(input)
  }

  /** The power fails, and comes back. */
  async restart(): Promise<void> {
    const [host] = this.#session.cluster.world.hosts
    this.#session.apply({ type: "crash", host: host?.name ?? "" })
    await this.during(this.sleep(1_000))
    this.#session.apply({ type: "start", host: host?.name ?? "" })
  }
}
