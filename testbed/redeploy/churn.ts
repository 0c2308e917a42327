import { setTimeout as pause } from "node:timers/promises"
import type { Random } from "../../core/random.ts"
import type { LiveCluster } from "../cluster.ts"
import { eventually, hang_ms } from "../eventually.ts"
import type { NodeProcess } from "../node-process.ts"
import { nodesOf, type ServiceView, servicesOf, type TaskView, tasksOf } from "../views.ts"

const kinds = ["update", "update", "update", "scale", "drain"] as const
type Kind = (typeof kinds)[number]

const replicas = { min: 3, max: 5 }
/** Running tasks that a service needs off the node that is drained, to be changed meanwhile: a change may stop one. */
const spare_min = 2
const poll_ms = 250
const patient = { every_ms: poll_ms, timeout_ms: 4 * hang_ms }

/**
 * Users who deploy: rolling updates, scalings and drains, one after the other for each service and for the nodes. A drain stops
 * all tasks of its node at once, as in Swarm, so they see to it that each service keeps a task elsewhere.
 */
export class Churn {
  readonly counts = new Map<Kind, number>()
  readonly #cluster: LiveCluster
  readonly #random: Random
  readonly #busy = new Set<string>()
  /** The ID of the node that is drained, or is about to be. */
  #leaving: string | undefined
  /** The name of a node that is not to be drained. */
  #spared: string | undefined

  constructor(cluster: LiveCluster, random: Random) {
    this.#cluster = cluster
    this.#random = random
  }

  /** Until the signal; then it ends what it began, and every service has what it is to have. */
  async run(services: ReadonlyArray<string>, users: number, signal: AbortSignal): Promise<void> {
    const user = async () => {
      while (!signal.aborted) {
        const kind = this.#random.pick(kinds) ?? "update"
        const free = (kind === "drain" ? ["nodes"] : services).filter((one) => !this.#busy.has(one))
        const what = this.#random.pick(free)
        if (what === undefined) {
          await pause(poll_ms)
          continue
        }
        this.#busy.add(what)
        const isDone = await (kind === "drain" ? this.#drain() : this.#change(what, kind))
        this.#busy.delete(what)
        if (isDone) this.counts.set(kind, (this.counts.get(kind) ?? 0) + 1)
        else await pause(poll_ms)
      }
    }
    await Promise.all(Array.from({ length: users }, user))
    await this.settled()
  }

  /** Begins no drain of a node during the work. */
  sparing<A>(name: string, work: () => Promise<A>): Promise<A> {
    this.#spared = name
    return work().finally(() => {
      this.#spared = undefined
    })
  }

  /** Every service has as many running tasks as it is to have, and no others. */
  settled(): Promise<void> {
    return eventually(
      "every task runs",
      async () => {
        const [services, tasks] = await this.#look()
        const late = services.filter(({ ID, Spec }) => {
          const own = tasks.filter(({ ServiceID, DesiredState }) => ServiceID === ID && DesiredState === "running")
          return own.length !== Spec.Mode.Replicated?.Replicas || !own.every(runs)
        })
        const ending = tasks.filter((task) => task.DesiredState !== "running" && runs(task))
        if (late.length + ending.length > 0)
          throw new Error(`${late.map(({ Spec }) => Spec.Name)} are late, ${ending.length} tasks end`)
      },
      patient,
    )
  }

  /** False if the service cannot spare a task now. */
  async #change(name: string, kind: "update" | "scale"): Promise<boolean> {
    if (this.#leaving !== undefined && ((await this.#runningOff(this.#leaving)).get(name) ?? 0) < spare_min)
      return false
    const { min, max } = replicas
    const wanted = this.#random.range(min, max)
    let id = ""
    await eventually(`${name} is changed`, async () => {
      const manager = this.#manager()
      const service = servicesOf(await manager.get("/services")).find(({ Spec }) => Spec.Name === name)
      const spec = (await manager.get(`/services/${service?.ID}`)) as { readonly Spec: Spec }
      const { Spec } = spec
      const body =
        kind === "scale"
          ? { ...Spec, Mode: { Replicated: { Replicas: wanted } } }
          : { ...Spec, TaskTemplate: { ...Spec.TaskTemplate, ForceUpdate: (Spec.TaskTemplate.ForceUpdate ?? 0) + 1 } }
      const path = `/services/${service?.ID}/update?version=${service?.Version.Index}`
      const { status, error } = await manager.call("POST", path, { body, timeout_ms: 60_000 })
      if (status !== 200) throw new Error(`${status} ${error}`)
      id = service?.ID ?? ""
    })
    await eventually(
      `${name} is as it should be`,
      async () => {
        const [, tasks, manager] = await this.#look()
        const { UpdateStatus } = (await manager.get(`/services/${id}`)) as {
          readonly UpdateStatus?: { State?: string }
        }
        const own = tasks.filter(({ ServiceID, DesiredState }) => ServiceID === id && DesiredState === "running")
        return UpdateStatus?.State !== "updating" && own.every(runs) && (kind !== "scale" || own.length === wanted)
      },
      patient,
    )
    return true
  }

  /** False if the node has all tasks of a service, or is spared. */
  async #drain(): Promise<boolean> {
    const { name } = this.#random.pick(this.#cluster.nodes) ?? { name: "" }
    if (name === this.#spared) return false
    // No task comes to a paused node, so what is counted off it stays off it.
    const id = await this.#setAvailability(name, "pause")
    this.#leaving = id
    const running = await eventually(
      `the services that are changed can do without ${name}`,
      async () => {
        const changed = [...this.#busy]
        const running = await this.#runningOff(id)
        const short = changed.filter((service) => (running.get(service) ?? spare_min) < spare_min)
        if (short.length > 0) throw new Error(`${short} cannot`)
        return running
      },
      patient,
    )
    const isSafe = [...running.values()].every((count) => count > 0)
    if (isSafe) await this.#empty(name)
    this.#leaving = undefined
    await this.#setAvailability(name, "active")
    return isSafe
  }

  async #empty(name: string): Promise<void> {
    const [, before] = await this.#look()
    const id = await this.#setAvailability(name, "drain")
    const moved = new Set(before.filter(({ NodeID }) => NodeID === id).map(slotOf))
    await eventually(
      `${name} is drained, and what was there runs elsewhere`,
      async () => {
        const [, tasks] = await this.#look()
        const here = tasks.some((task) => task.NodeID === id && runs(task))
        const late = tasks.some((task) => task.DesiredState === "running" && !runs(task) && moved.has(slotOf(task)))
        return !here && !late
      },
      patient,
    )
  }

  /** How many tasks of each service, by name, take requests on other nodes than this one. */
  async #runningOff(nodeId: string): Promise<ReadonlyMap<string, number>> {
    const [services, tasks] = await eventually("the tasks are listed", () => this.#look())
    const serving = tasks.filter((task) => task.NodeID !== nodeId && task.DesiredState === "running" && runs(task))
    return new Map(
      services.map(({ ID, Spec }) => [Spec.Name, serving.filter(({ ServiceID }) => ServiceID === ID).length]),
    )
  }

  async #setAvailability(name: string, Availability: "drain" | "pause" | "active"): Promise<string> {
    return await eventually(`${name} is to be ${Availability}`, async () => {
      const manager = this.#manager()
      const node = nodesOf(await manager.get("/nodes")).find(({ Description }) => Description.Hostname === name)
      if (node === undefined) throw new Error("no such node")
      const path = `/nodes/${node.ID}/update?version=${node.Version.Index}`
      const body = { Role: node.Spec.Role, Availability }
      const { status, error } = await manager.call("POST", path, { body, timeout_ms: 60_000 })
      if (status !== 200) throw new Error(`${status} ${error}`)
      return node.ID
    })
  }

  async #look(): Promise<[ReadonlyArray<ServiceView>, ReadonlyArray<TaskView>, NodeProcess]> {
    const manager = this.#manager()
    return [servicesOf(await manager.get("/services")), tasksOf(await manager.get("/tasks")), manager]
  }

  #manager(): NodeProcess {
    const able = this.#cluster.managers.filter(({ runs }) => runs)
    const manager = this.#random.pick(able)
    if (manager === undefined) throw new Error("no manager runs")
    return manager
  }
}

interface Spec {
  readonly TaskTemplate: { readonly ForceUpdate?: number }
}

const slotOf = ({ ServiceID, Slot }: TaskView): string => `${ServiceID} ${Slot}`

const runs = ({ Status }: TaskView): boolean => Status.State === "running"
