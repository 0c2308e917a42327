// Chooses the first home of a protected volume.

import { newId } from "../../core/id.ts"
import type { VolumeRecord, VolumeUser } from "../../core/model/volume.ts"
import type { Transaction } from "../../core/store/transaction.ts"
import type { CycleInput } from "../loop.ts"
import { isDesiredRunning, mayBeAlive } from "../tasks.ts"
import { areOwnersHeld, type Binding, defaultPolicy } from "./binding.ts"
import { copiesToChooseFrom } from "./other-copies.ts"
import { changeVolume, copyOn, newHome } from "./records.ts"
import { hasStarted } from "./starts.ts"
import { acceptsNode, liveUsers, nodesUsedBy, protects } from "./users.ts"

/**
 * The node on which the owners of an implied volume would have started again if it had no protection. The recorded home
 * does not count if only another service has used it, and the owners' constraints exclude it.
 */
function lastPlace(tx: Transaction, record: VolumeRecord, { owners }: Binding): string | undefined {
  const [own] = owners.flatMap((owner) => nodesUsedBy(tx, owner))
  // A home that is drained or excluded would start a move, which can wait until a task needs the data.
  const last = tx.get("nodes", own ?? record.Home ?? "")
  const mustMove =
    last && (last.Spec.Availability === "drain" || !owners.every((one) => acceptsNode(one.service, last)))
  if (mustMove && owners.every(({ tasks }) => tasks.length === 0)) return undefined

  const home = tx.get("nodes", record.Home ?? "")
  if (own !== undefined || home === undefined) return own
  const isInUse = liveUsers(tx, record).some((user) => nodesUsedBy(tx, user).includes(home.ID))
  return isInUse && !owners.every(({ service }) => acceptsNode(service, home)) ? undefined : home.ID
}

/** Gives a volume its first fixed home: the node on which its tasks run, or else the only node that has the volume. */
export function fixHome(
  { tx, random }: Pick<CycleInput, "tx" | "random">,
  record: VolumeRecord,
  binding: Binding,
): VolumeRecord {
  const { bound, owners } = binding
  const { Surveyed } = record
  const Copies = copiesToChooseFrom(tx, record)
  const isNew = Surveyed && record.Home === undefined && Copies.length === 0
  // The services that have a label themselves choose the home. A service that is bound only through another's label may
  // have started earlier, on an empty volume elsewhere.
  const labelled = owners.filter(({ claim }) => binding.isImplied || protects(claim.label ?? defaultPolicy(tx)))
  const mayReplicasChoose = isNew && areOwnersHeld(binding)
  const deciding = (isNew || labelled.length === 0 ? bound : labelled).filter(
    ({ claim }) => mayReplicasChoose || !claim.isShared,
  )
  const running = deciding.flatMap(({ tasks }) => tasks).filter((task) => isDesiredRunning(task) && mayBeAlive(task))
  const [place, ...otherPlaces] = new Set(running.map(({ NodeID = "" }) => NodeID))
  // The only copy becomes the home only if it is foreign, which means that it never was the home. Kept and diverged
  // copies are former homes, and so are outdated.
  const only = Surveyed && Copies.length === 1 && Copies[0]?.Kind === "foreign" ? Copies[0].Node : undefined
  const home = place ?? (binding.isImplied ? lastPlace(tx, record, binding) : undefined) ?? only
  if (home === undefined || otherPlaces.length > 0 || !tx.get("nodes", home)) return record
  const hasData = place === undefined || running.some(hasStarted) || record.Home === home || copyOn(record, home)
  // Unless the volume is new, no home is fixed for a task that has not started: it may be about to create an empty
  // volume while the data is elsewhere.
  if (!hasData && !isNew) return record

  // Services that already run on the volume together may keep doing so, and do not count as later writers.
  const sharers = bound.filter((user) => user.tasks.some((task) => task.NodeID === home && hasStarted(task)))
  // `AtHome` is set now for the services that last ran on this node, without waiting for their next start. If the user
  // chooses another home before then, they have to follow it.
  const Users = record.Users.map(
    (user): VolumeUser => ({
      ...user,
      AtHome: (home === record.Home && user.AtHome) || (binding.isImplied && user.Node === home) || undefined,
      IsLater: sharers.slice(1).some((sharer) => sharer.user === user) ? undefined : user.IsLater,
    }),
  )
  return changeVolume(tx, record.ID, {
    ...newHome(tx, record, home, "diverged"),
    Users,
    Fixed: true,
    NewBy: hasData ? undefined : "scheduler",
    // Only the node knows whether an external volume is a plain local one.
    Query: isNew ? undefined : { ID: newId(random), Of: "home" },
  })
}
