import * as Effect from "effect/Effect"
import { type ApiError, apiError } from "../../core/errors.ts"
import type { NewSimulatedHost, SimulatedHost, SimulatedTime, Simulation, TimeChange } from "../../nodes/api/backend.ts"
import { Said } from "../../nodes/protocol/said.ts"
import type { ClusterStatus } from "../../nodes/protocol/status.ts"
import type { ClusterUsage } from "../../nodes/protocol/usage.ts"
import { planFailure, planRequested } from "../actions/requested.ts"
import type { Action } from "../actions/table.ts"
import { statusOf } from "../cluster/status.ts"
import type { SimulatedGateway } from "../docker/api/local-engine.ts"
import type { Host } from "../world/host.ts"
import { HostGateways } from "./host-gateways.ts"
import type { PacedCluster } from "./paced-cluster.ts"
import { PastClusters } from "./past-clusters.ts"

/** The most virtual time that one step may ask for. A minute takes well under a second to compute. */
const longestStep_ms = 60_000

/** Where the APIs of a simulated cluster's hosts can be reached. */
export interface ApiListener {
  /** The address of a host's API, such as "tcp://127.0.0.1:2375". Undefined while there is none. */
  readonly hostOf: (host: Host) => string | undefined
  /** Starts to serve a new host's API. */
  readonly open: (host: Host) => Effect.Effect<void, ApiError>
  /** Stops serving the API of a host that was removed. */
  readonly close: (name: string) => Effect.Effect<void>
}

/** Answers the Engine APIs of a simulated cluster, however they are reached. */
export class ClusterApis {
  readonly #paced: PacedCluster
  readonly #listener: ApiListener
  readonly #past: PastClusters
  readonly #gateways: HostGateways
  readonly #said = new Said()

  constructor(paced: PacedCluster, listener: ApiListener) {
    this.#paced = paced
    this.#listener = listener
    const { world } = paced.cluster
    this.#gateways = new HostGateways(world, paced)
    world.observe((host, output) => {
      if (output.type !== "send" || output.envelope.kind !== "raft") return
      const to = world.host(output.to)
      if (to?.running)
        this.#said.add(host.name, to.name, output.envelope.message, !world.network.connected(host.name, to.name))
    })
    this.#past = new PastClusters(paced, listener.hostOf)
  }

  /** The cluster as the best informed manager knows it. */
  status(): ClusterStatus {
    const { world, journal } = this.#paced.cluster
    return statusOf(world, journal, world.mostUpToDateManager(), {
      speed: this.#paced.speed,
      hostOf: this.#listener.hostOf,
    })
  }

  /** The nodes' use of CPU and memory, as the best informed manager can collect it. */
  usage(): ClusterUsage {
    const manager = this.#paced.cluster.world.mostUpToDateManager()
    return (manager && this.gateway(manager).nodes?.usage()) ?? {}
  }

  /** The gateway of one host. */
  gateway(host: Host): SimulatedGateway {
    return this.#gateways.gateway(host)
  }

  simulation(): Simulation {
    const { cluster } = this.#paced
    return {
      status: () => ({ ...this.status(), said: this.#said.messages }),
      usage: () => this.usage(),
      machines: () => cluster.world.hosts.map((host) => this.#machine(host)),
      crash: (name) => this.#onMachine("crash", name, (host) => host.running),
      stop: (name) => this.#onMachine("stop", name, (host) => host.running),
      start: (name) => this.#onMachine("start", name, (host) => !host.running),
      cut: (a, b) =>
        Effect.andThen(Effect.all([this.#find(a), this.#find(b ?? a)]), () =>
          this.#perform(b === undefined ? { do: "isolate", host: a } : { do: "cut", host: a, other: b }),
        ),
      create: (machine) => this.#create(machine),
      remove: (name) => this.#remove(name),
      fail: (name, fault, container) => this.#fail(name, fault, container),
      heal: () => this.#perform({ do: "heal" }),
      time: () => this.#time(),
      setTime: (change) => this.#setTime(change),
      past: (moment) => this.#past.clusterAt(moment),
    }
  }

  #create({ name, ...size }: NewSimulatedHost): Effect.Effect<SimulatedHost, ApiError> {
    const { cluster } = this.#paced
    return Effect.gen({ self: this }, function* () {
      yield* this.#paced.catchUp
      if (!/^[a-zA-Z0-9][a-zA-Z0-9_.-]{0,62}$/.test(name)) {
        return yield* Effect.fail(apiError(400, `invalid machine name ${JSON.stringify(name)}`))
      }
      if (cluster.world.host(name)) return yield* Effect.fail(apiError(409, `machine ${name} already exists`))
      yield* this.#paced.apply({ type: "create", host: name, size })
      const host = cluster.world.host(name)
      if (host === undefined) return yield* Effect.fail(apiError(500, `${name} was not created`))
      yield* this.#listener.open(host)
      return this.#machine(host)
    })
  }

  #remove(name: string): Effect.Effect<void, ApiError> {
    return Effect.gen({ self: this }, function* () {
      const host = yield* this.#find(name)
      yield* this.#paced.apply({ type: "remove", host: host.name })
      yield* this.#listener.close(name)
    })
  }

  #fail(name: string, fault: string, container?: string): Effect.Effect<void, ApiError> {
    return Effect.gen({ self: this }, function* () {
      const host = yield* this.#find(name)
      const inputs = planFailure(this.#paced.cluster.world, host.name, fault, container)
      if ("skipped" in inputs) return yield* Effect.fail(apiError(400, inputs.skipped))
      for (const input of inputs) yield* this.#paced.apply(input)
    })
  }

  #onMachine(
    type: "crash" | "stop" | "start",
    name: string,
    makesSense: (host: Host) => boolean,
  ): Effect.Effect<void, ApiError> {
    return Effect.flatMap(this.#find(name), (host) =>
      makesSense(host) ? this.#perform({ do: type, host: name }) : Effect.void,
    )
  }

  #perform(action: Action): Effect.Effect<void, ApiError> {
    const inputs = planRequested(this.#paced.cluster.world, action)
    return Effect.forEach("skipped" in inputs ? [] : inputs, (input) => this.#paced.apply(input), { discard: true })
  }

  #time(): SimulatedTime {
    const { world } = this.#paced.cluster
    const { speed } = this.#paced
    return { Now: world.now, Started: world.start, Seed: world.seed, Paused: speed === 0, Speed: speed }
  }

  #setTime({ paused, speed, step }: TimeChange): Effect.Effect<SimulatedTime, ApiError> {
    return Effect.gen({ self: this }, function* () {
      if (speed !== undefined && !(speed > 0 && speed <= 1000)) {
        return yield* Effect.fail(apiError(400, "Speed must be more than 0 and at most 1000"))
      }
      if (typeof step === "number" && !(step > 0 && step <= longestStep_ms)) {
        return yield* Effect.fail(apiError(400, `Step must be more than 0 and at most ${longestStep_ms} milliseconds`))
      }
      const stands = paused ?? (this.#paced.speed === 0 && speed === undefined)
      if (step !== undefined && !stands) {
        return yield* Effect.fail(apiError(409, "time is running: pause it first, then step"))
      }
      if (speed !== undefined || paused === false) yield* this.#paced.run(speed)
      if (paused === true) yield* this.#paced.pause
      if (step !== undefined) this.#paced.step(step)
      const { failure } = this.#paced
      if (failure) return yield* Effect.die(failure.error)
      return this.#time()
    })
  }

  /** The host with this name, after the clock has caught up. */
  #find(name: string): Effect.Effect<Host, ApiError> {
    return Effect.andThen(this.#paced.catchUp, () => {
      const { hosts } = this.#paced.cluster.world
      const host = hosts.find((candidate) => candidate.name === name)
      if (host) return Effect.succeed(host)
      const names = hosts.map((candidate) => candidate.name).join(", ")
      return Effect.fail(apiError(404, `no such machine: ${name} (there are ${names})`))
    })
  }

  #machine(host: Host): SimulatedHost {
    const port = /:(\d+)$/.exec(this.#listener.hostOf(host) ?? "")?.[1]
    return {
      Name: host.name,
      Role: host.role ?? "",
      Address: host.addr,
      State: host.running ? "running" : "crashed",
      ...(port === undefined ? {} : { Port: Number(port) }),
      ...(this.#paced.cluster.leader() === host.name ? { Leader: true } : {}),
    }
  }
}
