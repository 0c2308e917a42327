import { type Instant, seconds } from "../../../core/instant.ts"
import type { VolumeOrder } from "../../../core/model/data/volume-orders.ts"
import type { VolumeEvent } from "../../engine/volumes.ts"
import { failureResult, Job } from "./job.ts"

/** How long the import is retried while a container is in the way, or the engine does not respond. */
const timeout_ms = seconds(15)
const poll_ms = 250

/** Replaces a volume's files once its tasks have ended. After it has reported a failure, it changes nothing more. */
export class ImportJob extends Job<Extract<VolumeOrder, { readonly type: "import" }>> {
  #failingSince: Instant | undefined

  run(now: Instant): void {
    const { tasks, labels, isEmpty } = this.order
    if (tasks.some((id) => this.context.isActive(id))) this.dueAt = now + poll_ms
    else this.context.command({ op: "import", ...this.key, labels, isEmpty })
  }

  handle(now: Instant, event: VolumeEvent): void {
    if (event.type === "installed") this.result = { state: "installed", isSetAside: event.isSetAside }
    if (event.type !== "failed") return
    this.#failingSince ??= now
    if (event.isPermanent || now - this.#failingSince >= timeout_ms) this.result = failureResult(event.error)
    else this.dueAt = now + poll_ms
  }
}
