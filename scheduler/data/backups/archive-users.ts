/*
 * Finds the services that mount what an archive contains. Anybody may have edited a manifest, so the name that a restore
 * writes to always comes from the spec or the tasks of a service, and never from the manifest alone.
 */

import type { Labels } from "../../../core/model/common.ts"
import type { Mount } from "../../../core/model/container-spec.ts"
import type { SavedCopy } from "../../../core/model/data/backup.ts"
import { isWithin } from "../../../core/model/data/databases.ts"
import { isFolderName } from "../../../core/model/data/folders.ts"
import { isRandomName, sharedPathOf, type TaskVolume } from "../../../core/model/data/kept-volumes.ts"
import { pathKey } from "../../../core/model/data/project-files.ts"
import { modeOf, replicasOf } from "../../../core/model/defaults.ts"
import { mountsOf, useOf, usesOf } from "../../../core/model/mounts.ts"
import type { Node } from "../../../core/model/node.ts"
import type { Service } from "../../../core/model/service.ts"
import { createHash } from "../../../core/platform/crypto.ts"
import type { Reader } from "../../../core/store/reader.ts"
import { type Member, tasksOf } from "../../groups/graph.ts"
import { isDesiredRunning } from "../../tasks.ts"
import { bindingOf } from "../../volumes/binding.ts"
import { keepsVolumes } from "../../volumes/project-files/mounts.ts"
import { liveUsers, serviceNamed } from "../../volumes/users.ts"
import { mountedName } from "./mounted-names.ts"

/** How the cluster's services use the data of an archive. */
export interface ArchiveUse {
  /** The services or replicas that have to run with the data. */
  readonly users: ReadonlyArray<Member>
  /** The volume or host folder that gets the data on a node. It differs from the saved name only if it is generated. */
  readonly nameOn: (node: Node) => string
  readonly labels: Labels
  readonly isProjectPath?: true
  /** The path of an anonymous volume, which a new task mounts only if it is told to. */
  readonly anonymousAt?: string
}

/** Undefined if no service of the cluster mounts the archive's volume or writes to its folder. */
export function useOfArchive(reader: Reader, archive: SavedCopy): ArchiveUse | undefined {
  const { Name, Scope } = archive
  const record = Scope === "cluster" ? reader.get("volumes", Name) : undefined
  if (record && liveUsers(reader, record).length > 0)
    return { users: bindingOf(reader, { ...record, Policy: "stay" }).owners, nameOn: () => Name, labels: {} }
  if ((Scope === "cluster" && isFolderName(Name)) || (Scope === "share" && !isFolderName(Name))) return undefined

  const saved = archive.Mounts.flatMap(({ Service, Slot, Target }) => {
    const service = serviceNamed(reader, Service)
    return service ? { service, slot: modeOf(service.Spec) === "replicated" ? Slot : undefined, target: Target } : []
  })
  // A service that was renamed since the backup is not among the saved mounts.
  const others = [...reader.all("services")].filter((service) => !saved.some((one) => one.service === service))
  const named = (members: ReadonlyArray<Member>) => members.flatMap((member) => namedUses(member, archive))
  const own = named(saved)
  const uses = own.some(({ isExact }) => isExact) ? own : named(others.map(asOnlyReplica))

  const { nameOn, mount } = uses.find(({ isExact }) => isExact) ?? {}
  if (nameOn && mount)
    return { users: uses.map(({ member }) => member), nameOn, labels: mount.VolumeOptions?.Labels ?? {} }
  const unnamed = Scope === "node" ? saved.flatMap((one) => unnamedUse(reader, one, one.target, archive) ?? []) : []
  return unnamed[0] && { ...unnamed[0], users: unnamed.flatMap(({ users }) => users) }
}

const asOnlyReplica = (service: Service): Member => ({
  service,
  slot: modeOf(service.Spec) === "replicated" && replicasOf(service.Spec) === 1 ? 1 : undefined,
})

/** A member's writable mounts of the archive's volume or folder, or of a folder within it. */
function namedUses(member: Member, { Name, NodeID, Node }: SavedCopy) {
  const { service, slot } = member
  const formerNode = { ID: NodeID, Description: { Hostname: Node, Platform: { Architecture: "", OS: "" } } }
  return mountsOf(service.Spec).flatMap((mount: Mount) => {
    const former = useOf(mount).isWritable ? mountedName(service, mount, { node: formerNode, slot }) : undefined
    if (former === undefined || !isWithin(former, Name)) return []
    const nameOn = (node: Node): string => mountedName(service, mount, { node, slot }) ?? ""
    return { member, mount, nameOn, isExact: former === Name }
  })
}

/** The use of a volume whose name a node has chosen: a copy of a project's path, or an anonymous volume. */
function unnamedUse(reader: Reader, member: Member, target: string, { Name }: SavedCopy): ArchiveUse | undefined {
  const { service, slot } = member
  const use = usesOf(service.Spec).find((one) => one.target === target)
  const common = { users: [member], labels: use?.mount.VolumeOptions?.Labels ?? {} }
  const mountedOn = ({ ID }: Node, test: (volume: TaskVolume) => boolean): string | undefined =>
    tasksOf(reader, member)
      .filter((task) => task.NodeID === ID && isDesiredRunning(task))
      .flatMap(({ Status }) => Status.Volumes ?? [])
      .find(test)?.Name

  const path = use && sharedPathOf(use.mount)
  if (path !== undefined) {
    const nameOn = (node: Node) =>
      mountedOn(node, ({ Path, Written }) => Path === path && Written !== undefined) ?? Name
    return Name.replace(/_[0-9a-f]{8}$/, "") === path ? { ...common, nameOn, isProjectPath: true } : undefined
  }
  if (use && use.kind !== "anonymous") return undefined
  if (keepsVolumes(reader, service) && Name === `${service.Spec.Name}.${slot ?? "global"}_${pathKey(target)}`)
    return { ...common, nameOn: () => Name }

  const isAtTarget = ({ Target }: TaskVolume): boolean => Target === target
  const isDeclared = reader.find("tasks", "service", service.ID).some(({ Status }) => Status.Volumes?.some(isAtTarget))
  if (!isRandomName(Name) || !(use || isDeclared)) return undefined
  const fresh = createHash("sha256").update(Name).digest("hex")
  return { ...common, nameOn: (node) => mountedOn(node, isAtTarget) ?? fresh, anonymousAt: target }
}
