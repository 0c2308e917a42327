import { each, scan, type Work } from "../../core/files/work.ts"
import { newId } from "../../core/id.ts"
import { isTerminal, type Task } from "../../core/model/task.ts"
import type { VolumeRecord, VolumeUser } from "../../core/model/volume.ts"
import { hasThirdFormat } from "../../core/store/cluster-format.ts"
import type { Reader } from "../../core/store/reader.ts"
import { updatedAt } from "../../core/store/steady-time.ts"
import type { Transaction } from "../../core/store/transaction.ts"
import type { ControlLoop, CycleInput } from "../loop.ts"
import { isDesiredRunning, mayBeAlive } from "../tasks.ts"
import { type Binding, bindingOf, defaultPolicy, liveUsers, serviceNamed } from "./binding.ts"
import { claimsOfTask } from "./claims.ts"
import { awayFromHome, changeVolume, copyOn, newHome, noHome, withCopy } from "./records.ts"
import { touchedTasks, touchedVolumes } from "./touched.ts"

/** Records which services use each volume and where their tasks start, and gives bound volumes their first home. */
export class HomeRecorder implements ControlLoop {
  readonly name = "record homes"

  nextWake(): undefined {
    return undefined
  }

  *turn(turn: CycleInput): Work<void> {
    const { tx } = turn
    if (!hasThirdFormat(tx)) return
    const names = yield* touchedVolumes(turn)
    const tasks = yield* touchedTasks(turn)
    if (names.size + tasks.length === 0) return
    // Tasks from before the cluster kept records, or whose service has only now come to have one replica.
    const unrecorded: Array<Task> = []
    // The changes of a leader's first cycle are not passed to its loops.
    const changes = turn.first ? [...tx.steps] : turn.changes
    const isUpgrade = changes.some(
      ({ table, before, after }) => table === "clusters" && before?.StoreFormat !== after?.StoreFormat,
    )
    yield* scan(tasks, (task) => {
      // At other times, the volume of a task that has ended may have been removed since.
      if (hasStarted(task) && (isUpgrade || mayBeAlive(task)) && isUnrecorded(tx, task)) unrecorded.push(task)
    })
    for (const task of [...tasks.filter(({ Status }) => !isTerminal(Status.State)), ...unrecorded]) {
      for (const name of noteUser(tx, task)) names.add(name)
      yield
    }
    unrecorded.sort((a, b) => Number(mayBeAlive(a)) - Number(mayBeAlive(b)) || updatedAt(a) - updatedAt(b))
    yield* each(unrecorded, (task) => noteStart(tx, task))
    yield* scan(changes, ({ table, before, after }) => {
      if (table === "tasks" && after && hasStarted(after) && !(before && hasStarted(before))) noteStart(tx, after)
    })
    yield* each(names, (name) => settleHome(turn, name))
  }
}

/** Runs after the scheduler, so that a first home is committed together with the task that gets it. */
export class FirstHomes implements ControlLoop {
  readonly name = "first homes"

  nextWake(): undefined {
    return undefined
  }

  *turn(turn: CycleInput): Work<void> {
    if (!hasThirdFormat(turn.tx)) return
    yield* scan(turn.changes, ({ table, after }) => {
      if (table === "tasks" && after?.Status.State === "assigned")
        for (const { name } of claimsOfTask(turn.tx, after)) settleHome(turn, name)
    })
  }
}

/** A task that has ended may have had a container without ever being reported as running. */
const hasStarted = ({ Status }: Task): boolean =>
  Status.State === "running" || (Status.ContainerStatus?.ContainerID ?? "") !== ""

const isUnrecorded = (reader: Reader, task: Task): boolean =>
  claimsOfTask(reader, task).some(({ name }) => {
    const record = reader.get("volumes", name)
    return record === undefined || (record.Home !== task.NodeID && copyOn(record, task.NodeID) === undefined)
  })

/** Adds a task's service to the users of its volumes. Returns their names. */
export function noteUser(tx: Transaction, task: Task): ReadonlyArray<string> {
  return claimsOfTask(tx, task).map(({ name, slot: Slot, label: Label }) => {
    const Service = tx.get("services", task.ServiceID)?.Spec.Name ?? ""
    const users = tx.get("volumes", name)?.Users ?? []
    const known = users.find((user) => user.Service === Service)
    if (known === undefined) changeVolume(tx, name, { Users: [...users, { Service, Slot, Label }] })
    else if (known.Slot !== Slot)
      changeVolume(tx, name, { Users: users.map((user) => (user === known ? { ...user, Slot } : user)) })
    return name
  })
}

/** A container of the task has started, so its node has the volumes. */
function noteStart(tx: Transaction, task: Task): void {
  const { NodeID } = task
  if (NodeID === undefined || !tx.get("nodes", NodeID)) return
  for (const { name } of claimsOfTask(tx, task)) {
    const record = tx.get("volumes", name)
    if (record === undefined) continue
    if (record.Home === NodeID) {
      if (record.NewBy) changeVolume(tx, name, { NewBy: undefined, Missing: undefined })
    } else if (!record.Move && bindingOf(tx, record).policy === "per-node") {
      changeVolume(tx, name, { ...newHome(tx, record, NodeID, "diverged"), Users: awayFromHome(record.Users) })
    } else {
      const known = copyOn(record, NodeID)
      const Kind = known === undefined ? "foreign" : known.Kind === "kept" ? "diverged" : known.Kind
      if (Kind !== known?.Kind)
        changeVolume(tx, name, { Copies: withCopy(record.Copies, { Node: NodeID, Kind, AsOf: tx.timestamp }) })
    }
  }
}

/** Brings a record in line with the services, tasks and nodes that exist. */
export function settleHome(turn: Pick<CycleInput, "tx" | "random">, name: string): void {
  const { tx } = turn
  const stored = tx.get("volumes", name)
  if (stored === undefined) return
  let record = forgetRemoved(tx, stored)
  let binding = bindingOf(tx, record)
  const isInUse = binding.bound.some(({ tasks }) => tasks.some((one) => one.NodeID === record.Home))
  // No container got as far as to create the volume, so the scheduler may choose again.
  if (record.NewBy === "scheduler" && record.Missing && !isInUse) record = changeVolume(tx, name, noHome(record))
  if (binding.policy === "per-node") record = changeVolume(tx, name, { Surveyed: undefined })
  else if (!record.Fixed) {
    record = fixHome(turn, record, binding)
    binding = bindingOf(tx, record)
  }
  const { Home, Fixed, Copies, Query, NotLocal } = record
  const live = liveUsers(tx, record)
  const Users = record.Users.map((user): VolumeUser => {
    if (serviceNamed(tx, user.Service) === undefined) return user
    const bound = binding.bound.find((one) => one.user.Service === user.Service)
    const isAtHome = Fixed && bound?.tasks.some(({ NodeID }) => NodeID === Home)
    const Label = live.find((one) => one.user === user)?.claim.label
    return { ...user, Label, AtHome: isAtHome ? true : user.AtHome }
  })
  const isUnknown = Home === undefined && Copies.length === 0 && Query === undefined
  if (live.length === 0 && (isUnknown || NotLocal)) tx.delete("volumes", name)
  else changeVolume(tx, name, { Users })
}

/** A record keeps so many users whose services were removed. */
const removedUsers_max = 10

/** A fixed home on a removed node stays: its tasks wait until the user says where the data is now. */
function forgetRemoved(tx: Transaction, record: VolumeRecord): VolumeRecord {
  const exists = (nodeId: string): boolean => tx.get("nodes", nodeId) !== undefined
  const removed = record.Users.filter(({ Service }) => serviceNamed(tx, Service) === undefined)
  const remembered = removed.filter(({ Label, AtHome }) => Label ?? AtHome).slice(-removedUsers_max)
  const isHomeGone = record.Home !== undefined && !record.Fixed && !exists(record.Home)
  return changeVolume(tx, record.ID, {
    ...(isHomeGone && noHome(record)),
    Copies: record.Copies.filter(({ Node }) => exists(Node)),
    Users: record.Users.filter((user) => !removed.includes(user) || remembered.includes(user)),
  })
}

/** The first home is where the task runs, or else the only node that has the volume. */
function fixHome(
  { tx, random }: Pick<CycleInput, "tx" | "random">,
  record: VolumeRecord,
  { bound }: Binding,
): VolumeRecord {
  const { Surveyed, Copies } = record
  const isNew = Surveyed && record.Home === undefined && Copies.length === 0
  // A service that is bound only by another's label may have started on an empty volume before that one existed.
  const deciding = bound.filter(({ claim }) => isNew || (claim.label ?? defaultPolicy(tx)) !== "per-node")
  const running = deciding.flatMap(({ tasks }) => tasks).filter((task) => isDesiredRunning(task) && mayBeAlive(task))
  const [place, ...otherPlaces] = new Set(running.map(({ NodeID = "" }) => NodeID))
  // Kept and diverged copies are known to be outdated.
  const only = Surveyed && Copies.length === 1 && Copies[0]?.Kind === "foreign" ? Copies[0].Node : undefined
  const home = place ?? only
  if (home === undefined || otherPlaces.length > 0 || !tx.get("nodes", home)) return record
  const hasData = place === undefined || running.some(hasStarted) || record.Home === home || copyOn(record, home)
  // A task that has not started may be about to create an empty volume. The other copies may be the real ones.
  if (!hasData && !isNew) return record
  return changeVolume(tx, record.ID, {
    ...newHome(tx, record, home, "diverged"),
    Fixed: true,
    NewBy: hasData ? undefined : "scheduler",
    // Only the node knows whether an external volume is a plain local one.
    Query: isNew ? undefined : { ID: newId(random), Of: "home" },
  })
}
