import { type Instant, type Millis, seconds } from "../../../core/instant.ts"
import { isBehind, leadsTo } from "../../../core/model/data/volume-mark.ts"
import type { VolumeOrder } from "../../../core/model/data/volume-orders.ts"
import type { MoveProgress } from "../../../core/model/volume.ts"
import type { Inspected, PassProgress, VolumeEvent } from "../../engine/volumes.ts"
import { failureResult, Job } from "./job.ts"

type SendOrder = Extract<VolumeOrder, { readonly type: "send" }>

/**
 * The most passes before the tasks are stopped. A volume that changes as fast as it is copied never converges by
 * itself.
 */
const passes_max = 5

/**
 * The interval of further passes while other volumes of the move are still being copied. They keep the last pass short.
 */
const refresh_ms = seconds(30)

/** How long the last pass waits for a container to exit, and how often it checks. */
const exit_ms = seconds(30)
const poll_ms = 200

/**
 * The source's part of a move: makes passes while the tasks run, until the passes stop getting shorter, and then the
 * last one.
 */
export class SendJob extends Job<SendOrder> {
  /** The command that the host has not answered. Each pass follows an `inspect`, which finds containers in the way. */
  #busy: "inspect" | "pass" | "last pass" | undefined
  #passes = 0
  #startedAt: Instant = 0
  #lastPass_ms: Millis | undefined
  #hasConverged = false
  /** Whether no container had the volume when the present pass began. */
  #isIdle = false
  #blockedSince: Instant | undefined

  override renew(order: SendOrder, now: Instant): void {
    if (order.last && !this.order.last && this.#busy === undefined && !this.#isOver) this.dueAt = now
    this.order = order
  }

  run(now: Instant): void {
    // The last pass waits for the tasks to end here. The managers may have given up on one that is still about to
    // start.
    if (this.order.last?.tasks.some((id) => this.context.isActive(id))) {
      this.dueAt = now + poll_ms
      return
    }
    this.#busy = "inspect"
    this.context.command({ op: "inspect", ...this.key })
  }

  handle(now: Instant, event: VolumeEvent): void {
    if (this.#isOver) return
    if (event.type === "failed") this.#fail(event.error, event.isPermanent)
    else if (event.type === "inspected" && this.#busy === "inspect") this.#inspected(now, event)
    else if (event.type === "progress") this.#report(event.progress)
    else if (event.type === "passed") this.#passed(now, event)
  }

  get #isOver(): boolean {
    return this.result?.state === "failed" || this.result?.state === "finished"
  }

  #inspected(now: Instant, { found, containers, mark: own }: Inspected): void {
    const { name, last, services, to, mark } = this.order
    this.#busy = undefined
    const blocking = containers.find(({ service = "" }) => last !== undefined || !services.includes(service))
    if (found !== "plain")
      this.#fail(`volume ${name} ${found === "absent" ? "does not exist" : "has a driver or options"}`)
    else if (mark && own && !leadsTo(own, mark)) this.#fail(`volume ${name} was replaced by another of that name`, true)
    else if (mark && isBehind(own, mark)) this.#fail(`volume ${name} was replaced by an older copy`, true)
    else if (blocking !== undefined) {
      // The move waits a while for the container, which may be a task of a global service that the same drain stops.
      this.#blockedSince ??= now
      if (now - this.#blockedSince < exit_ms) this.dueAt = now + poll_ms
      else this.#fail(`volume ${name} is in use by the container ${blocking.name}`)
    } else if (last?.tasks.some((id) => this.context.isActive(id))) this.dueAt = now + poll_ms
    else {
      this.#blockedSince = undefined
      this.#busy = last ? "last pass" : "pass"
      this.#isIdle = containers.length === 0
      this.#startedAt = now
      this.#passes++
      const verify = last?.verify ?? false
      this.context.command({ op: "pass", ...this.key, to, isLast: last !== undefined, verify, mark })
    }
  }

  #passed(now: Instant, { progress, digest = "" }: Extract<VolumeEvent, { readonly type: "passed" }>): void {
    const wasLast = this.#busy === "last pass"
    this.#busy = undefined
    if (wasLast) {
      this.result = { state: "finished", digest }
      return
    }
    const took = now - this.#startedAt
    const isShorter = this.#lastPass_ms === undefined || took < (this.#lastPass_ms * 2) / 3
    this.#lastPass_ms = took
    this.#hasConverged ||= this.#isIdle || !isShorter || this.#passes >= passes_max
    this.#report(progress)
    this.dueAt = this.#hasConverged && !this.order.last ? now + refresh_ms : now
  }

  #report(pass: PassProgress): void {
    const LastPass_ms = this.#lastPass_ms
    const progress: MoveProgress = { Pass: this.#passes, ...pass, ...(LastPass_ms !== undefined && { LastPass_ms }) }
    this.result = { state: this.#hasConverged ? "converged" : "copying", progress }
  }

  #fail(error: string, isPermanent?: boolean): void {
    this.result = failureResult(error, isPermanent)
    this.dueAt = undefined
  }
}
