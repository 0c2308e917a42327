import { NewerDataError } from "../../core/format.ts"
import type { NodeEvent } from "../../core/model/history.ts"
import { type Change, type ChangeSet, decodeChangeSet } from "../../core/store/change.ts"
import type { ClusterStore } from "../../core/store/store.ts"
import type { TableName } from "../../core/store/tables.ts"
import type { Entry } from "../../raft/index.ts"
import { type NamedChanges, named_max, summarizeChanges } from "./entry-summary.ts"

/** The largest entry that is decoded for a status. Decoding a larger one would stall the manager. */
const decodedBytes_max = 100_000

/**
 * The tables in order of importance. An entry is described by its first kind: the new service, not the tasks that
 * follow from it.
 */
const kinds: ReadonlyArray<TableName> = ["secrets", "configs", "networks", "services", "nodes", "tasks"]

/** Descriptions of an entry that changes none of the tables in `kinds`, also in order of importance. */
const otherTexts: ReadonlyArray<readonly [TableName, EntryTexts]> = [
  ["releases", { text: "release", summary: "update a stack's release history" }],
  ["volumes", { text: "volume", summary: "record the state of a volume" }],
  ["images", { text: "images", summary: "update the list of shipped images" }],
  ["attachments", { text: "address", summary: "update a container's network address" }],
  ["clusters", { text: "swarm", summary: "update the swarm's settings" }],
]

function describeOthers(changes: ChangeSet): EntryTexts {
  const found = otherTexts.find(([name]) => changes.some(({ table }) => table === name))
  return found?.[1] ?? { text: "history", summary: "update the history of changes and requests" }
}

function describe(change: Change, nodeEvents: ReadonlyArray<NodeEvent>, store: ClusterStore): string {
  const noun = change.table.slice(0, -1)
  if (change.op === "delete") return `${noun} removed`
  if (change.table === "nodes") {
    const name = change.object.Description.Hostname || "new node"
    const event = nodeEvents.find(({ NodeID }) => NodeID === change.object.ID)
    return event ? `${name} ${event.Action}` : name
  }
  if (change.table === "tasks") {
    const { ServiceID, Slot, Status } = change.object
    const service = store.get("services", ServiceID)?.Spec.Name.replace(/^[^_]*_/, "") ?? noun
    return `${service}${Slot ? `.${Slot}` : ""} ${Status.State}`
  }
  return "Spec" in change.object && "Name" in change.object.Spec ? `${noun} ${change.object.Spec.Name}` : noun
}

/**
 * Decodes an entry, or returns undefined if it is too new. A follower's log can have entries of a later release's
 * leader before it applies them.
 */
function changesIn(data: Uint8Array): ChangeSet | undefined {
  try {
    return decodeChangeSet(data)
  } catch (error) {
    if (error instanceof NewerDataError) return undefined
    throw error
  }
}

interface Digest extends NamedChanges {
  /** The texts for an entry in which no change is named. */
  readonly fallback: EntryTexts
}

function nodeEventsIn(changes: ChangeSet, named: ReadonlyArray<Change>): ReadonlyArray<NodeEvent> {
  const ids = named.map((change) => (change.op === "delete" ? change.id : change.object.ID))
  return changes.flatMap((change) => {
    const event = change.op === "put" && change.table === "history" ? change.object.Event : undefined
    return event?.Kind === "node" && ids.includes(event.NodeID) ? [event] : []
  })
}

/**
 * The digests of entries, cached so that each entry is decoded only once. The finished texts are not cached: they take
 * names from the store, so a status would depend on when somebody first asked, and a replay would differ from its
 * recording.
 */
const digests = new WeakMap<Uint8Array, Digest>()

function digestOf(data: Uint8Array): Digest | undefined {
  const known = digests.get(data)
  if (known) return known
  const changes = changesIn(data)
  if (changes === undefined) return undefined
  const ordered = kinds.flatMap((one) => changes.filter(({ table }) => table === one))
  const named = ordered.slice(0, named_max)
  const digest = {
    named,
    count: ordered.length,
    nodeEvents: nodeEventsIn(changes, named),
    fallback: describeOthers(changes),
  }
  digests.set(data, digest)
  return digest
}

/** The two descriptions of an entry in a status. */
export interface EntryTexts {
  /** A word or two: "network left", "vote.1 running", "tasks". */
  readonly text: string
  readonly summary: string
}

export function describeEntry({ kind, data }: Entry, store: ClusterStore): EntryTexts {
  if (kind === "configuration") return { text: "members", summary: "change the set of managers" }
  if (data.length === 0) return { text: "new term", summary: "a new leader starts its term" }
  if (data.length > decodedBytes_max) return { text: "many changes", summary: "change many objects at once" }
  const digest = digestOf(data)
  if (digest === undefined) return { text: "newer release", summary: "written by a newer release" }
  const [first, second] = digest.named
  if (first === undefined) return digest.fallback
  const text = first.table === second?.table ? first.table : describe(first, digest.nodeEvents, store)
  return { text, summary: summarizeChanges(digest, store) }
}
