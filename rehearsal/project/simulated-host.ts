import * as Effect from "effect/Effect"
import * as HttpEffect from "effect/http/HttpEffect"
import type { Caller } from "../../client/caller.ts"
import { bringUp } from "../../client/compose/bring-up.ts"
import type { Progress } from "../../client/compose/progress.ts"
import { engineOf } from "../../client/connection/in-process.ts"
import type { Engine } from "../../client/engine-client.ts"
import { ServiceError } from "../../client/errors.ts"
import { labels } from "../../compose/engine/labels.ts"
import { replicasOf } from "../../compose/engine/project.ts"
import type { Project } from "../../compose/index.ts"
import { type Instant, type Millis, minutes, seconds } from "../../core/instant.ts"
import { makeApp } from "../../nodes/api/app.ts"
import type { EngineMessage } from "../../nodes/engine/event-message.ts"
import type { SimulatedContainer } from "../../sim/docker/engine/containers/container.ts"
import type { EngineRequest } from "../../sim/docker/engine/engine-request.ts"
import type { ImageBehaviour } from "../../sim/docker/engine/images/image-behaviour.ts"
import { ClusterApis } from "../../sim/interactive/cluster-apis.ts"
import { PacedCluster } from "../../sim/interactive/paced-cluster.ts"
import { LiveSession } from "../../sim/session/live-session.ts"
import type { Host } from "../../sim/world/host.ts"
import type { World } from "../../sim/world/world.ts"
import type { Sample } from "../monitor.ts"

/** The API responds within this many turns of the event loop, unless it waits for simulated time. */
const turns = 4
const turn = (): Promise<void> => new Promise((done) => setImmediate(done))
/** A server becomes ready without an event, so the services are sampled at this interval too. */
const sampling_ms = 100
const up_ms_max = minutes(30)

export const serviceOf = ({ Request }: SimulatedContainer): string => Request.labels[labels.service] ?? ""

/** One simulated host with an engine. Its clock advances only while a caller waits. */
export class SimulatedHost {
  /** The container events that the engine has reported. */
  readonly events: Array<EngineMessage> = []
  /** The samples, by service. */
  readonly samples = new Map<string, Array<Sample>>()
  readonly #engine: Engine
  readonly #session: LiveSession
  readonly #host: Host
  #project: Project | undefined

  static async start(seed: string, images: ReadonlyArray<ImageBehaviour>): Promise<SimulatedHost> {
    const session = new LiveSession({ seed, images, managers: 0, workers: 1, start: Date.UTC(2026, 0, 1) })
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
    return new SimulatedHost(session, host, engineOf(HttpEffect.toWebHandler(app)))
  }

  private constructor(session: LiveSession, host: Host, engine: Engine) {
    this.#session = session
    this.#host = host
    this.#engine = engine
    this.world.listen((_, message) => {
      if (message.Type === "container") this.events.push(message)
    })
  }

  get world(): World {
    return this.#session.cluster.world
  }

  get now(): Instant {
    return this.world.now
  }

  containers(): ReadonlyArray<SimulatedContainer> {
    return this.#host.engine.containers()
  }

  /** Runs `compose up --detach`, and throws its error. */
  async up(project: Project): Promise<void> {
    this.#project = project
    const begun = this.now
    const ignore = (): void => {}
    const caller: Caller = {
      engine: this.#engine,
      host: "",
      env: {},
      cwd: "/",
      out: ignore,
      err: ignore,
      confirm: async () => false,
      onInterrupt: () => ignore,
      now: () => this.now,
      // Polling slows down, so that a wait that never ends is cheap.
      sleep: (ms) => new Promise((done) => this.world.queue.after(Math.max(ms, (this.now - begun) / 20), done)),
    }
    const progress: Progress = {
      isDry: false,
      mode: "quiet",
      parallel: undefined,
      tell: ignore,
      tellAmong: ignore,
      during: (work) => work,
      leave: ignore,
      hasColours: false,
    }
    const none = { disabled: new Map(), variables: new Map(), env: {}, files: [], envFiles: [], directory: "/" }
    let isDone = false
    const work = bringUp(
      caller,
      { ...none, project, whole: project, progress },
      { "no-build": true, "quiet-pull": true },
      {},
    )
    work.catch(ignore).then(() => (isDone = true))
    for (;;) {
      for (let i = 0; i < turns; i++) await turn()
      if (isDone) return void (await work)
      if (this.now > begun + up_ms_max) throw this.#endlessWait()
      this.run(Math.min(sampling_ms * 10, (this.world.queue.nextAt ?? Number.POSITIVE_INFINITY) - this.now))
    }
  }

  /** The error for an `up` that never ends. It names the dependencies that have not met their condition. */
  #endlessWait(): ServiceError {
    const waits = [...(this.#project?.services.values() ?? [])].flatMap(({ depends_on = [] }) => [...depends_on])
    const started = this.containers().filter(({ State }) => State.Status !== "created" && State.Status !== "exited")
    const isOpen = (name: string, condition = ""): boolean =>
      started.some((one) => serviceOf(one) === name && (/completed/.test(condition) || one.State.Health === "starting"))
    const names = [...new Set(waits.flatMap(([name, { condition }]) => (isOpen(name, condition) ? name : [])))]
    const listed = names.map((name) => `"${name}"`).join(", ")
    return new ServiceError(names[0] ?? "", `it still waits for ${listed} after 30 minutes`, true)
  }

  /** Lets time pass, and samples the services. */
  run(span: Millis): void {
    const end = this.now + span
    do {
      this.world.queue.runUntil(Math.min(end, this.now + sampling_ms))
      const working = this.containers()
        .filter(({ Id }) => this.#host.running && this.#host.engine.works(this.now, Id))
        .map(serviceOf)
      for (const [name, service] of this.#project?.services ?? []) {
        const running = working.filter((one) => one === name).length
        const sample = { at: this.now, desired: replicasOf(service), running, answered: Math.min(1, running) }
        const samples = this.samples.get(name) ?? []
        if (samples.at(-1)?.running !== running || samples.at(-1)?.desired !== sample.desired) samples.push(sample)
        this.samples.set(name, samples)
      }
    } while (this.now < end)
  }

  startExited(): void {
    for (const { Id, State } of this.containers())
      if (State.Status === "exited") this.#apply({ op: "start", containerId: Id })
    this.run(seconds(1))
  }

  /** Makes the programs of all containers exit, as if by themselves. */
  exitAll(exitCode: number): void {
    for (const { Id } of this.containers())
      this.#apply({ op: "fault", fault: { kind: "exit", containerId: Id, exitCode } })
  }

  /** Shuts the host down cleanly, so that programs exit with 0, and starts it again. */
  reboot(): void {
    this.exitAll(0)
    this.#session.apply({ type: "crash", host: this.#host.name })
    this.run(seconds(4))
    this.#session.apply({ type: "start", host: this.#host.name })
  }

  #apply(request: EngineRequest): void {
    this.#session.apply({ type: "engine", host: this.#host.name, request })
  }
}
