import * as Result from "effect/Result"
import { type Answer, outOfSequence } from "../../core/errors.ts"
import { type Millis, seconds } from "../../core/instant.ts"
import { type ClusterSpec, defaultClusterSpec } from "../../core/model/cluster.ts"
import type { Availability, Role, ServiceSpec, Task } from "../../core/model/index.ts"
import type { HostSize } from "../../machine/engine/description.ts"
import type { CommandOutput } from "../../machine/engine/exec.ts"
import type { ControlRequest, SwarmUpdate } from "../../nodes/manager/controlapi/request.ts"
import type { InitRequest, JoinRequest } from "../../nodes/node/requests.ts"
import { BaseCluster } from "./base-cluster.ts"
import { type ClusterOptions, RequestError, TimeoutError } from "./cluster-view.ts"
import { faultInputs } from "./faults.ts"
import type { Host } from "./host.ts"
import type { Input } from "./input.ts"

/**
 * A simulated cluster in one object, for tests: hosts that can be crashed and cut off, a clock that moves only when
 * told to, the requests that the docker CLI would make. Nothing here waits on the wall clock.
 */
export class Cluster extends BaseCluster {
  #execs = 0

  constructor(options: ClusterOptions) {
    checkOptions(options)
    super({ managers: 3, workers: 3, ...options })
    if (!options.cold && options.managers !== 0) this.converge()
  }

  /** Lets time pass until the input has its answer. */
  #answerTo(input: Input, what: string, within: Millis): Answer<unknown> {
    let answer: Answer<unknown> | undefined
    const isDone = this.apply(input, {
      answer: (given) => {
        answer = given
      },
    })
    if (!isDone) throw new Error("it cannot be recorded")
    this.runUntil(() => answer !== undefined, { what: `an answer to ${what}`, within })
    if (answer === undefined) throw new TimeoutError(what)
    return answer
  }

  /**
   * Asks a manager (the first one up, unless named), as a client of its API would, and lets time pass until it answers.
   */
  ask(request: ControlRequest, options: { readonly at?: string; readonly within?: Millis } = {}): Answer<unknown> {
    const host = options.at === undefined ? this.#managerToAsk() : this.host(options.at)
    if (!host) throw new TimeoutError("no manager is up to ask")
    return this.#answerTo({ type: "request", host: host.name, request }, request.op, options.within ?? seconds(30))
  }

  /** The first manager that is up and, while the network is cut, on the side that can decide. */
  #managerToAsk(): Host | undefined {
    const { managers, network } = this.world
    const reaches = (a: Host, b: Host): boolean =>
      a === b || (b.running && network.connected(a.name, b.name) && network.connected(b.name, a.name))
    const running = managers.filter((host) => host.running)
    return (
      running.find((host) => managers.filter((other) => reaches(host, other)).length * 2 > managers.length) ??
      running[0]
    )
  }

  /** As `ask`, but what is refused is thrown. */
  request(request: ControlRequest, options: { readonly at?: string; readonly within?: Millis } = {}): unknown {
    const answer = this.ask(request, options)
    if (Result.isFailure(answer)) throw new RequestError(answer.failure)
    return answer.success
  }

  createService(spec: ServiceSpec): string {
    return idOf(this.request({ op: "service.create", spec }))
  }

  updateService(name: string, change: (spec: ServiceSpec) => ServiceSpec): void {
    this.#inSequence(() => {
      const { ID, Version, Spec } = this.service(name)
      return { op: "service.update", name: ID, version: Version.Index, spec: change(Spec), rollback: false }
    })
  }

  scale(name: string, replicas: number): void {
    if (!Number.isSafeInteger(replicas) || replicas < 0) throw new TypeError(`${replicas} is no number of replicas`)
    this.updateService(name, (spec) => ({ ...spec, Mode: { Replicated: { Replicas: replicas } } }))
  }

  removeService(name: string): void {
    this.request({ op: "service.remove", name })
  }

  /** `docker secret create`. Returns its ID. */
  createSecret(name: string, data: string): string {
    return idOf(this.request({ op: "secret.create", spec: { Name: name, Data: Buffer.from(data).toString("base64") } }))
  }

  /** `docker config create`. Returns its ID. */
  createConfig(name: string, data: string): string {
    return idOf(this.request({ op: "config.create", spec: { Name: name, Data: Buffer.from(data).toString("base64") } }))
  }

  /**
   * Runs a command in a task's container, as `docker exec` does, and lets time pass until it ends. A text is given to a shell.
   *
   * @example cluster.exec(task, "nc -z db 5432").exitCode
   */
  exec(task: Task, command: string | ReadonlyArray<string>): CommandOutput {
    const host = this.host(task.NodeID ?? "")
    const containerId = task.Status.ContainerStatus?.ContainerID ?? ""
    const argv = typeof command === "string" ? ["sh", "-c", command] : command
    const execId = String(++this.#execs)
    this.apply({ type: "engine", host: host.name, request: { op: "exec", execId, containerId, argv } })
    const result = host.engine.execResult(execId)
    if (result === undefined) throw new Error(`the container of task ${task.ID} does not run`)
    if (result.exitCode === undefined) this.runUntil(() => result.exitCode !== undefined)
    const written = (stream: "stdout" | "stderr") =>
      result.prints.map((print) => (print.stream === stream ? print.data : "")).join("")
    return { stdout: written("stdout"), stderr: written("stderr"), exitCode: result.exitCode ?? 137 }
  }

  /** A task's program ends with an error. */
  failTask(task: Task): void {
    const host = this.host(task.NodeID ?? "")
    const containerId = task.Status.ContainerStatus?.ContainerID ?? ""
    for (const input of faultInputs("exit", host.name, [containerId])) this.apply(input)
  }

  /** `docker node update --label-add`. */
  labelNode(node: string, labels: Readonly<Record<string, string>>): void {
    this.#inSequence(() => {
      const { ID, Version, Spec } = this.node(node)
      const spec = { ...Spec, Labels: { ...Spec.Labels, ...labels } }
      return { op: "node.update", name: ID, version: Version.Index, spec }
    })
  }

  drain(node: string): void {
    this.#setAvailability(node, "drain")
  }

  pause(node: string): void {
    this.#setAvailability(node, "pause")
  }

  activate(node: string): void {
    this.#setAvailability(node, "active")
  }

  /** Takes a host's power away: processes, containers, and what was not on disk. */
  crash(name: string): void {
    this.apply({ type: "crash", host: this.host(name).name })
  }

  /** Stops a host in good order: if its manager leads, another one takes over first. */
  stop(name: string): void {
    this.apply({ type: "stop", host: this.host(name).name })
  }

  start(name: string): void {
    this.apply({ type: "start", host: this.host(name).name })
  }

  /** The engine of a host ends, with its containers, and the host goes on. */
  stopEngine(name: string): void {
    for (const input of faultInputs("engine-down", this.host(name).name)) this.apply(input)
    this.journal.addHostEvent(`engine of ${name} stopped`)
  }

  startEngine(name: string): void {
    for (const input of faultInputs("engine-up", this.host(name).name)) this.apply(input)
    this.journal.addHostEvent(`engine of ${name} started`)
  }

  /** Nothing passes between the two hosts any more. */
  cut(a: string, b: string): void {
    this.apply({ type: "cut", a: this.host(a).name, b: this.host(b).name })
  }

  /** Cuts a host off from all others. */
  isolate(name: string): void {
    this.apply({ type: "isolate", host: this.host(name).name })
  }

  /** Undoes every cut. */
  heal(): void {
    this.apply({ type: "heal" })
  }

  /** A new host in the world, running, in no swarm. */
  addHost(name: string, size: HostSize = {}): Host {
    this.apply({ type: "create", host: name, size })
    return this.host(name)
  }

  /** Takes a host away for good: its power first, if it runs. */
  removeHost(name: string): void {
    this.apply({ type: "remove", host: this.host(name).name })
  }

  /** `docker swarm init` on a host. Returns the node's ID. */
  init(name: string, more: Partial<InitRequest> = {}): string {
    const request = { ...defaultInit, ...more }
    return String(this.#askHost("swarm init", { type: "init", host: this.host(name).name, request }))
  }

  /**
   * `docker swarm join` on a host, with the token for this role, through a manager (the first one up, unless named).
   */
  join(
    name: string,
    role: Role,
    options: { readonly through?: string; readonly availability?: Availability } = {},
  ): void {
    const { through, availability = "active" } = options
    const manager = through === undefined ? this.world.managers.find((host) => host.running) : this.host(through)
    const request: JoinRequest = {
      listenAddr: "",
      advertiseAddr: "",
      remoteAddrs: [manager?.addr ?? ""],
      token: this.token(role),
      availability,
    }
    this.#askHost("swarm join", { type: "join", host: this.host(name).name, request })
  }

  /** `docker swarm leave` on a host. */
  leave(name: string, options: { readonly force?: boolean } = {}): void {
    this.#askHost("swarm leave", { type: "leave", host: this.host(name).name, force: options.force === true })
  }

  /** `docker swarm unlock` on a host. */
  unlock(name: string, key: string): void {
    this.#askHost("swarm unlock", { type: "unlock", host: this.host(name).name, key })
  }

  /** `docker swarm update` on a manager (the first one up, unless named). */
  updateSwarm(
    change: (spec: ClusterSpec) => ClusterSpec,
    options: { readonly at?: string } & Partial<Omit<SwarmUpdate, "version" | "spec">> = {},
  ): void {
    const { at, ...rotate } = options
    const name = at ?? this.world.managers.find((host) => host.manager?.isMember)?.name ?? ""
    const [cluster] = this.storeOf().all("clusters")
    const { Index: version } = cluster?.Version ?? { Index: 0 }
    const spec = change(cluster?.Spec ?? defaultClusterSpec)
    const none = { rotateWorkerToken: false, rotateManagerToken: false, rotateUnlockKey: false }
    const update = { version, spec, ...none, ...rotate }
    this.#askHost("swarm update", { type: "update", host: this.host(name).name, update })
  }

  promote(node: string): void {
    this.#setRole(node, "manager")
  }

  demote(node: string): void {
    this.#setRole(node, "worker")
  }

  /** `docker node rm`. */
  removeNode(node: string, options: { readonly force?: boolean } = {}): void {
    this.request({ op: "node.remove", name: this.nodeIdOf(node), force: options.force === true })
  }

  #setRole(name: string, role: Role): void {
    this.#inSequence(() => {
      const { ID, Version, Spec } = this.node(name)
      return { op: "node.update", name: ID, version: Version.Index, spec: { ...Spec, Role: role } }
    })
  }

  /** Lets time pass until the host has answered; throws what it refuses. */
  #askHost(what: string, input: Extract<Input, { readonly host: string }>): unknown {
    const answer = this.#answerTo(input, `${what} on ${input.host}`, seconds(120))
    if (Result.isFailure(answer)) throw new RequestError(answer.failure)
    this.journal.addHostEvent(`${what} on ${input.host}`)
    return answer.success
  }

  #setAvailability(name: string, availability: Availability): void {
    this.#inSequence(() => {
      const { ID, Version, Spec } = this.node(name)
      return { op: "node.update", name: ID, version: Version.Index, spec: { ...Spec, Availability: availability } }
    })
  }

  /** Makes an update anew from what the object has become, when something else wrote to it meanwhile. */
  #inSequence(update: () => ControlRequest): void {
    for (let attempts = 0; ; attempts++) {
      const answer = this.ask(update())
      if (Result.isSuccess(answer)) return
      if (answer.failure !== outOfSequence || attempts === 5) throw new RequestError(answer.failure)
    }
  }
}

const idOf = (created: unknown): string =>
  typeof created === "object" && created !== null && "ID" in created ? String(created.ID) : ""

/** Every option that there is: a misspelt one would be taken in silence. */
const known: Readonly<Record<keyof ClusterOptions, true>> = {
  ...{ seed: true, managers: true, workers: true, nodes: true, start: true, cold: true, trace: true },
  ...{ size: true, sizes: true, raftLimits: true, orchestrator: true, images: true, observeInput: true },
}

function checkOptions(options: ClusterOptions): void {
  const unknown = Object.keys(options).find((key) => !(key in known))
  if (unknown !== undefined)
    throw new TypeError(`unknown option ${unknown}; there are ${Object.keys(known).join(", ")}`)
  const { seed, managers = 0, workers = 0 } = options
  if (seed === undefined) throw new TypeError("a cluster needs a seed")
  for (const count of [managers, workers]) {
    if (!Number.isSafeInteger(count) || count < 0) throw new TypeError(`${count} is no number of machines`)
  }
}

const defaultInit: InitRequest = {
  listenAddr: "",
  advertiseAddr: "",
  dataPathPort: 0,
  forceNewCluster: false,
  spec: defaultClusterSpec,
  availability: "active",
  defaultAddrPool: [],
  subnetSize: 24,
}
