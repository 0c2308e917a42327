import type { Instant } from "../../../core/instant.ts"
import { type VolumeOrder, type VolumeReport, volumeError_max } from "../../../core/model/data/volume-orders.ts"
import type { ServiceSpec } from "../../../core/model/service.ts"
import { shortened, shownLine } from "../../../core/shown-text.ts"
import type { EngineCommand } from "../../engine/engine.ts"
import type { Inspected, VolumeCommand, VolumeEvent } from "../../engine/volumes.ts"

/** What a job may ask of its agent. */
export interface JobContext {
  readonly nodeId: string
  command(command: VolumeCommand): void
  /** Gives the engine a command, and calls back when it has succeeded or failed. */
  engine(command: EngineCommand, done: (error: string | undefined) => void): void
  /** Whether a task may still have a running container here. */
  isActive(taskId: string): boolean
  /** The service of a task of this node, as it was when the task was created. */
  serviceOf(taskId: string): ServiceSpec | undefined
  /** Resumes a task that has waited for a check of its volumes. */
  resume(taskId: string): void
  /** The number of orders for host folders. */
  folderCount(): number
}

export type Result = Omit<VolumeReport, "name" | "id">

export const inspectionResult = ({ found, engine, mark, createdAt, isEmpty, facts, share }: Inspected): Result => ({
  state: found,
  ...(engine && { engine }),
  ...(mark && { mark }),
  ...(createdAt && { createdAt }),
  ...(isEmpty && { isEmpty }),
  ...(facts && { facts }),
  ...(share && { share }),
})

export const failureResult = (error: string, isPermanent?: boolean): Result => ({
  state: "failed",
  error,
  ...(isPermanent && { isPermanent }),
})

/**
 * Makes a text safe to report. Reports quote the names of files and containers, which a user or a container may choose.
 */
export const reportable = (text: string): string => shortened(shownLine(text).replace(/\p{Cs}/gu, "?"), volumeError_max)

/** Carries out one order. */
export abstract class Job<Order extends VolumeOrder = VolumeOrder> {
  order: Order
  /** What to report; undefined while there is nothing. */
  result: Result | undefined
  /** When `run` is due. */
  dueAt: Instant | undefined
  protected readonly context: JobContext

  constructor(order: Order, context: JobContext, now: Instant) {
    this.order = order
    this.context = context
    this.dueAt = now
  }

  /** The leader has sent the order again, perhaps with other details. */
  renew(order: Order, _now: Instant): void {
    this.order = order
  }

  /** Gives the host its next command. */
  abstract run(now: Instant): void

  abstract handle(now: Instant, event: VolumeEvent): void

  /** Sets the result. An unchanged result stays the same object, so that it is repeated less and less often. */
  protected setResult(result: Result): void {
    if (JSON.stringify(result) !== JSON.stringify(this.result)) this.result = result
  }

  protected get key(): { readonly name: string; readonly id: string } {
    return { name: this.order.name, id: this.order.id }
  }
}
