import { setImmediate as nextTurn } from "node:timers/promises"
import type { Node } from "../../../core/model/node.ts"
import { hasReplicas, kindOf, kindRules } from "../../../core/model/service-kind.ts"
import type { Task } from "../../../core/model/task.ts"
import type { Applied } from "../../../core/store/change.ts"
import type { Reader } from "../../../core/store/reader.ts"
import { itemsPerYield, type Work } from "../../../core/work.ts"
import { checkStateOf } from "../../../scheduler/condition/check.ts"
import { stateOfRuns } from "../../../scheduler/condition/condition.ts"
import { conditionIn } from "../../../scheduler/condition/in-store.ts"
import { problemsOf, subjectOf } from "../../../scheduler/condition/node-problems.ts"
import { withoutData } from "../../../scheduler/volumes/left-data.ts"
import type { Problem } from "../../protocol/problem.ts"

/** The number of objects that a scrape reads before heartbeats and requests get their turn. */
export const objectsPerTurn = 2_000

const nodeStates = ["ready", "down", "disconnected", "unknown"] as const

/** The samples of one metric in Prometheus' text format. Written directly, because there may be many thousands. */
class Family {
  readonly #name: string
  #text: string

  constructor(name: string, type: "gauge" | "counter", help: string) {
    this.#name = name
    this.#text = `# HELP ${name} ${help}\n# TYPE ${name} ${type}\n`
  }

  add(labels: Readonly<Record<string, string>>, value: number): void {
    const pairs = Object.entries(labels).map(([name, text]) => `${name}="${escapeLabel(text)}"`)
    this.#text += `${this.#name}{${pairs.join(",")}} ${value}\n`
  }

  get text(): string {
    return this.#text
  }
}

const escapeLabel = (text: string): string => text.replace(/[\\"]/g, "\\$&").replaceAll("\n", "\\n")

const hasFailed = (task: Task | undefined): boolean =>
  task?.Status.State === "failed" || task?.Status.State === "rejected"

/** Metrics of the cluster's services and nodes. */
export class ClusterMetrics {
  readonly #startedAt: number
  /** The number of failed tasks, by service ID. */
  readonly #failures = new Map<string, number>()

  /** `startedAt` is a time of the wall clock. */
  constructor(startedAt: number) {
    this.#startedAt = startedAt
  }

  /** Counts failed tasks. Only the leader does, so that the sum over all managers includes each of them once. */
  observe(changes: ReadonlyArray<Applied>, isLeader: boolean): void {
    for (const { table, id, before, after } of changes) {
      if (table === "services" && after === undefined) this.#failures.delete(id)
      if (!isLeader || table !== "tasks" || after === undefined || !hasFailed(after) || hasFailed(before)) continue
      // A manager that restarts applies its log again, so failures from before its start are not counted.
      if (Date.parse(after.UpdatedAt) < this.#startedAt) continue
      this.#failures.set(after.ServiceID, (this.#failures.get(after.ServiceID) ?? 0) + 1)
    }
  }

  /** Renders the metrics. Only the leader reports states, because a follower that is cut off would report old ones. */
  async render(store: Reader, isLeader: boolean): Promise<string> {
    const help = "Tasks that failed or were rejected while this manager was the leader"
    const failures = new Family("drydock_service_task_failures_total", "counter", help)
    // Zeros are included, because Prometheus sees no increase in a counter's first sample.
    await inPortions(store.all("services"), ({ ID, Spec }) =>
      failures.add({ service: Spec.Name }, this.#failures.get(ID) ?? 0),
    )
    if (!isLeader) return failures.text
    return failures.text + (await renderReplicas(store)) + (await renderNodes(store)) + (await renderVolumes(store))
  }
}

/**
 * Renders the problems that `drydock why` lists. Their IDs are left out, because one may contain a task's ID, which
 * would make a new series for each task.
 */
export function renderProblems(problems: ReadonlyArray<Problem>): string {
  const series = new Map<string, { readonly labels: Readonly<Record<string, string>>; readonly count: number }>()
  for (const { Level, Kind, Subject } of problems) {
    const labels = { level: Level, kind: Kind, subject: Subject.Name }
    const key = JSON.stringify(labels)
    series.set(key, { labels, count: (series.get(key)?.count ?? 0) + 1 })
  }
  const family = new Family("drydock_problems", "gauge", "Problems that 'drydock why' lists")
  for (const { labels, count } of series.values()) family.add(labels, count)
  return family.text
}

async function renderReplicas(store: Reader): Promise<string> {
  const desired = new Family("drydock_service_replicas_desired", "gauge", "Tasks that the service should have")
  const running = new Family("drydock_service_replicas_running", "gauge", "Running tasks on nodes that are not down")
  const states = new Family("drydock_service_condition", "gauge", "1 for the state that the service is in")
  const checks = new Family("drydock_check_failing", "gauge", "1 while the check fails, or if its last run has failed")
  const left = new Map<string, string>()
  await inPortions(store.find("volumes", "state", "left"), (record) => {
    for (const { Service, Message } of withoutData(store, record)) left.set(Service, Message)
  })
  function* judge(): Work<void> {
    for (const service of store.all("services")) {
      const labels = { service: service.Spec.Name }
      const kind = kindOf(service.Spec)
      if (kindRules[kind].onFailure === "ignore") continue
      const condition = yield* conditionIn(store, service, Date.now(), left.get(service.Spec.Name))
      states.add({ ...labels, state: kind === "triggered-job" ? stateOfRuns(service) : condition.state }, 1)
      if (kindRules[kind].awaited === "verdict") {
        const { state } = checkStateOf(service, condition)
        checks.add(labels, state === "failing" || state === "failed" ? 1 : 0)
      }
      yield 1 + Math.min(condition.slots.length, itemsPerYield)
      if (!hasReplicas(service.Spec)) continue
      desired.add(labels, Math.max(0, condition.desired - condition.completed))
      running.add(labels, condition.running)
    }
  }
  let count = 0
  for (const items of judge()) {
    count += items ?? 1
    if (count < objectsPerTurn) continue
    count = 0
    await nextTurn()
  }
  return desired.text + running.text + states.text + checks.text
}

async function renderNodes(store: Reader): Promise<string> {
  const ready = new Family("drydock_node_ready", "gauge", "1 while the node is ready")
  const counts = new Map<string, number>(nodeStates.map((state) => [state, 0]))
  const problems = new Family("drydock_node_problem", "gauge", "1 while the node reports that something is broken")
  const find = (id: string): Node | undefined => store.get("nodes", id)
  await inPortions(store.all("nodes"), (node) => {
    const { ID, Description, Spec, Status } = node
    for (const problem of problemsOf(node, find))
      problems.add(
        { node: Description.Hostname || ID, node_id: ID, type: problem.Type, subject: subjectOf(problem, find) },
        1,
      )
    if (Status.State === "ready" && Status.Disk)
      problems.add({ node: Description.Hostname || ID, node_id: ID, type: `disk-${Status.Disk.State}`, subject: "" }, 1)
    const labels = { node: Description.Hostname || ID, node_id: ID, role: Spec.Role, availability: Spec.Availability }
    ready.add(labels, Status.State === "ready" ? 1 : 0)
    counts.set(Status.State, (counts.get(Status.State) ?? 0) + 1)
  })
  const nodes = new Family("drydock_nodes", "gauge", "Nodes in each state")
  for (const [state, count] of counts) nodes.add({ state }, count)
  return nodes.text + ready.text + problems.text
}

async function renderVolumes(store: Reader): Promise<string> {
  const help = "1 while the service runs on another node than its data; 'drydock volume use' resolves it"
  const left = new Family("drydock_service_without_data", "gauge", help)
  await inPortions(store.find("volumes", "state", "left"), (record) => {
    for (const { Service, DataOn } of withoutData(store, record))
      left.add({ service: Service, volume: record.ID, data_node: DataOn }, 1)
  })
  return left.text
}

/**
 * Visits objects in portions. The store may change between portions. Its tables keep their order, so no object is
 * visited twice.
 */
async function inPortions<A>(objects: Iterable<A>, visit: (object: A) => void): Promise<void> {
  let count = 0
  for (const object of objects) {
    visit(object)
    if (++count % objectsPerTurn === 0) await nextTurn()
  }
}
