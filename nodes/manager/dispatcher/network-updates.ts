import type { Applied } from "../../../core/store/change.ts"
import type { Reader } from "../../../core/store/reader.ts"
import { ingressNetwork } from "../../../scheduler/allocator/allocation.ts"
import { digestOf } from "../../network/digest.ts"
import type { NetworkRecord, RecordChanges } from "../../network/record.ts"
import { changedRecords, isIdleIngress, networkRecords, networksOf, ownRecords } from "./network-records.ts"
import type { Session } from "./session.ts"

/**
 * What nodes are told of the networks that they are on. The records of a network are made once for all its nodes: after a change of leader they all
 * ask at the same time. Every node is on the ingress network, but hears of the others there only while a service publishes a port.
 */
export class NetworkUpdates {
  readonly #records = new Map<string, ReadonlyArray<NetworkRecord>>()
  readonly #digests = new Map<string, string>()
  readonly #idle = new Map<string, boolean>()

  /** Everything, for a node that connects. `known`: digests of what it knows already, by network ID. */
  all(
    store: Reader,
    nodeId: string,
    known: Readonly<Record<string, string>>,
  ): { readonly put: ReadonlyArray<NetworkRecord>; readonly unchanged: ReadonlyArray<string> } {
    const ids = networksOf(store, store.get("nodes", nodeId))
    const unchanged = ids.filter((id) => known[id] !== undefined && known[id] === this.#digestFor(store, id, nodeId))
    const put = ids.filter((id) => !unchanged.includes(id)).flatMap((id) => this.#recordsFor(store, id, nodeId))
    return { put, unchanged }
  }

  /** The record changes for each node. `sessions`: those of the connected nodes, by node ID. */
  changes(
    store: Reader,
    changes: ReadonlyArray<Applied>,
    sessions: ReadonlyMap<string, Session>,
  ): ReadonlyArray<readonly [nodeId: string, RecordChanges]> {
    const changed = changedRecords(store, changes)
    const ofEverybody = new Set([ingressNetwork(store)?.ID, ...changes.flatMap(changedIngress)])
    const toMembers = [...changed].flatMap(([id, news]): ReadonlyArray<readonly [string, RecordChanges]> => {
      const wasIdle = this.#idle.get(id)
      for (const known of [this.#records, this.#digests, this.#idle]) known.delete(id)
      if (!ofEverybody.has(id)) return store.find("nodes", "network", id).map(({ ID }) => [ID, news])
      const everybody = [...sessions.keys()]
      const isIdle = this.#isIdle(store, id)
      if (wasIdle !== undefined && wasIdle !== isIdle)
        return everybody.map((nodeId) => [nodeId, { leave: [id], drop: [], put: this.#recordsFor(store, id, nodeId) }])
      if (!isIdle) return everybody.map((nodeId) => [nodeId, news])
      // On an idle network, a node is told only of the network itself and of its own attachment.
      return changes.flatMap((change) => {
        const receivers = change.table === "networks" ? everybody : change.table === "nodes" ? [change.id] : []
        const own = receivers.length > 0 ? changedRecords(store, [change]).get(id) : undefined
        return own ? receivers.map((nodeId) => [nodeId, own] as const) : []
      })
    })
    const toMovedNodes = changes.flatMap((change) => {
      if (change.table !== "nodes" || change.after === undefined) return []
      const before = networksOf(store, change.before)
      const after = networksOf(store, change.after)
      const put = after.filter((id) => !before.includes(id)).flatMap((id) => this.#recordsOf(store, id))
      const leave = before.filter((id) => !after.includes(id))
      return put.length + leave.length > 0 ? [[change.id, { leave, drop: [], put }] as const] : []
    })
    return [...toMembers, ...toMovedNodes]
  }

  #isIdle(store: Reader, networkId: string): boolean {
    const isIdle = this.#idle.get(networkId) ?? isIdleIngress(store, networkId)
    this.#idle.set(networkId, isIdle)
    return isIdle
  }

  #recordsFor(store: Reader, networkId: string, nodeId: string): ReadonlyArray<NetworkRecord> {
    return this.#isIdle(store, networkId) ? ownRecords(store, networkId, nodeId) : this.#recordsOf(store, networkId)
  }

  #digestFor(store: Reader, networkId: string, nodeId: string): string {
    if (this.#isIdle(store, networkId)) return digestOf(ownRecords(store, networkId, nodeId))
    const digest = this.#digests.get(networkId) ?? digestOf(this.#recordsOf(store, networkId))
    this.#digests.set(networkId, digest)
    return digest
  }

  #recordsOf(store: Reader, networkId: string): ReadonlyArray<NetworkRecord> {
    const records = this.#records.get(networkId) ?? networkRecords(store, networkId)
    this.#records.set(networkId, records)
    return records
  }
}

const changedIngress = (change: Applied): ReadonlyArray<string> =>
  change.table === "networks" && (change.after ?? change.before)?.Spec.Ingress ? [change.id] : []
