import * as Result from "effect/Result"
import { type ApiError, deadlineExceeded, noLeader } from "../../core/errors.ts"
import type { Instant, Millis } from "../../core/instant.ts"
import { type DiskReport, describeDisk, nodeName } from "../../core/model/node.ts"
import type { ManagerOutput } from "./io.ts"
import type { ManagerState } from "./manager-state.ts"
import { diskRefuses } from "./request-deadlines.ts"
import { tooBusy } from "./requests.ts"

/** A manager repeats its report at this interval for as long as its disk has a problem. */
const repeat_ms = 2_000

/** A report that was not repeated for this long is forgotten. */
const valid_ms = 3 * repeat_ms

/**
 * The number of flushes that a request may wait for: two each for an election, for the cycle in flight and for its own
 * cycle.
 */
const request_flushes = 6

/**
 * The upper limit of `extra_ms`. A request must not be repeated after its record has expired: see
 * `limits.requestRecord_ms`.
 */
const extra_ms_max = 30_000

/** The errors that a disk may have caused. */
const explained: ReadonlySet<ApiError> = new Set([noLeader, deadlineExceeded, diskRefuses, tooBusy])

/**
 * The reports of managers whose disks have a problem. Managers tell each other directly, because such disks may keep
 * anything from being committed.
 */
export class DiskReports {
  readonly #state: ManagerState
  readonly #reports = new Map<string, { readonly disk: DiskReport; readonly until: Instant }>()
  #repeatAt: Instant | undefined

  constructor(state: ManagerState) {
    this.#state = state
  }

  /** The present reports, by node ID. */
  at(now: Instant): ReadonlyMap<string, DiskReport> {
    return new Map([...this.#reports].flatMap(([nodeId, { disk, until }]) => (now < until ? [[nodeId, disk]] : [])))
  }

  /** How much longer than usual requests wait, because disks are slow. */
  get extra_ms(): Millis {
    let flush_ms = 0
    for (const { disk, until } of this.#reports.values())
      if (this.#state.now < until) flush_ms = Math.max(flush_ms, disk.FlushMillis ?? 0)
    return Math.min(request_flushes * flush_ms, extra_ms_max)
  }

  /** Sets the report on this manager's own disk. Undefined means that it is healthy again. */
  setOwn(disk: DiskReport | undefined): void {
    this.#note(this.#state.options.nodeId, disk, Number.POSITIVE_INFINITY)
    this.#send(disk)
  }

  heard(nodeId: string, disk: DiskReport | undefined): void {
    this.#note(nodeId, disk, this.#state.now + valid_ms)
  }

  wake(): void {
    const { now, options } = this.#state
    if (this.#repeatAt !== undefined && now >= this.#repeatAt) this.#send(this.#reports.get(options.nodeId)?.disk)
  }

  nextWake(): Instant | undefined {
    return this.#repeatAt
  }

  /** Appends the reported disk problems to each of a step's error replies that a disk may have caused. */
  explain(outputs: ReadonlyArray<ManagerOutput>): ReadonlyArray<ManagerOutput> {
    if (this.#reports.size === 0) return outputs
    return outputs.map((output) => {
      if (output.type !== "reply" || Result.isSuccess(output.answer)) return output
      const error = output.answer.failure
      const causes = explained.has(error) ? this.#describe() : ""
      if (causes === "") return output
      return { ...output, answer: Result.fail({ ...error, message: `${error.message} (${causes})` }) }
    })
  }

  #describe(): string {
    const { now, store } = this.#state
    const sentences = Array.from(this.at(now), ([nodeId, disk]) => {
      const node = store.get("nodes", nodeId)
      return describeDisk(node ? nodeName(node) : nodeId, disk)
    })
    return sentences.sort().join("; ")
  }

  #note(nodeId: string, disk: DiskReport | undefined, until: Instant): void {
    if (disk) this.#reports.set(nodeId, { disk, until })
    else this.#reports.delete(nodeId)
  }

  #send(disk: DiskReport | undefined): void {
    const state = this.#state
    this.#repeatAt = disk && state.now + repeat_ms
    for (const { nodeId } of state.membership.managers(state.store)) {
      if (nodeId !== state.options.nodeId) state.output({ type: "send", to: nodeId, envelope: { kind: "disk", disk } })
    }
  }
}
