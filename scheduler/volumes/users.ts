// The services that use a volume, and what each of them is to it.

import { isCheck } from "../../core/model/check.ts"
import { serverOfService } from "../../core/model/data/servers.ts"
import { isJobMode, modeOf } from "../../core/model/defaults.ts"
import { useOf } from "../../core/model/mounts.ts"
import type { Node } from "../../core/model/node.ts"
import type { Service } from "../../core/model/service.ts"
import { isTerminal, type Task } from "../../core/model/task.ts"
import type { VolumePolicy, VolumeRecord, VolumeUser } from "../../core/model/volume.ts"
import type { Reader } from "../../core/store/reader.ts"
import { slotKey } from "../../core/store/tables.ts"
import { mayRestart } from "../orchestrator/restart-policy.ts"
import { constraintsOf, nodeMatches } from "../placement/constraint.ts"
import { meetsNeeds } from "../placement/needs.ts"
import { isDesiredRunning, mayBeAlive, newestOf } from "../tasks.ts"
import { type Claim, claimsOfService, claimsOfTask } from "./claims.ts"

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
 * The slot that keeps the data of a protected volume which all replicas of a service name. Only that slot is bound to
 * the home, so that a scaled-up database does not get two writers on one folder.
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

/** Whether a user is a writer whose data is in another copy than the home's. No policy binds it. */
export const isApart = ({ Fixed, Home }: VolumeRecord, { user }: LiveUser): boolean =>
  Fixed === true && (user.OwnCopy ?? Home) !== Home

/** Whether a user is a service whose tasks are restarted, and neither a job nor a check. */
export const isLongRunning = ({ service: { Spec } }: LiveUser): boolean =>
  !isJobMode(modeOf(Spec)) && !isCheck(Spec) && Spec.TaskTemplate.RestartPolicy?.Condition !== "none"

/** Whether a user is a long-running service that writes to the volume, and has no second replica that mounts it. */
export const isSingleWriter = (user: LiveUser): boolean =>
  user.claim.isWritable && !user.claim.isShared && isLongRunning(user)

/** Whether a user is a one-shot whose task has completed, and will not run again. */
export function hasFinished(reader: Reader, user: LiveUser): boolean {
  const { ID, Spec } = user.service
  if ((Spec.TaskTemplate.RestartPolicy?.Condition ?? "any") === "any" || user.tasks.length > 0) return false
  const last = newestOf(reader.find("tasks", "service", ID))
  return last?.Status.State === "complete" && !mayRestart(reader, last)
}

/**
 * The users that are database servers with their data in this volume. A user that merely mounts it at a database's
 * usual path counts only if no user is certainly a server.
 */
export function serversAmong(users: ReadonlyArray<LiveUser>): ReadonlyArray<LiveUser> {
  const servers = users.filter(
    ({ service, claim }) => serverOfService(service.Spec)?.mount.target === useOf(claim.mount).target,
  )
  const certain = servers.filter(({ service }) => serverOfService(service.Spec)?.isCertain)
  return certain.length > 0 ? certain : servers
}

/** The nodes on which a user has the volume: those of its tasks and, until these run, those where they last ran. */
export function nodesUsedBy(reader: Reader, { user, tasks }: LiveUser): ReadonlyArray<string> {
  const placed = tasks.filter((task) => isDesiredRunning(task) && mayBeAlive(task))
  const present = placed.flatMap(({ NodeID }) => NodeID || [])
  if (placed.some(({ Status }) => Status.State === "running")) return present
  const last = user.Node === undefined ? Object.values(user.Nodes ?? {}) : [user.Node]
  return [...present, ...last.filter((id) => reader.get("nodes", id) !== undefined)]
}

/** Whether some node meets the constraints of all these users, and passes `test`. */
export function acceptOneNode(reader: Reader, users: ReadonlyArray<LiveUser>, test = (_: Node) => true): boolean {
  for (const node of reader.all("nodes"))
    if (test(node) && users.every(({ service }) => acceptsNode(service, node))) return true
  return false
}
