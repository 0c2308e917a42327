import type { TaskStatus } from "../../core/model/task.ts"
import type { EngineCommand, EngineEvent } from "../engine/engine.ts"
import type { Assignment } from "../protocol/dispatcher.ts"
import { failureWithDetail } from "./failure.ts"
import type { Demand } from "./open-pulls.ts"
import type { TaskController } from "./task-controller.ts"

interface Host {
  readonly controllers: ReadonlyMap<string, TaskController>
  /** Sends a command to the engine, and returns its number. */
  readonly command: (command: EngineCommand) => number
  readonly answer: (taskId: string, answer: NonNullable<TaskStatus["Prefetched"]>) => void
}

/**
 * Pulls the images and unpacks the files of running tasks' replacements. A task's controller does not do this, because
 * it must stay free to stop the task.
 */
export class Prefetches {
  readonly #host: Host
  /** By the number of the command in progress: its task, and the commands that follow. */
  readonly #running = new Map<number, readonly [Assignment, ReadonlyArray<EngineCommand>]>()

  constructor(host: Host) {
    this.#host = host
  }

  assign(assignment: Assignment): void {
    const { task, spec, prefetchAuth: auth } = assignment
    const { Prefetch, Status, DesiredState } = task
    if (!Prefetch || DesiredState !== "running" || Status.Prefetched?.Revision === Prefetch.Revision) return

    const { Image, Files = [] } = Prefetch
    const commands = Files.flatMap(
      (files): ReadonlyArray<EngineCommand> => [
        { op: "pull", image: files.Image, orLocal: true },
        { op: "unpack", taskId: task.ID, files },
      ],
    )
    if (Image !== spec.ContainerSpec?.Image)
      commands.unshift({ op: "pull", image: Image, orLocal: true, ...(auth && { auth }) })
    this.#continue(assignment, commands)
  }

  /** The demand for a command's pull. Undefined if the command is not a prefetch. */
  demandFor(command: number): Demand | undefined {
    const { task } = this.#running.get(command)?.[0] ?? {}
    if (task === undefined) return undefined
    const controller = this.#host.controllers.get(task.ID)
    if (controller?.task?.Prefetch === undefined) return "none"
    return controller.task.Prefetch.Revision === task.Prefetch?.Revision ? controller.pullDemand : "replaced"
  }

  /** Handles a reply of the engine. Returns whether it was the reply to a prefetch command. */
  engineReplied(event: Extract<EngineEvent, { readonly type: "done" | "failed" }>): boolean {
    const running = this.#running.get(event.command)
    if (running === undefined) return false
    const isAbandoned = event.type === "failed" && this.demandFor(event.command) !== "wanted"
    this.#running.delete(event.command)
    if (!isAbandoned) this.#continue(...running, event.type === "failed" ? event.error : undefined)
    return true
  }

  #continue(assignment: Assignment, [next, ...rest]: ReadonlyArray<EngineCommand>, error?: string): void {
    const { ID, Prefetch } = assignment.task
    if (next && error === undefined) this.#running.set(this.#host.command(next), [assignment, rest])
    else if (Prefetch)
      this.#host.answer(ID, {
        Revision: Prefetch.Revision,
        ...(error !== undefined && { Failure: failureWithDetail("pull-failed", error, assignment) }),
      })
  }
}
