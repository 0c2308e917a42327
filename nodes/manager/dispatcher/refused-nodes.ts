import { isTooOld, releaseOf } from "../../../core/model/features.ts"
import type { Node } from "../../../core/model/node.ts"
import type { Reader } from "../../../core/store/reader.ts"
import type { Transaction } from "../../../core/store/transaction.ts"
import { setRefused, setSilent } from "./node-records.ts"

/**
 * The nodes whose release is too old for a link. Their silence is no failure: their containers still run, so a
 * replacement would be a second database. They are not marked down until they are drained.
 */
export class RefusedNodes {
  readonly #store: Reader
  /** By node ID: the release with which a node has asked for a link since it last registered. */
  readonly #asked = new Map<string, string>()
  /** The nodes that keep their tasks although they are silent. */
  readonly #kept = new Set<string>()

  constructor(store: Reader) {
    this.#store = store
  }

  refused(nodeId: string, release: string): void {
    if (this.#store.get("nodes", nodeId)) this.#asked.set(nodeId, release)
  }

  /** Forgets a node that has registered or was removed. */
  forget(nodeId: string): void {
    this.#asked.delete(nodeId)
    this.#kept.delete(nodeId)
  }

  /** Records that a silent node keeps its tasks, if its release explains the silence. Returns whether it does. */
  keep(tx: Transaction, nodeId: string): boolean {
    const node = tx.get("nodes", nodeId)
    const release = node && (this.#asked.get(nodeId) ?? storedRefusal(node))
    if (!release || !mayKeepTasks(node)) return false
    setRefused(tx, node, release)
    this.#kept.add(nodeId)
    return true
  }

  get needsCycle(): boolean {
    // Every step of a leader asks this.
    if (this.#asked.size + this.#kept.size === 0) return false
    return this.#givenUp(this.#store).length > 0 || this.#unexplained(this.#store).length > 0
  }

  /** Marks the nodes down that were drained, and returns their IDs. Notes the release of those that are down anyway. */
  write(tx: Transaction): ReadonlyArray<string> {
    const down = this.#givenUp(tx).filter((nodeId) => {
      this.#kept.delete(nodeId)
      return setSilent(tx, nodeId, "heartbeat failure", "was drained while its release was too old")
    })
    for (const [node, release] of this.#unexplained(tx)) setRefused(tx, node, release)
    return down
  }

  #givenUp(reader: Reader): ReadonlyArray<string> {
    return [...this.#kept].filter((nodeId) => !mayKeepTasks(reader.get("nodes", nodeId)))
  }

  /** The nodes that are down and ask for links, and whose status does not say so yet. */
  #unexplained(reader: Reader): ReadonlyArray<readonly [Node, release: string]> {
    return [...this.#asked].flatMap(([nodeId, release]) => {
      const node = reader.get("nodes", nodeId)
      return node?.Status.State === "down" && node.Status.RefusedRelease !== release ? [[node, release] as const] : []
    })
  }
}

/** Whether a node has registered, and has neither been drained nor lost its tasks already. */
const mayKeepTasks = (node: Node | undefined): boolean =>
  node !== undefined &&
  node.Description.Hostname !== "" &&
  node.Spec.Availability !== "drain" &&
  node.Status.State !== "down"

/**
 * A node's release according to the store, if that is too old. This covers a node whose daemon is stopped for its
 * upgrade. After a recovery it does not count, because the hosts of a backup may be long gone.
 */
function storedRefusal(node: Node): string | undefined {
  const { RefusedRelease, IsUnseen } = node.Status
  const release = RefusedRelease ?? (IsUnseen ? undefined : releaseOf(node))
  return release !== undefined && isTooOld(release) ? release : undefined
}
