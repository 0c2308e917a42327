import { type Instant, minutes, seconds } from "../../../core/instant.ts"
import { isFolderName } from "../../../core/model/data/folders.ts"
import { asideName } from "../../../core/model/data/volume-mark.ts"
import type { VolumeOrder } from "../../../core/model/data/volume-orders.ts"
import { isNoSuchImage } from "../../engine/engine.ts"
import type { VolumeEvent } from "../../engine/volumes.ts"
import { GuardJob } from "./guard-job.ts"
import { ImportJob } from "./import-job.ts"
import { failureResult, inspectionResult, Job, type JobContext } from "./job.ts"
import { SendJob } from "./send-job.ts"
import { ServersJob } from "./servers-job.ts"

type OrderOf<Type> = Extract<VolumeOrder, { readonly type: Type }>

const retry_ms = seconds(5)

export function startJob(order: VolumeOrder, context: JobContext, now: Instant): Job {
  switch (order.type) {
    case "watch":
    case "hold":
      return new WatchJob(order, context, now)
    case "guard":
      return new GuardJob(order, context, now)
    case "look":
      return isFolderName(order.name) ? new FolderLookJob(order, context, now) : new LookJob(order, context, now)
    case "list-servers":
      return new ServersJob(order, context, now)
    case "send":
      return new SendJob(order, context, now)
    case "receive":
      return new ReceiveJob(order, context, now)
    case "import":
      return new ImportJob(order, context, now)
    case "merge":
      return new MergeJob(order, context, now)
    case "discard":
      return new DiscardJob(order, context, now)
    case "install":
      return new InstallJob(order, context, now)
  }
}

/** The job for `watch` and `hold` orders, which take effect through the host's `retain` command. */
class WatchJob extends Job<OrderOf<"watch" | "hold">> {
  run(): void {}

  handle(_now: Instant, event: VolumeEvent): void {
    if (event.type === "removed" && this.order.type === "watch")
      this.result ??= { state: "removed", ...((this.order.isUnused || event.isWished) && { wasUnused: true }) }
  }
}

class LookJob extends Job<OrderOf<"look">> {
  run(): void {
    this.context.command({ op: "inspect", ...this.key })
  }

  handle(now: Instant, event: VolumeEvent): void {
    if (event.type === "failed") this.dueAt = now + seconds(1)
    if (event.type !== "inspected") return
    this.setResult(inspectionResult(event))
    if (this.order.repeats) this.dueAt = now + retry_ms
  }
}

/**
 * Inspects a host folder. A new database writes its first files within moments, so the first inspections follow each
 * other quickly.
 */
class FolderLookJob extends Job<OrderOf<"look">> {
  #pause_ms = 250
  /** The folder's listing at the last inspection, or "none" if it had no files. */
  #listing: string | undefined = "none"

  run(): void {
    const { path, awaitsRest } = this.order
    this.context.command({ op: "inspect", ...this.key, ...(path && { path }), ...(awaitsRest && { wants: "listing" }) })
  }

  handle(now: Instant, event: VolumeEvent): void {
    if (event.type === "failed") this.dueAt = now + seconds(1)
    if (event.type !== "inspected") return
    const { repeats, awaitsRest } = this.order
    const hasFiles = event.found === "plain" && !event.isEmpty
    if (!awaitsRest || !hasFiles || event.listing === this.#listing) this.setResult(inspectionResult(event))
    this.#listing = hasFiles ? event.listing : "none"

    // Each inspection starts a process, so an idle node does about one a second, however many folders it watches.
    const longest_ms = Math.max(retry_ms, seconds(this.context.folderCount()))
    this.#pause_ms = awaitsRest ? retry_ms : Math.min(2 * this.#pause_ms, longest_ms)
    if (repeats) this.dueAt = now + this.#pause_ms
  }
}

/** The destination's part of a move: pulls the images of the volume's services, then accepts passes. */
class ReceiveJob extends Job<OrderOf<"receive">> {
  /** A failed pull matters only if the engine does not have the image already. */
  #pullError: string | undefined

  run(): void {
    const { images, from, reuse } = this.order
    let left = images.length + 1
    const pulled = (error?: string): void => {
      this.#pullError ??= error
      if (--left > 0) return
      this.context.command({ op: "receive", ...this.key, from, reuse, images: images.map(({ image }) => image) })
    }
    for (const image of images) this.context.engine({ op: "pull", ...image }, pulled)
    pulled()
  }

  handle(_now: Instant, event: VolumeEvent): void {
    if (event.type === "receiving") this.result ??= { state: "receiving" }
    else if (event.type === "sealed") this.result = { state: "finished", digest: event.digest }
    else if (event.type === "failed") {
      const isOfImage = this.#pullError !== undefined && isNoSuchImage(event.error)
      this.result = failureResult(isOfImage ? `${event.error}: ${this.#pullError}` : event.error, event.isPermanent)
    }
  }
}

/** Installs a received copy. Retries until it succeeds, or the leader makes the source the home again. */
class InstallJob extends Job<OrderOf<"install">> {
  run(): void {
    const { name, id, mark, aside = asideName(name, id) } = this.order
    this.context.command({ op: "install", name, id, aside, mark })
  }

  handle(now: Instant, event: VolumeEvent): void {
    if (event.type === "installed") this.result = { state: "installed", isSetAside: event.isSetAside }
    if (event.type !== "failed") return
    this.setResult(failureResult(event.error, event.isPermanent))
    this.dueAt = now + retry_ms
  }
}

/** Deletes a copy of a volume. That fails for as long as any container uses the volume. */
class DiscardJob extends Job<OrderOf<"discard">> {
  run(): void {
    this.context.command({ op: "discard", ...this.key })
  }

  handle(now: Instant, event: VolumeEvent): void {
    if (event.type === "removed") this.result ??= { state: "removed", wasUnused: true }
    else if (event.type === "failed") this.dueAt = now + minutes(1)
  }
}

class MergeJob extends Job<OrderOf<"merge">> {
  run(): void {
    this.context.command({ op: "merge", ...this.key, into: this.order.into })
  }

  handle(now: Instant, event: VolumeEvent): void {
    if (event.type === "merged") this.result = { state: "installed", ...(event.note && { error: event.note }) }
    if (event.type !== "failed") return
    this.setResult(failureResult(event.error))
    this.dueAt = now + retry_ms
  }
}
