import type { Millis } from "../../../core/instant.ts"
import type { Applied } from "../../../core/store/change.ts"
import type { Reader } from "../../../core/store/reader.ts"
import { complete, each, scan, type Work } from "../../../core/work.ts"
import { ingressNetwork } from "../../../scheduler/allocator/allocation.ts"
import { computeDigest } from "../../network/digest.ts"
import type { NetworkRecord, RecordChanges } from "../../network/record.ts"
import { divide } from "../../protocol/shared-records.ts"
import { changedRecords, collectRecords, isIdleIngress, networksOf, ownRecords } from "./network-records.ts"
import { pauseFor } from "./news-pace.ts"
import type { Session } from "./session.ts"

/** The network records for a node's new session. */
export interface InitialRecords {
  /** All records, by network ID. */
  readonly networks: ReadonlyMap<string, RecordChanges>
  /** The networks whose records the node already has. */
  readonly unchanged: ReadonlyArray<string>
}

/** Passes on a change of a network to a node. With a `pause`, the change may wait that long for further ones. */
type Notify = (nodeId: string, networkId: string, changes: RecordChanges, pause?: Millis) => void

const putting = (put: ReadonlyArray<NetworkRecord>): RecordChanges => ({ leave: [], drop: [], put })

/**
 * Computes the network records to send to each node. They are cached per network, because all nodes register at once
 * after an election. Every node is on the ingress network, but learns of its peers there only while a service publishes
 * a port. The store must not change while one of the generators is running.
 */
export class NetworkUpdates {
  readonly #records = new Map<string, RecordChanges>()
  readonly #digests = new Map<string, string>()
  readonly #idle = new Map<string, boolean>()

  readonly #encodeAhead: (records: ReadonlyArray<NetworkRecord>) => void

  /** `encodeAhead` gets the parts of a long list of records, one by one, before the list is sent to any node. */
  constructor(encodeAhead: (records: ReadonlyArray<NetworkRecord>) => void = () => {}) {
    this.#encodeAhead = encodeAhead
  }

  /** All records that a node should have. */
  all(store: Reader, nodeId: string): ReadonlyArray<NetworkRecord> {
    const { networks } = complete(this.initial(store, nodeId, {}))
    return [...networks.values()].flatMap(({ put }) => put)
  }

  /** The records for a node that connects. `known` has digests of what it knows already, by network ID. */
  *initial(store: Reader, nodeId: string, known: Readonly<Record<string, string>>): Work<InitialRecords> {
    const networks = new Map<string, RecordChanges>()
    const unchanged: Array<string> = []
    for (const id of networksOf(store, store.get("nodes", nodeId))) {
      const records = yield* this.#recordsFor(store, id, nodeId)
      if (known[id] !== undefined && known[id] === (yield* this.#digest(store, id, records))) unchanged.push(id)
      else networks.set(id, yield* this.#encoded(records))
    }
    return { networks, unchanged }
  }

  /** Notifies each node of the changes to its networks. `sessions`: by node ID. */
  *changes(
    store: Reader,
    changes: ReadonlyArray<Applied>,
    sessions: ReadonlyMap<string, Session>,
    notify: Notify,
  ): Work<void> {
    const changed = yield* changedRecords(store, changes)
    if (changed.size === 0 && !changes.some(({ table }) => table === "nodes")) return
    const ofEverybody = new Set([ingressNetwork(store)?.ID, ...changes.flatMap(changedIngress)])
    const moves = yield* movesIn(store, changes)
    for (const [id, news] of changed) {
      const wasIdle = this.#idle.get(id)
      for (const known of [this.#records, this.#digests, this.#idle]) known.delete(id)
      yield* this.#encoded(news)
      if (ofEverybody.has(id)) {
        yield* this.#ingressChanged(store, { id, news, wasIdle, changes }, [...sessions.keys()], notify)
        continue
      }
      const members = store.find("nodes", "network", id)
      yield* scan(members, ({ ID }) => {
        // A node that has just joined the network gets all its records below, and they include this change.
        if (!moves.get(ID)?.joined.includes(id)) notify(ID, id, news, pauseFor(members.length))
      })
      yield
    }
    for (const [nodeId, { joined, left }] of moves) {
      for (const id of left) notify(nodeId, id, { leave: [id], drop: [], put: [] })
      for (const id of joined) notify(nodeId, id, yield* this.#encoded(yield* this.#recordsOf(store, id)))
      yield
    }
  }

  *#ingressChanged(
    store: Reader,
    { id, news, wasIdle, changes }: IngressChange,
    everybody: ReadonlyArray<string>,
    notify: Notify,
  ): Work<void> {
    const isIdle = this.#isIdle(store, id)
    if (wasIdle !== undefined && wasIdle !== isIdle) {
      const leave: RecordChanges = { leave: [id], drop: [], put: [] }
      for (const nodeId of everybody) {
        notify(nodeId, id, leave)
        notify(nodeId, id, yield* this.#encoded(yield* this.#recordsFor(store, id, nodeId)))
        yield
      }
    } else if (!isIdle) {
      for (const nodeId of everybody) notify(nodeId, id, news, pauseFor(everybody.length))
    } else {
      // On an idle ingress network, a node gets only the network's record and its own attachment.
      for (const change of changes) {
        const receivers = change.table === "networks" ? everybody : change.table === "nodes" ? [change.id] : []
        const own = receivers.length > 0 ? (yield* changedRecords(store, [change])).get(id) : undefined
        if (own) for (const nodeId of receivers) notify(nodeId, id, own)
      }
    }
  }

  #isIdle(store: Reader, networkId: string): boolean {
    const isIdle = this.#idle.get(networkId) ?? isIdleIngress(store, networkId)
    this.#idle.set(networkId, isIdle)
    return isIdle
  }

  *#recordsFor(store: Reader, networkId: string, nodeId: string): Work<RecordChanges> {
    if (this.#isIdle(store, networkId)) return putting(ownRecords(store, networkId, nodeId))
    return yield* this.#recordsOf(store, networkId)
  }

  *#encoded(changes: RecordChanges): Work<RecordChanges> {
    yield* each(divide(changes.put), this.#encodeAhead)
    return changes
  }

  *#digest(store: Reader, networkId: string, { put }: RecordChanges): Work<string> {
    if (this.#isIdle(store, networkId)) return yield* computeDigest(put)
    const digest = this.#digests.get(networkId) ?? (yield* computeDigest(put))
    this.#digests.set(networkId, digest)
    return digest
  }

  *#recordsOf(store: Reader, networkId: string): Work<RecordChanges> {
    const records = this.#records.get(networkId) ?? putting(yield* collectRecords(store, networkId))
    this.#records.set(networkId, records)
    return records
  }
}

interface IngressChange {
  readonly id: string
  readonly news: RecordChanges
  readonly wasIdle: boolean | undefined
  readonly changes: ReadonlyArray<Applied>
}

/** The IDs of the networks that a node has joined and left. */
interface Move {
  readonly joined: ReadonlyArray<string>
  readonly left: ReadonlyArray<string>
}

/** The networks that nodes have joined and left, by node ID. A cycle changes each node at most once. */
function* movesIn(store: Reader, changes: ReadonlyArray<Applied>): Work<ReadonlyMap<string, Move>> {
  const moves = new Map<string, Move>()
  for (const change of changes) {
    if (change.table !== "nodes" || change.after === undefined) continue
    const before = networksOf(store, change.before)
    const after = networksOf(store, change.after)
    const joined = after.filter((id) => !before.includes(id))
    const left = before.filter((id) => !after.includes(id))
    if (joined.length + left.length > 0) moves.set(change.id, { joined, left })
    yield
  }
  return moves
}

const changedIngress = (change: Applied): ReadonlyArray<string> =>
  change.table === "networks" && (change.after ?? change.before)?.Spec.Ingress ? [change.id] : []
