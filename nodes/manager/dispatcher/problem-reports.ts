import { type Instant, minutes } from "../../../core/instant.ts"
import type { Node, NodeProblem } from "../../../core/model/node.ts"
import type { Transaction } from "../../../core/store/transaction.ts"
import { isEqualSpec } from "../../../scheduler/spec-equality.ts"
import type { RefusedClone } from "../../protocol/dispatcher.ts"

/** A refused clone soon stops trying, so nothing says when it is gone. */
const cloneReport_ms = minutes(10)

/** Every heartbeat lists all that its node knows to be broken. This writes the lists that differ from the store's. */
export class ProblemReports {
  readonly #news = new Map<string, ReadonlyArray<NodeProblem>>()
  readonly #clones = new Map<string, { readonly address: string; readonly until: Instant }>()

  /** `refused` counts only from a manager, and is written with the next heartbeat of the cloned node. */
  heard(now: Instant, node: Node | undefined, reported: ReadonlyArray<NodeProblem> = [], refused?: RefusedClone): void {
    if (node === undefined) return
    if (refused && node.ManagerStatus)
      this.#clones.set(refused.nodeId, { address: refused.address, until: now + cloneReport_ms })
    for (const [nodeId, { until }] of this.#clones) if (until <= now) this.#clones.delete(nodeId)
    const clone = this.#clones.get(node.ID)
    const problems = clone ? [{ Type: "cloned", Subject: clone.address } as const, ...reported] : reported

    if (isEqualSpec(node.Status.Problems ?? [], problems)) this.#news.delete(node.ID)
    else this.#news.set(node.ID, problems)
  }

  get needsCycle(): boolean {
    return this.#news.size > 0
  }

  write(tx: Transaction): void {
    for (const [id, Problems] of this.#news) {
      const node = tx.get("nodes", id)
      if (node === undefined) continue
      const { Problems: _, ...Status } = node.Status
      tx.update("nodes", { ...node, Status: Problems.length > 0 ? { ...Status, Problems } : Status })
    }
    this.#news.clear()
  }
}
