import { isDeepStrictEqual } from "node:util"
import type { NodeSpec } from "../../core/model/node.ts"
import type { ServiceSpec } from "../../core/model/service.ts"
import { isOnNode, isTerminal } from "../../core/model/task-state.ts"
import { complete } from "../../core/work.ts"
import { conditionOf } from "../../scheduler/condition/condition.ts"
import * as api from "../api/index.ts"
import { at, type Engine } from "../engine-client.ts"
import type { Node, Service, Task } from "../types.ts"
import { withoutNulls } from "../without-nulls.ts"
import { hostnameOf, isRunning } from "./inventory.ts"
import { PermanentError, type Waiting, waitFor } from "./run-steps.ts"
import { currentTasks } from "./slots.ts"
import { isBeingPlaced, isStopped, resumed, retired, stopped, withFirstSlots } from "./specs.ts"

/** A service to wait for. `hosts` has one entry for each expected task. Only their number is used. */
export interface Awaited {
  readonly name: string
  readonly hosts: ReadonlyArray<string>
}

/** Host names in the order of the slots. */
type SlotHosts = ReadonlyArray<string>

/** How often a slot's tasks may be rejected, for a missing image or mount, before the wait fails. */
const rejections_max = 3

const headStart_ms = 60_000

/** A client for a manager of either swarm. Every change is safe to repeat. */
export class SwarmClient {
  readonly engine: Engine
  readonly #waiting: Waiting

  constructor(engine: Engine, waiting: Waiting) {
    this.engine = engine
    this.#waiting = waiting
  }

  async services(): Promise<ReadonlyArray<Service>> {
    return withoutNulls(await api.listServices(this.engine))
  }

  /** Finds a service by its exact name. The API would also match the name against the beginning of an ID. */
  async service(name: string): Promise<Service | undefined> {
    const found = withoutNulls(await api.listServices(this.engine, { filters: [["name", name]] }))
    return found.find(({ Spec }) => Spec.Name === name)
  }

  async tasks(service: Service | undefined): Promise<ReadonlyArray<Task>> {
    return service ? withoutNulls(await api.listTasks(this.engine, { filters: [["service", service.ID]] })) : []
  }

  async nodes(): Promise<ReadonlyArray<Node>> {
    return withoutNulls(await api.listNodes(this.engine))
  }

  /** Finds a node by its hostname. If the host has joined twice, the node that is ready is preferred. */
  async node(name: string): Promise<Node | undefined> {
    const nodes = (await this.nodes()).filter((node) => node.Description?.Hostname === name)
    return nodes.find(({ Status }) => Status.State === "ready") ?? nodes[0]
  }

  /** Creates or resumes a service. `slots` gives the host of each slot. Without it, the scheduler chooses. */
  async start(spec: ServiceSpec, headers: Readonly<Record<string, string>> = {}, slots?: SlotHosts): Promise<void> {
    if (await this.service(spec.Name)) return await this.resume(spec.Name, slots)
    await this.engine.post("/services/create", { body: slots ? stopped(spec) : spec, headers })
    if (slots) await this.resume(spec.Name, slots)
  }

  update(name: string, change: (spec: ServiceSpec) => ServiceSpec): Promise<void> {
    return this.#change("services", () => this.service(name), change)
  }

  updateNode(name: string, change: (spec: NodeSpec) => NodeSpec): Promise<void> {
    return this.#change("nodes", () => this.node(name), change)
  }

  #change<S>(
    kind: string,
    find: () => Promise<(Pick<Node, "ID" | "Version"> & { readonly Spec: S }) | undefined>,
    change: (spec: S) => S,
  ): Promise<void> {
    return waitFor(this.#waiting, async () => {
      const found = await find()
      const body = found && change(found.Spec)
      if (found && !isDeepStrictEqual(body, found.Spec))
        await this.engine.post(at(kind, found.ID, "/update"), { query: { version: found.Version.Index }, body })
      return undefined
    })
  }

  async stop(services: ReadonlyArray<Pick<Awaited, "name">>): Promise<void> {
    for (const { name } of services) await this.update(name, stopped)
    await this.#awaitEnd(services)
  }

  /** Stops services that have a successor. It takes two updates, so that `service rollback` returns to a stopped spec too. */
  async retire(services: ReadonlyArray<Pick<Awaited, "name">>): Promise<void> {
    for (const change of [stopped, retired]) for (const { name } of services) await this.update(name, change)
    await this.#awaitEnd(services)
  }

  /** Waits until the nodes report that no task of these services is left. */
  async #awaitEnd(services: ReadonlyArray<Pick<Awaited, "name">>): Promise<void> {
    for (const { name } of services) {
      const service = await this.service(name)
      const grace_ms = (service?.Spec.TaskTemplate.ContainerSpec?.StopGracePeriod ?? 0) / 1e6
      await waitFor(this.#longer(grace_ms), async () =>
        (await this.tasks(service)).some(({ Status }) => isOnNode(Status.State)) ? `${name} has not ended` : undefined,
      )
    }
  }

  /** Undoes `stop` or `retire`. */
  async resume(name: string, slots?: SlotHosts): Promise<void> {
    const spec = (await this.service(name))?.Spec
    if (spec && isStopped(spec) && slots && resumed(spec).Mode?.Replicated?.Replicas === slots.length)
      await this.#placeSlots(spec, slots)
    await this.update(name, resumed)
  }

  /** Adds one slot at a time. It waits only until a slot has its node: replicas may need each other to get healthy. */
  async #placeSlots(spec: ServiceSpec, slots: SlotHosts): Promise<void> {
    const { Name: name } = spec
    const begun = isBeingPlaced(spec) ? (spec.Mode?.Replicated?.Replicas ?? 1) : undefined
    if (begun === undefined && spec.Mode?.Replicated?.Replicas !== 0) await this.stop([{ name }])
    const nodes = await this.nodes()
    for (let count = begun ?? 1; count <= slots.length; count++) {
      const hosts = slots.slice(0, count)
      const excluded = nodes.filter(({ Description }) => !hosts.includes(Description.Hostname)).map(({ ID }) => ID)
      await this.update(name, (current) => withFirstSlots(current, count, excluded))
      await waitFor(this.#waiting, async () =>
        (await this.slotHosts(name)).length >= count
          ? undefined
          : `slot ${count} of ${name} cannot start on ${hosts.at(-1)}`,
      )
    }
  }

  /** The current host of each slot of a service. */
  async slotHosts(name: string): Promise<SlotHosts> {
    const service = await this.service(name)
    const nodes = await this.nodes()
    return currentTasks(await this.tasks(service), service?.ID ?? "").map(({ NodeID }) => hostnameOf(nodes, NodeID))
  }

  /** Stops services and then removes them, because nothing reports when the tasks of a removed service have ended. */
  async remove(services: ReadonlyArray<Pick<Awaited, "name">>): Promise<void> {
    await this.stop(services)
    for (const { name } of services) {
      const service = await this.service(name)
      if (service) await this.engine.delete(at("services", service.ID))
    }
  }

  /**
   * Stops and removes a service of Docker's swarm. dockerd (seen in 28.5) panics if it reaps a task of a service while
   * it removes that service, so this waits until the stopped tasks have been reaped.
   */
  async removeAfterReaping({ name }: Pick<Awaited, "name">): Promise<void> {
    await this.stop([{ name }])
    const service = await this.service(name)
    await waitFor(this.#waiting, async () =>
      (await this.tasks(service)).some(({ DesiredState }) => DesiredState !== "shutdown")
        ? `the tasks of ${name} have not been removed`
        : undefined,
    )
    if (service) await this.engine.delete(at("services", service.ID))
  }

  /** Waits until all tasks of the services run, and the same ones have done so for `steady_ms`. */
  awaitRunning(services: ReadonlyArray<Awaited>, steady_ms = 0): Promise<void> {
    return this.#await(services, wellTasks, steady_ms)
  }

  /**
   * Waits until the services' containers are created, so their images and mounts exist. They may still wait for others.
   */
  awaitCreated(services: ReadonlyArray<Awaited>): Promise<void> {
    const states = ["starting", "running", "failed", "complete"]
    return this.#await(services, (tasks) => tasks.filter(({ Status }) => states.includes(Status.State)))
  }

  /**
   * Waits until the services' containers are created, and then a limited time for the tasks to run: the further they
   * get, the shorter the outage that follows.
   */
  async awaitHeadStart(services: ReadonlyArray<Awaited>): Promise<void> {
    await this.awaitCreated(services)
    const { clock } = this.#waiting
    const end = clock.now() + headStart_ms
    await waitFor(this.#longer(headStart_ms), async () =>
      clock.now() > end || (await this.areRunning(services))
        ? undefined
        : "not all are healthy; they may depend on services that move later",
    )
  }

  async areRunning(services: ReadonlyArray<Awaited>): Promise<boolean> {
    for (const { name, hosts } of services) {
      const service = await this.service(name)
      if ((service ? wellTasks(await this.tasks(service), service).length : 0) < hosts.length) return false
    }
    return true
  }

  /** Waits for the end of the rolling update that gives host ports to a service's tasks, or takes them away. */
  async awaitHostPorts(service: Awaited, areHeld: boolean): Promise<void> {
    const isUpdated = (task: Task): boolean =>
      isRunning(task) && Boolean(task.Status.PortStatus?.Ports?.length) === areHeld
    const { Delay = 0 } = (await this.service(service.name))?.Spec.UpdateConfig ?? {}
    const updated = (tasks: ReadonlyArray<Task>): ReadonlyArray<Task> => {
      const live = tasks.filter(({ Status }) => !isTerminal(Status.State))
      return live.every(isUpdated) ? live : []
    }
    await this.#await([service], updated, 0, (service.hosts.length - 1) * (Delay / 1e6 + this.#waiting.timeout_ms))
  }

  #await(
    services: ReadonlyArray<Awaited>,
    good: (tasks: ReadonlyArray<Task>, service: Service) => ReadonlyArray<Task>,
    steady_ms = 0,
    extra_ms = steady_ms,
  ): Promise<void> {
    const { clock } = this.#waiting
    const since = new Map<string, number>()
    return waitFor(this.#longer(extra_ms), async () => {
      let missing: string | undefined
      for (const { name, hosts } of services) {
        const service = await this.service(name)
        if (service === undefined) throw new PermanentError(`${name} was removed`)
        const tasks = await this.tasks(service)
        const ready = good(tasks, service)
        for (const { ID } of ready) if (!since.has(ID)) since.set(ID, clock.now())
        const steady = ready.filter(({ ID }) => clock.now() - (since.get(ID) ?? 0) >= steady_ms)
        const wanted = service.Spec.Mode?.Replicated?.Replicas ?? hosts.length
        if (steady.length >= wanted) continue
        const recent = tasks.filter(({ CreatedAt }) => Date.parse(CreatedAt) >= Date.parse(service.UpdatedAt))
        const error = recent.find(({ Status }) => Status.Err)?.Status.Err
        const text = `${name} has ${steady.length} of ${wanted} tasks${error ? ` (${error})` : ""}`
        const rejected = recent.filter(({ Status }) => Status.State === "rejected")
        const isUnderWay = tasks.some(({ Status }) => Status.State === "starting" || Status.State === "running")
        if (!isUnderWay && rejected.length >= wanted * rejections_max) throw new PermanentError(text)
        missing ??= text
      }
      return missing
    })
  }

  #longer(more_ms: number): Waiting {
    return { ...this.#waiting, timeout_ms: this.#waiting.timeout_ms + more_ms }
  }
}

/** The running task of each replica. Only services that ran are moved, so a task that has exited does not count. */
function wellTasks(tasks: ReadonlyArray<Task>, service: Service): ReadonlyArray<Task> {
  const facts = { now: Number.POSITIVE_INFINITY, isDown: () => false, isCurrent: () => true }
  return complete(conditionOf(service, tasks, facts)).slots.flatMap(({ state, task }) =>
    state === "running" ? task : [],
  )
}
