import type { ContainerAttachment, Network } from "../../core/model/network.ts"
import type { Node } from "../../core/model/node.ts"
import type { Task } from "../../core/model/task.ts"
import type { Applied } from "../../core/store/change.ts"
import type { Transaction } from "../../core/store/transaction.ts"
import { each, scan, type Work } from "../../core/work.ts"
import type { ControlLoop, CycleInput } from "../loop.ts"
import { isEqualSpec } from "../spec-equality.ts"
import { mayBeAlive } from "../tasks.ts"
import { type Allocation, ingressNetwork } from "./allocation.ts"
import { isOverlay } from "./networks.ts"

/**
 * Gives each node an address in every overlay network of its tasks, and in the ingress network, which it needs for
 * published ports even without tasks. Source: swarmkit manager/allocator/network.go, allocateNodes.
 */
export class NodeAllocator implements ControlLoop {
  readonly name = "allocate nodes"
  readonly #allocation: Allocation
  /** How many tasks each node has on each network. */
  readonly #uses = new Map<string, Map<string, number>>()

  constructor(allocation: Allocation) {
    this.#allocation = allocation
  }

  *turn({ tx, first, changes }: CycleInput): Work<void> {
    const changed = new Set<string>()
    /** The IDs of the tasks that were just placed, by node. */
    const placed = new Map<string, Array<string>>()
    if (first) {
      yield* scan(tx.all("tasks"), (task) => this.#count(task, 1, changed))
      yield* each(tx.all("attachments"), (attachment) => this.#count(attachment, 1, changed))
      for (const { ID } of tx.all("nodes")) changed.add(ID)
    }
    yield* scan(changes, (change) => this.#note(tx, change, changed, placed))
    yield* each(changed, (id) => this.#allocate(tx, id, placed.get(id) ?? []))
  }

  nextWake(): undefined {
    return undefined
  }

  #note(tx: Transaction, change: Applied, changed: Set<string>, placed: Map<string, Array<string>>): void {
    if (change.table === "networks" && (change.after ?? change.before)?.Spec.Ingress)
      for (const { ID } of tx.all("nodes")) changed.add(ID)
    if (change.table === "nodes" && !change.before) changed.add(change.id)
    if (change.table === "nodes" && !change.after) {
      this.#allocation.releaseAttachments(change.id)
      this.#uses.delete(change.id)
    }
    if (change.table === "attachments") {
      this.#count(change.before, -1, changed)
      this.#count(change.after, 1, changed)
    }
    if (change.table !== "tasks") return
    const { before, after } = change
    this.#count(before, -1, changed)
    this.#count(after, 1, changed)
    if (after?.NodeID !== undefined && mayBeAlive(after) && !(before && mayBeAlive(before)))
      placed.set(after.NodeID, [...(placed.get(after.NodeID) ?? []), after.ID])
  }

  #count(container: Task | ContainerAttachment | undefined, change: 1 | -1, changed: Set<string>): void {
    if (container?.NodeID === undefined || !container.NetworksAttachments) return
    if ("Status" in container && !mayBeAlive(container)) return
    const { NodeID, NetworksAttachments } = container
    const uses = this.#uses.get(NodeID) ?? new Map<string, number>()
    this.#uses.set(NodeID, uses)
    for (const { NetworkID, Addresses } of NetworksAttachments) {
      // A container that waits for its address is not on the network yet.
      if (Addresses.length === 0 && !("Status" in container)) continue
      const count = (uses.get(NetworkID) ?? 0) + change
      if (count === 0) uses.delete(NetworkID)
      else uses.set(NetworkID, count)
      // Only a network's first and last container on a node change which addresses the node needs.
      if (count === 0 || (change === 1 && count === 1)) changed.add(NodeID)
    }
    if (uses.size === 0) this.#uses.delete(NodeID)
  }

  #allocate(tx: Transaction, id: string, placed: Array<string>): void {
    const node = tx.get("nodes", id)
    if (!node) return
    for (;;) {
      const networks = [...(this.#uses.get(id)?.keys() ?? [])].flatMap((network) => tx.get("networks", network) ?? [])
      const used = networks.filter(isOverlay)
      const ingress = this.#ingress(tx, node)
      const needed = ingress && !used.some(({ ID }) => ID === ingress.ID) ? [ingress, ...used] : used
      const given = this.#allocation.nodeAttachments(id, needed)
      const missing = used.find(({ ID }) => !given.some(({ NetworkID }) => NetworkID === ID))
      if (missing && this.#reject(tx, missing, placed)) continue
      if (isEqualSpec(given, node.Attachments ?? [])) return
      const { Attachments: _, ...rest } = node
      tx.update("nodes", given.length > 0 ? { ...rest, Attachments: given } : rest)
      return
    }
  }

  /**
   * The ingress network, if this node is to have an address in it. A node works without such an address, but a task
   * does not, so nodes get no new one once half of the addresses are used.
   */
  #ingress(tx: Transaction, { Attachments = [] }: Node): Network | undefined {
    const network = ingressNetwork(tx)
    const isOn = Attachments.some(({ NetworkID }) => NetworkID === network?.ID)
    return network && (isOn || !this.#allocation.networks.space(network.ID)?.isHalfUsed) ? network : undefined
  }

  /**
   * Rejects the task on this network that was placed last, to free an address for the node, without which none of its
   * tasks can use the network. Returns false if no such task was just placed.
   */
  #reject(tx: Transaction, network: Network, placed: Array<string>): boolean {
    const isOn = (id: string): boolean =>
      tx.get("tasks", id)?.NetworksAttachments?.some(({ NetworkID }) => NetworkID === network.ID) ?? false
    const last = placed.findLastIndex(isOn)
    const task = tx.get("tasks", placed.splice(last, last < 0 ? 0 : 1)[0] ?? "")
    if (!task) return false
    this.#count(task, -1, new Set())
    this.#allocation.releaseRejected(task, network.ID)
    const Err = "node is missing network attachments, ip addresses may be exhausted"
    tx.update("tasks", { ...task, Status: { ...task.Status, Timestamp: tx.timestamp, State: "rejected", Err } })
    return true
  }
}
