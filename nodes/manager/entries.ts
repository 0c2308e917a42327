import { limits } from "../../core/limits.ts"
import type { Service } from "../../core/model/service.ts"
import { isOnNode, isToRun, stateRank, type Task } from "../../core/model/task.ts"
import { chargeFor } from "../../core/portion.ts"
import type { Applied, Change, ChangeSet } from "../../core/store/change.ts"
import type { Reader } from "../../core/store/reader.ts"
import { sizeOf } from "../../core/store/size.ts"
import { slotKey } from "../../core/store/tables.ts"
import type { Work } from "../../core/work.ts"

/** How large entries may get. */
export interface EntryLimits {
  readonly changes_max: number
  /** The most bytes, as counted by sizeOf(). */
  readonly bytes_max: number
}

/**
 * Splits the changes of a control cycle into entries within the limits; nearly always that is one. Otherwise the first
 * entry has all effects and answers of requests, then come other objects, then the tasks, slot by slot, and last the
 * history and the deletion of unused specs. If the leader is lost in between, every request is executed whole or not at
 * all, and the next leader's control loops can continue. Changes that depend on each other share an entry, even if it
 * gets larger. `requested` is what the requests wrote.
 */
export function* entriesOf(
  store: Reader,
  changes: ChangeSet,
  requested: ReadonlyArray<Applied> = [],
  { changes_max, bytes_max }: EntryLimits = { changes_max: limits.changesPerEntry, bytes_max: limits.entryBytes },
): Work<ReadonlyArray<ChangeSet>> {
  if (changes.length === 0) return []
  if (changes.length <= changes_max) {
    const bytes = sizeOf(changes)
    // The work is charged now, because the entry is encoded next, in one step.
    yield* chargeFor(bytes)
    if (bytes <= bytes_max) return [changes]
  }
  const last = changes.filter(comesLast).map((change) => [change])
  const rest: Array<Change> = []
  const expected: Array<ChangeSet> = []
  for (const change of changes) {
    if (change.table === "tasks" || comesLast(change)) continue
    if (onlyExpectsNode(store, change)) expected.push([change])
    else rest.push(change)
    yield
  }
  const slots = yield* slotsIn(store, changes)
  // A new leader does not recheck constraints, so rejected tasks must be committed together with their node's change.
  const rejected = slots.filter(isOnlyRejected).flatMap((slot) => slot.changes)
  const first = restInOrder(rest, requested, bytes_max)
  if (rejected.length > 0) first.push(rejected)
  const others = orderSlots(slots.filter((slot) => !isOnlyRejected(slot)))
  return [
    ...(yield* packed(first, { changes_max: Number.POSITIVE_INFINITY, bytes_max })),
    ...(yield* packed([...expected, ...others], { changes_max, bytes_max })),
    ...(yield* packed(last, { changes_max, bytes_max })),
  ]
}

/**
 * Whether the change only sets a node's state to "unknown", as a new leader does with all nodes. Nothing depends on
 * such a change, and the next leader would repeat it.
 */
function onlyExpectsNode(store: Reader, change: Change): boolean {
  if (change.op !== "put" || change.table !== "nodes" || change.object.Status.State !== "unknown") return false
  const before = store.get("nodes", change.object.ID)
  const { Status, Version, UpdatedAt } = change.object
  return before !== undefined && hasSameFields({ ...before, Status, Version, UpdatedAt }, change.object)
}

const hasSameFields = (a: object, b: object): boolean =>
  Object.keys({ ...a, ...b }).every((name) => Reflect.get(a, name) === Reflect.get(b, name))

/** Puts groups of changes into as few entries as their order and the limits allow. */
function* packed(groups: ReadonlyArray<ChangeSet>, { changes_max, bytes_max }: EntryLimits): Work<Array<ChangeSet>> {
  const entries: Array<ChangeSet> = []
  let part: Array<Change> = []
  let bytes = 0
  for (const group of groups) {
    const size = sizeOf(group)
    if (part.length > 0 && (part.length + group.length > changes_max || bytes + size > bytes_max)) {
      entries.push(part)
      part = []
      bytes = 0
    }
    for (const change of group) part.push(change)
    bytes += size
    yield
  }
  if (part.length > 0) entries.push(part)
  return entries
}

/**
 * Groups the changes of objects such as services and nodes. They form one group if they fit into an entry. Otherwise
 * the requests' writes form the first group, and each other change its own, deletions first.
 */
function restInOrder(
  rest: ReadonlyArray<Change>,
  requested: ReadonlyArray<Applied>,
  bytes_max: number,
): Array<ChangeSet> {
  if (rest.length === 0) return []
  if (sizeOf(rest) <= bytes_max) return [rest]
  const written = new Set(requested.map(({ table, id }) => `${table} ${id}`))
  const isRequested = (change: Change) => written.has(`${change.table} ${idOf(change)}`)
  const others = rest.filter((change) => !isRequested(change))
  const first = rest.filter(isRequested)
  const alone = [...others.filter(({ op }) => op === "delete"), ...others.filter(({ op }) => op === "put")]
  return [...(first.length > 0 ? [first] : []), ...alone.map((change) => [change])]
}

const idOf = (change: Change): string => (change.op === "put" ? change.object.ID : change.id)

/** The changes of one slot: a removed task and its replacement belong in one entry. */
interface SlotChanges {
  readonly changes: Array<Change>
  /** Nodes where a task of the slot may have released resources. */
  readonly releases: Set<string>
  /** Nodes where the slot has a new task. */
  readonly reserves: Set<string>
}

/**
 * Whether a slot has a rejected task and no new one. Such a slot depends on no other, because it takes no resources.
 */
const isOnlyRejected = ({ changes, reserves }: SlotChanges): boolean =>
  reserves.size === 0 &&
  changes.some((change) => change.op === "put" && change.table === "tasks" && change.object.Status.State === "rejected")

function* slotsIn(store: Reader, changes: ChangeSet): Work<ReadonlyArray<SlotChanges>> {
  const slots = new Map<string, SlotChanges>()
  const written = new Map<string, Service>()
  for (const change of changes)
    if (change.op === "put" && change.table === "services") written.set(change.object.ID, change.object)
  const limitsReplicas = (id: string): boolean =>
    [written.get(id), store.get("services", id)].some((service) => service?.Spec.TaskTemplate.Placement?.MaxReplicas)
  for (const change of changes) {
    if (change.table !== "tasks") continue
    const before = store.get("tasks", idOf(change))
    const after = change.op === "put" ? change.object : undefined
    const slot = slotOf(slots, after ?? before)
    slot.changes.push(change)
    const had = reservedNode(before)
    const has = reservedNode(after)
    if (had === undefined && has !== undefined) slot.reserves.add(has)
    else if (had !== undefined && before && releases(before, after, limitsReplicas)) slot.releases.add(had)
    yield
  }
  return [...slots.values()]
}

/**
 * Whether the change frees something that another task may have got. A task that is only told to stop keeps its
 * resources. If that counted, an update of all slots at once would be one entry of any size.
 */
function releases(before: Task, after: Task | undefined, limitsReplicas: (serviceId: string) => boolean): boolean {
  if (!isOnNode(before.Status.State)) return false
  if (after === undefined || !isOnNode(after.Status.State)) return true
  // A task that is told to stop does stop counting towards its service's limit of replicas per node.
  const isStopped = isToRun(before.DesiredState) && !isToRun(after.DesiredState)
  return isStopped && limitsReplicas(before.ServiceID)
}

/** The node where the task has resources reserved. A task of a global service has a node before that. */
const reservedNode = (task: Task | undefined): string | undefined =>
  task !== undefined && stateRank(task.Status.State) >= stateRank("assigned") ? task.NodeID : undefined

function slotOf(slots: Map<string, SlotChanges>, task: Task | undefined): SlotChanges {
  const key = task === undefined ? "" : slotKey(task)
  const known = slots.get(key)
  if (known) return known
  const slot: SlotChanges = { changes: [], releases: new Set(), reserves: new Set() }
  slots.set(key, slot)
  return slot
}

/**
 * Orders slots so that resources are released before they are reserved. Slots that both release and reserve may depend
 * on each other, so those with a node in common form one group.
 */
function orderSlots(slots: Iterable<SlotChanges>): ReadonlyArray<ReadonlyArray<Change>> {
  const leaving: Array<ReadonlyArray<Change>> = []
  const both: Array<SlotChanges> = []
  const taking: Array<ReadonlyArray<Change>> = []
  for (const slot of slots) {
    if (slot.reserves.size === 0) leaving.push(slot.changes)
    else if (slot.releases.size > 0) both.push(slot)
    else taking.push(slot.changes)
  }
  return [...leaving, ...groupByNode(both), ...taking]
}

/**
 * Groups the slots of which one reserves resources on a node where another releases some, directly or through others
 * (union-find).
 */
function groupByNode(slots: ReadonlyArray<SlotChanges>): ReadonlyArray<ReadonlyArray<Change>> {
  const released = new Set(slots.flatMap((slot) => [...slot.releases]))
  const parent = new Map<string, string>()
  const rootOf = (node: string): string => {
    let root = node
    for (let up = parent.get(root); up !== undefined; up = parent.get(root)) root = up
    // Path compression.
    if (root !== node) parent.set(node, root)
    return root
  }
  // A node where nothing is released creates no dependency.
  const nodesOf = (slot: SlotChanges) => [...slot.releases, ...[...slot.reserves].filter((node) => released.has(node))]
  for (const slot of slots) {
    const [first = "", ...others] = nodesOf(slot).map(rootOf)
    for (const other of others) if (rootOf(other) !== rootOf(first)) parent.set(rootOf(other), rootOf(first))
  }
  const groups = new Map<string, Array<Change>>()
  for (const slot of slots) {
    const root = rootOf(nodesOf(slot)[0] ?? "")
    const group = groups.get(root) ?? []
    for (const change of slot.changes) group.push(change)
    groups.set(root, group)
  }
  return [...groups.values()]
}

/**
 * Whether a change has to come after all others of its cycle: the deletion of a spec, to which tasks may still refer,
 * or a write to the history, which must not name a change that was lost with its leader.
 */
const comesLast = ({ table, op }: Change): boolean => table === "history" || (table === "specs" && op === "delete")
