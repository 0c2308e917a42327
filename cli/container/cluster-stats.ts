import * as api from "../../client/api/index.ts"
import { CliError, ResponseError } from "../../client/errors.ts"
import { explainMissingRoute } from "../../client/missing-routes.ts"
import { findTarget, isNoManager, listLiveTasks, type Target } from "../../client/tasks/find-target.ts"
import type { Task } from "../../client/types.ts"
import { messageOf } from "../../core/thrown.ts"
import type { ContainerUsage } from "../../nodes/protocol/usage.ts"
import type { Cli } from "../cli.ts"
import { atLeast, command as define } from "../command.ts"
import { shortId } from "../format/human.ts"
import type { Listing, Row } from "../format/listing.ts"
import { measureContainers, type StatsFlags, type StatsTable, showStats, statsFlags } from "./stats.ts"
import { unknownUsage, usageListing, usageOf, usageRow } from "./usage.ts"

/** `docker stats`, and on a manager also the tasks of all nodes. */
export const command = define({
  usage: "[OPTIONS] [SERVICE[.SLOT]|TASK|CONTAINER...]",
  arity: atLeast(0),
  flags: statsFlags,
  examples: [
    ["drydock stats", "On a manager: show the tasks of all nodes, and this host's other containers"],
    ["drydock stats --no-stream web db.1", "Measure all tasks of web and one of db, once"],
  ],
  run(cli, { flags, args }) {
    const stats = new ClusterStats(cli, args, flags)
    return showStats(cli, flags, () => stats.measure())
  },
})

const withNode: Listing = {
  ...usageListing,
  headers: { ...usageListing.headers, Node: "NODE" },
  columns: usageListing.columns.toSpliced(2, 0, "Node"),
}

/**
 * The maximum number of nodes that are asked at a time. A link carries 256 streams, and all requests may pass through
 * the one to the leader.
 */
const nodesAtOnce_max = 64
/** With more services than this, a node measures all of its tasks. */
const filteredServices_max = 100

const containerIdOf = (task: Task): string => task.Status.ContainerStatus?.ContainerID ?? ""

/** The tables of `drydock stats`. Names are looked up for each table, so it follows a service through an update. */
class ClusterStats {
  readonly #cli: Cli
  readonly #names: ReadonlyArray<string>
  readonly #flags: StatsFlags
  /** Names of nodes and services, by ID. */
  readonly #known = new Map<string, string>()
  #isFirst = true

  constructor(cli: Cli, names: ReadonlyArray<string>, flags: StatsFlags) {
    this.#cli = cli
    this.#names = names
    this.#flags = flags
  }

  async measure(): Promise<StatsTable> {
    const problems = new Set<string>()
    const { tasks, containers } = await (this.#names.length > 0 ? this.#findNamed(problems) : this.#findAll(problems))
    this.#isFirst = false
    const [taskRows, containerRows] = await Promise.all([
      this.#measureTasks(tasks, problems),
      this.#names.length > 0
        ? Promise.all(containers.map((name) => usageOf(this.#cli, name, this.#flags["no-trunc"])))
        : measureContainers(this.#cli, this.#flags, new Set(tasks.map(containerIdOf))),
    ])
    // Without tasks the output is docker's, unless a template asks for the node.
    if (tasks.length === 0 && !this.#flags.format.includes(".Node"))
      return { listing: usageListing, rows: containerRows, problems: [...problems] }
    const { Name: Node = "" } = containerRows.length > 0 ? await api.getInfo(this.#cli.engine) : {}
    const ownRows = containerRows.map((row) => ({ ...row, Node }))
    return { listing: withNode, rows: [...taskRows, ...ownRows], problems: [...problems] }
  }

  async #findAll(problems: Set<string>): Promise<Found> {
    const tasks = await listLiveTasks(this.#cli.engine).catch((error: unknown) => {
      if (!(error instanceof ResponseError)) throw error
      // Without a quorum, this host's containers can still be shown.
      if (!isNoManager(error)) problems.add(`cannot list the tasks of other nodes: ${messageOf(error)}`)
      return []
    })
    return { tasks, containers: [] }
  }

  async #findNamed(problems: Set<string>): Promise<Found> {
    const tasks = new Map<string, Task>()
    const containers: Array<string> = []
    for (const name of this.#names) {
      const target: Target | undefined = await findTarget(this.#cli.engine, name).catch((error: unknown) => {
        // After the first table, a failed lookup is only noted, because a service may be between two tasks.
        if (this.#isFirst || !(error instanceof CliError)) throw error
        problems.add(error.message)
        return undefined
      })
      if (target?.type === "container") containers.push(name)
      else for (const task of target?.tasks ?? []) tasks.set(task.ID, task)
    }
    return { tasks: [...tasks.values()], containers }
  }

  async #measureTasks(tasks: ReadonlyArray<Task>, problems: Set<string>): Promise<ReadonlyArray<Row>> {
    await this.#learnNames(tasks)
    const services = new Map<string, Set<string>>()
    for (const { NodeID = "", ServiceID } of tasks)
      services.set(NodeID, (services.get(NodeID) ?? new Set<string>()).add(ServiceID))
    const measured = new Map<string, ContainerUsage>()
    const waiting = services.entries()
    const work = async (): Promise<void> => {
      for (const [nodeId, serviceIds] of waiting) {
        const filter = serviceIds.size > filteredServices_max ? [] : [...serviceIds]
        try {
          for (const usage of await api.getTaskStats(this.#cli.engine, nodeId, filter))
            measured.set(`${nodeId} ${usage.ID}`, usage)
        } catch (error) {
          if (!(error instanceof ResponseError)) throw error
          problems.add(messageOf(explainMissingRoute("remote-tasks", error)))
        }
      }
    }
    await Promise.all(Array.from({ length: nodesAtOnce_max }, work))
    return tasks
      .map((task) => this.#taskRow(task, measured.get(`${task.NodeID} ${containerIdOf(task)}`)))
      .sort((a, b) => String(a.Name).localeCompare(String(b.Name), "en", { numeric: true }))
  }

  #taskRow(task: Task, usage: ContainerUsage | undefined): Row {
    const isFull = this.#flags["no-trunc"]
    const { ID, Slot, NodeID = "", ServiceID } = task
    const id = containerIdOf(task)
    const Node = this.#known.get(NodeID) ?? NodeID
    const service = this.#known.get(ServiceID) ?? ServiceID
    return {
      ...(usage ? usageRow(usage, id, isFull) : unknownUsage),
      Container: shortId(id),
      ID: isFull ? id : shortId(id),
      // The short name is one that `exec` takes; the full one is the container's.
      Name: isFull ? `${service}.${Slot ?? NodeID}.${ID}` : `${service}.${Slot ?? Node}`,
      Node,
    }
  }

  async #learnNames(tasks: ReadonlyArray<Task>): Promise<void> {
    const { engine } = this.#cli
    if (tasks.some(({ NodeID = "" }) => !this.#known.has(NodeID)))
      for (const { ID, Description } of await api.listNodes(engine)) this.#known.set(ID, Description.Hostname || ID)
    if (tasks.some(({ ServiceID }) => !this.#known.has(ServiceID)))
      for (const { ID, Spec } of await api.listServices(engine)) this.#known.set(ID, Spec.Name)
  }
}

interface Found {
  readonly tasks: ReadonlyArray<Task>
  /** The containers, as the user named them. */
  readonly containers: ReadonlyArray<string>
}
