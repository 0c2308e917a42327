import { seconds } from "../../../core/instant.ts"
import type { Incident } from "../../../core/model/history.ts"
import type { ServiceSpec } from "../../../core/model/service.ts"
import { isTerminal, type Task, type TaskStatus } from "../../../core/model/task.ts"
import { specOf } from "../../../core/store/reader.ts"
import { presentDeploy } from "../../../scheduler/orchestrator/revisions.ts"
import { isDesiredRunning } from "../../../scheduler/tasks.ts"
import { World } from "../world.ts"

/** For a spec: the image "old" with these fields. */
export const template = (fields: Partial<ServiceSpec["TaskTemplate"]> = {}): Pick<ServiceSpec, "TaskTemplate"> => ({
  TaskTemplate: { ContainerSpec: { Image: "old" }, ...fields },
})

/** The service "web" has run the image "old" for a second, with its first task on node1. */
export class WebWorld extends World {
  readonly web: string

  constructor(spec: Partial<ServiceSpec> = {}, nodes = 2) {
    super({ ingress: false })
    this.behave("slow", { start: seconds(20) })
    this.behave("crashing", { exit: { after: seconds(1), code: 1 } })
    this.behave("finishing", { exit: { after: seconds(1), code: 0 } })
    this.nodes(nodes)
    this.web = this.create("web", { ...template(), ...spec })
    this.after(1)
  }

  to(image: string): this {
    this.image(this.web, image)
    return this
  }

  /** The node of the first task with this image that has not ended reports these fields. */
  reports(image: string, fields: Partial<TaskStatus>): this {
    const task = this.taskOf(image)
    this.commit((tx) => tx.update("tasks", { ...task, Status: { ...task.Status, Timestamp: tx.timestamp, ...fields } }))
    return this
  }

  crash(image: string): this {
    return this.reports(image, { State: "failed" })
  }

  /** The next update asks the nodes for the new image before it stops a task. */
  withPrefetch(): this {
    const service = this.service(this.web)
    this.commit((tx) => tx.update("services", { ...service, Deploy: presentDeploy(service) }))
    this.holdPulls()
    return this
  }

  /** The answer of the first old task's node. */
  pulled(Failure?: Incident): this {
    const { Revision = 0 } = this.taskOf("old").Prefetch ?? {}
    return this.reports("old", { Prefetched: { Revision, ...(Failure && { Failure }) } })
  }

  taskOf(image: string): Task {
    const task = this.tasks(this.web).find((task) => this.#imageOf(task) === image && !isTerminal(task.Status.State))
    if (task === undefined) throw new Error(`no task has the image ${image}`)
    return task
  }

  /** The tasks that are to run, by slot and age, as in "old running, new starting". */
  get wanted(): string {
    const tasks = this.tasks(this.web).filter(isDesiredRunning)
    return tasks.map((task) => `${this.#imageOf(task)} ${task.Status.State}`).join(", ") || "none"
  }

  get updateState(): string | undefined {
    return this.service(this.web).UpdateStatus?.State
  }

  #imageOf(task: Task): string | undefined {
    return specOf(this.store, task)?.ContainerSpec?.Image
  }
}
