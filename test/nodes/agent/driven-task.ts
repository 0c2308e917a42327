// Controllers of one node, with an engine and volumes whose answers the test gives.

import { offeredFeatures } from "../../../core/model/features.ts"
import { earlyNamesLabel } from "../../../core/model/labels/project-labels.ts"
import { hooksLabel } from "../../../core/model/labels/values/hooks.ts"
import { allowances, labelsFor } from "../../../core/model/labels/values/offer.ts"
import { policies } from "../../../core/store/policy.ts"
import { taskIdLabel, taskNameLabel } from "../../../nodes/agent/container-request.ts"
import { TaskController } from "../../../nodes/agent/task-controller.ts"
import { defaultAgentTiming } from "../../../nodes/agent/timing.ts"
import type { EngineCommand, EngineOp } from "../../../nodes/engine/engine.ts"
import { describeHost } from "../../../sim/docker/engine/description.ts"

const description = describeHost("node1", { labels: labelsFor({ features: offeredFeatures, allowed: allowances }) })

export const project = { [earlyNamesLabel]: "true" }
export const volume = (Source = "data", more = {}) => ({ Type: "volume", Source, Target: `/${Source}`, ...more })
export const folder = (Source = "/srv/data", Target = "/data") => ({ Type: "bind", Source, Target })
export const hook = { Cmd: ["true"] }
export const hooked = (hooks: object) => ({ Labels: { [hooksLabel.name]: JSON.stringify(hooks) } })
export const guard = (name = "data", services = ["web"]) => ({ type: "guard", name, services })

/** Other keys are those of the assignment. */
export interface Given {
  readonly container?: object
  readonly spec?: object
  readonly task?: object
  readonly status?: object
  /** Its container, as the agent has found it when it started. */
  readonly found?: object | undefined
  readonly [key: string]: unknown
}

export class DrivenNode {
  readonly controllers = new Map<string, TaskController>()
  readonly node = { id: "node1", description }
  readonly timing = defaultAgentTiming
  readonly policy = policies.drydock
  asksForDrain = false
  orders: Array<{ readonly name: string; readonly [key: string]: unknown }> = []
  /** Whether the guards have found the volumes to be the data. */
  isMarked = true
  now = 0
  /** Looks at folders and copies that have no answer yet. */
  readonly asked: Array<{ readonly name: string; answer(value?: unknown): void }> = []

  volumes = {
    ordersFor: (name: string) => this.orders.filter((order) => order.name === name),
    isTracked: (name: string) => this.orders.some((order) => order.name === name),
    permits: () => this.isMarked,
    guardOf: () => undefined,
    listWriters: (id: string, _: string, done: (now: number, answer: unknown) => boolean) =>
      this.asked.push({
        name: "writers",
        answer: (listing) =>
          done(this.now, listing ? { listing } : "the engine is down") && this.controllers.get(id)?.resume(),
      }),
    inspectFolder: (id: string, { name }: { name: string }, done: (found: unknown) => boolean) =>
      this.asked.push({ name, answer: (found) => done(found) && this.controllers.get(id)?.resume() }),
    copyAside: (_: string, __: string, { Name }: { Name: string }, answer: () => void) =>
      this.asked.push({ name: Name, answer }),
  } as never

  /** Answers the oldest question, and returns what it was about. */
  answer(value?: unknown) {
    const question = this.asked.shift()
    question?.answer(value)
    return question?.name
  }

  /** The Nth task of a node is tN, and its container cN. */
  add = (given: Given = {}) => new DrivenTask(this, given)

  leftover(found: object = {}) {
    const controller = TaskController.leftover(this, 0, "t0", containerOf(0, found))
    this.controllers.set("t0", controller)
    return controller
  }
}

export const containerOf = (number: number, more: object) =>
  ({
    containerId: `c${number}`,
    labels: { [taskIdLabel]: `t${number}`, [taskNameLabel]: `web.1.t${number}` },
    state: "running",
    pid: 7,
    ...more,
  }) as never

export class DrivenTask {
  readonly controller: TaskController
  readonly node: DrivenNode
  readonly #given: Given
  readonly #number: number
  /** What the engine answers, by command. */
  readonly replies: Record<string, object> = {
    start: { pid: 7 },
    hook: { exitCode: 0, output: "" },
    stop: { exitCode: 0 },
  }

  constructor(node: DrivenNode, given: Given) {
    this.node = node
    this.#given = given
    this.#number = node.controllers.size + 1
    const found = given.found && containerOf(this.#number, given.found)
    this.controller = TaskController.assigned(node, 0, this.#assignment(), found)
    node.controllers.set(this.controller.taskId, this.controller)
  }

  #assignment(change: object = {}) {
    const { container, spec, task, status, found: _, ...rest } = this.#given
    const CreatedAt = new Date(this.#number * 1_000).toISOString()
    const own = { ID: `t${this.#number}`, ServiceID: rest.serviceName ?? "web", CreatedAt, SpecVersion: { Index: 1 } }
    const Status = { State: "assigned", Timestamp: "", ...status }
    return {
      task: { ...own, Slot: 1, DesiredState: "running", Status, ...task, ...change },
      spec: { ContainerSpec: { Image: "app:1", ...container }, ...spec },
      serviceName: "web",
      ...rest,
    } as never
  }

  get status() {
    return this.controller.status
  }

  /** Answers commands, and returns them. The command `open` gets no answer. The container of a step is "step". */
  drive = (now = 0, open?: string): ReadonlyArray<EngineCommand> => {
    const commands: Array<EngineCommand> = []
    this.node.now = now
    for (let command = this.controller.next(now); command; command = this.controller.next(now)) {
      if (commands.push(command) > 50) throw new Error(`the controller keeps sending "${command.op}"`)
      const containerId = command.op === "create" && command.container.volumesFrom ? "step" : `c${this.#number}`
      const reply = { op: command.op, containerId, ...this.replies[command.op] }
      if (command.op !== open) this.controller.done(now, reply as never)
    }
    return commands
  }

  ops = (now = 0, open?: string) => this.drive(now, open).map(({ op }) => op)

  runs(open?: string) {
    this.drive(0, open)
    return this
  }

  answers(op: EngineOp, reply: object) {
    this.replies[op] = reply
    return this
  }

  /** Goes on until that command, which the engine refuses. */
  refused(op: EngineOp, error: string, now = 0) {
    this.drive(now, op)
    this.controller.failed(now, op, error)
    return this
  }

  change(task: object) {
    this.controller.assign(this.#assignment(task))
    return this
  }

  shutDown = () => this.change({ DesiredState: "shutdown" })

  removed() {
    this.controller.remove()
    return this
  }

  retired() {
    this.controller.retire()
    return this
  }

  exits(exitCode = 1, more: object = {}, wasEngineDown = false) {
    this.controller.exited({ type: "exited", containerId: `c${this.#number}`, exitCode, ...more }, wasEngineDown)
    return this
  }

  /** Runs, exits, and reports that. */
  ended = (exitCode = 1) => this.runs().exits(exitCode).runs()

  /** Somebody starts its container with `docker start`. */
  revived(containerId = `c${this.#number}`) {
    this.controller.revived(containerId)
    return this
  }

  turns(health: "healthy" | "unhealthy", containerId = `c${this.#number}`) {
    this.controller.health({ type: "health", containerId, health })
    return this
  }
}

export const taskWith = (given: Given = {}) => new DrivenNode().add(given)
