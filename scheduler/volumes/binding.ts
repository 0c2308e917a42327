import { isCheck } from "../../core/model/check.ts"
import { modeOf } from "../../core/model/defaults.ts"
import { isForVolume } from "../../core/model/history.ts"
import type { Node } from "../../core/model/node.ts"
import type { Service } from "../../core/model/service.ts"
import { isTerminal, type Task } from "../../core/model/task.ts"
import type { VolumePolicy, VolumeRecord, VolumeUser } from "../../core/model/volume.ts"
import type { Reader } from "../../core/store/reader.ts"
import { slotKey } from "../../core/store/tables.ts"
import { constraintsOf, nodeMatches } from "../placement/constraint.ts"
import { meetsNeeds } from "../placement/needs.ts"
import { type Claim, claimsOfService, claimsOfTask } from "./claims.ts"
import { isBeforeStop } from "./records.ts"

/** A user of a volume whose service exists, and still mounts it. */
export interface LiveUser {
  readonly user: VolumeUser
  readonly service: Service
  readonly claim: Claim
  /** Set if only this slot of the service uses the data. */
  readonly slot: number | undefined
  /** The service's tasks that mount the volume and have not ended. */
  readonly tasks: ReadonlyArray<Task>
}

export function defaultPolicy(reader: Reader): VolumePolicy {
  for (const { VolumePolicy } of reader.all("clusters")) return VolumePolicy ?? "per-node"
  return "per-node"
}

export const serviceNamed = (reader: Reader, name: string): Service | undefined =>
  reader.find("services", "name", name)[0]

export const acceptsNode = ({ Spec }: Service, node: Node | undefined): boolean =>
  node !== undefined && nodeMatches(constraintsOf(Spec.TaskTemplate), node)

/** Whether a node meets a service's constraints, and also has and allows what its containers need. */
export const canRunOn = (service: Service, node: Node | undefined): boolean =>
  node !== undefined && acceptsNode(service, node) && meetsNeeds(service.Spec.TaskTemplate, node)

export function liveUsers(reader: Reader, { ID, Users }: VolumeRecord): ReadonlyArray<LiveUser> {
  return Users.flatMap((user) => {
    const service = serviceNamed(reader, user.Service)
    if (service === undefined) return []
    const claimOf = (task: Task): Claim | undefined => claimOn(ID, claimsOfTask(reader, task))
    const findTasks = (Slot: number | undefined): ReadonlyArray<Task> =>
      (Slot === undefined
        ? reader.find("tasks", "service", service.ID)
        : reader.find("tasks", "slot", slotKey({ ServiceID: service.ID, Slot }))
      ).filter((task) => !isTerminal(task.Status.State) && claimOf(task))
    const next = claimOn(ID, claimsOfService(reader, service, user.Slot ?? 1))
    const claim = next ?? findTasks(user.Slot).map(claimOf)[0]
    if (claim === undefined) return []
    const slot = user.Slot ?? keepingSlot(reader, user, service, claim)
    let tasks: ReadonlyArray<Task> | undefined
    const live: LiveUser = {
      user,
      service,
      claim,
      slot,
      // The tasks are found lazily, since most callers do not need them and a service may have thousands.
      get tasks() {
        tasks ??= findTasks(slot)
        return tasks
      },
    }
    return [live]
  })
}

/** The claim on a volume. If it is mounted twice, the mount that writes counts. */
const claimOn = (volume: string, claims: ReadonlyArray<Claim>): Claim | undefined =>
  claims.find(({ name, isWritable }) => name === volume && isWritable) ?? claims.find(({ name }) => name === volume)

/**
 * The one slot that may run on a shared, protected volume. A database that is scaled up must not get two writers on one
 * folder.
 */
function keepingSlot(reader: Reader, { OwnSlot }: VolumeUser, { ID, Spec }: Service, claim: Claim): number | undefined {
  if (!claim.isShared || !claim.isWritable || modeOf(Spec) !== "replicated") return undefined
  if (OwnSlot === undefined) return protects(claim.label) ? 1 : undefined
  // A service that was recreated may not have the recorded slot, so slot 1 takes over.
  return reader.find("tasks", "slot", slotKey({ ServiceID: ID, Slot: OwnSlot })).length > 0 ? OwnSlot : 1
}

export const protects = (policy: VolumePolicy | undefined): boolean => policy === "follow" || policy === "stay"

/**
 * Whether all tasks of a user's service mount the volume: the service is global, or none of its replicas owns the data.
 */
export const isSpread = ({ claim, slot }: LiveUser): boolean => claim.isShared && slot === undefined

/** A volume's policy and the services that it binds. */
export interface Binding {
  readonly policy: VolumePolicy
  /** The users whose tasks run at the home, or wait. */
  readonly bound: ReadonlyArray<LiveUser>
  /**
   * The bound users that the data has to stay with. The other bound users, such as backup jobs, neither cause nor
   * prevent a move.
   */
  readonly owners: ReadonlyArray<LiveUser>
}

const unbound: Binding = { policy: "per-node", bound: [], owners: [] }

/**
 * Works out a volume's binding. The label of one service counts for all that share the volume, unless they say
 * "per-node": the others would otherwise be left with an old copy.
 */
export function bindingOf(reader: Reader, record: VolumeRecord): Binding {
  const live = liveUsers(reader, record)
  const policy = ownPolicy(record, live) ?? defaultPolicy(reader)
  if (policy === "per-node" || record.NotLocal) return unbound
  const willing = live.filter(({ claim }) => claim.label !== "per-node")
  // Shared claims are bound only if the volume has a home, or another task is about to give it one.
  const expectsHome = record.Fixed || willing.some((one) => !one.claim.isShared && one.tasks.length > 0)
  const bound = expectsHome ? willing : willing.filter(({ claim }) => !claim.isShared)
  if (live.length > 0 && bound.length === 0 && !(record.Fixed && protects(record.Policy))) return unbound
  return { policy, bound, owners: bound.filter((one) => !isGuest(reader, record, one, bound)) }
}

/**
 * Whether all tasks that could give a new volume its home wait for other services, perhaps for the replicas that share
 * it.
 */
export function areOwnersHeld({ bound }: Binding): boolean {
  const tasks = bound.flatMap((user) => (user.claim.isShared ? [] : user.tasks))
  return tasks.length > 0 && tasks.every(({ Status }) => Status.State === "new")
}

/** The policy that labels give a volume, or have given it before. Of two labels, "stay" wins. */
export function ownPolicy(record: VolumeRecord, live: ReadonlyArray<LiveUser>): VolumePolicy | undefined {
  const deciding = live.filter((candidate) => !candidate.claim.isShared || (record.Fixed && !isSpread(candidate)))
  const labelled = strongest(deciding.map(({ claim }) => claim.label))
  if (labelled !== undefined) return labelled
  const isGivenUp = (live.length === 1 ? live : deciding).some(
    (candidate) =>
      candidate.claim.label === "per-node" && candidate.user.Label !== "per-node" && !isJobOrReader(record, candidate),
  )
  if (isGivenUp || record.Policy === "per-node") return undefined
  // Records from Drydock 0.4.0 store the policy only in their users' labels.
  const absent = record.Users.filter((user) => !live.some((candidate) => candidate.user === user))
  return record.Policy ?? (record.Fixed && strongest(absent.map(({ Label }) => Label)))
}

const strongest = (labels: ReadonlyArray<VolumePolicy | undefined>): VolumePolicy | undefined =>
  (["stay", "follow"] as const).find((policy) => labels.includes(policy))

/** Whether a user is a job, a check or a reader on a volume that belongs to another service. */
const isJobOrReader = ({ Users }: VolumeRecord, { user, service, claim }: LiveUser): boolean =>
  Users.length > 1 &&
  !protects(user.Label) &&
  (!claim.isWritable || modeOf(service.Spec) !== "replicated" || isCheck(service.Spec))

function isGuest(reader: Reader, record: VolumeRecord, candidate: LiveUser, bound: ReadonlyArray<LiveUser>): boolean {
  if (isSpread(candidate)) return true
  if (candidate.claim.label !== undefined) return false
  if (isJobOrReader(record, candidate)) return true
  // A newcomer that is pinned elsewhere does not take the data away from those that use it.
  const home = reader.get("nodes", record.Home ?? "")
  const isNewcomer = !candidate.user.AtHome && bound.some((other) => other.user.AtHome && !isSpread(other))
  return isNewcomer && home !== undefined && !acceptsNode(candidate.service, home)
}

/** The volumes at whose home the task must run. */
export function boundVolumes(reader: Reader, task: Task): ReadonlyArray<VolumeRecord> {
  const isOfTask = ({ service, slot = task.Slot }: LiveUser) => service.ID === task.ServiceID && slot === task.Slot
  return recordsOf(reader, claimsOfTask(reader, task)).filter((record) =>
    bindingOf(reader, record).bound.some(isOfTask),
  )
}

export const recordsOf = (reader: Reader, claims: ReadonlyArray<Claim>): ReadonlyArray<VolumeRecord> =>
  [...new Set(claims.map(({ name }) => name))].flatMap((name) => reader.get("volumes", name) ?? [])

/**
 * The only nodes on which a global service can have its data. Undefined if it is not bound, or if its constraints
 * exclude them: its tasks then wait on the nodes that they allow, and report why.
 */
export function homesOfGlobal(reader: Reader, service: Service): ReadonlyArray<string> | undefined {
  const claims = claimsOfService(reader, service, 1).filter(({ label }) => label !== "per-node")
  if (claims.length === 0) return undefined
  const homes = recordsOf(reader, claims)
    .filter((record) => record.Fixed && bindingOf(reader, record).policy !== "per-node")
    .flatMap(({ Home = "" }) => (acceptsNode(service, reader.get("nodes", Home)) ? [Home] : []))
  return homes.length === 0 ? undefined : homes
}

/** Whether the task must run at the home of some volume. */
export const isBoundTask = (reader: Reader, task: Task): boolean => boundVolumes(reader, task).length > 0

/** Whether the task may stay on a node that it should leave, because its data is being copied from there. */
export const isKeptForMove = (reader: Reader, task: Task): boolean =>
  boundVolumes(reader, task).some(({ Home, Move }) => Home === task.NodeID && isBeforeStop(Move))

/**
 * Whether a task may start at its volumes' home although that node takes no new tasks, so that a move does not leave
 * the service down.
 */
export function mayReturnHome(reader: Reader, task: Task): boolean {
  const isPaused = reader.get("nodes", task.NodeID ?? "")?.Spec.Availability === "pause"
  return (isPaused && wasMoved(task)) || isKeptForMove(reader, task)
}

/** Whether the task replaces one that was stopped for a move of its volume. */
export const wasMoved = ({ Cause }: Task): boolean => isForVolume(Cause)

/** Whether one of the task's volumes is being copied for a move. Updates wait for that. */
export const isBeingCopied = (reader: Reader, task: Task): boolean =>
  boundVolumes(reader, task).some(({ Move }) => Move?.State === "copying")
