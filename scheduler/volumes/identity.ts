// The fields of a record by which a node recognizes a protected volume, and knows who may write to it.

import { newId } from "../../core/id.ts"
import type { VolumeRecord } from "../../core/model/volume.ts"
import type { Transaction } from "../../core/store/transaction.ts"
import type { CycleInput } from "../loop.ts"
import type { Binding } from "./binding.ts"
import { changeVolume, expectedCopy, isBeforeStop, nextGeneration } from "./records.ts"

/**
 * The fields to clear when a volume loses its protection. Nothing checks its home then, so the home has to be found
 * again if the volume is protected once more.
 */
export const unprotected = {
  Fixed: undefined,
  Identity: undefined,
  Surveyed: undefined,
  Missing: undefined,
  Replaced: undefined,
  Older: undefined,
  Sharers: undefined,
  Vacated: undefined,
  WasImplied: undefined,
} as const

/**
 * Records whether a volume's protection is implied. A label is stricter, and makes a second writer wait. So when a
 * label is added, the writers that already share the volume are allowed to go on. The new generation makes the home
 * report the standalone containers among them again.
 */
export function noteKindOfBinding(tx: Transaction, record: VolumeRecord, { bound, isImplied }: Binding): VolumeRecord {
  const { ID, Fixed, Home, Epoch, WasImplied, Move, Missing } = record
  if (!Fixed || WasImplied === isImplied || Move) return record
  if (isImplied || Missing) return changeVolume(tx, ID, { WasImplied: isImplied })
  const sharers = bound.filter(({ tasks }) =>
    tasks.some((task) => task.NodeID === Home && task.Status.State === "running"),
  )
  const Users = record.Users.map((user) =>
    sharers.some((one) => one.user === user) ? { ...user, IsLater: undefined } : user,
  )
  return changeVolume(tx, ID, {
    WasImplied: undefined,
    Users,
    Sharers: undefined,
    ...nextGeneration(record, Epoch, "own"),
  })
}

/**
 * Gives an identity to a fixed home that has none: one that is new, was chosen by hand or was recorded by 0.4.0. Its
 * node then writes the mark, while the tasks keep running.
 */
export function giveIdentity({ tx, random }: Pick<CycleInput, "tx" | "random">, record: VolumeRecord): VolumeRecord {
  const { ID, Fixed, Epoch, Generation = 0, Missing, NewBy, Move } = record
  if (!Fixed || expectedCopy(record) !== undefined || (Move && !isBeforeStop(Move))) return record
  // The home normally marks whichever volume has this name. It must not if the data is missing, because a volume that
  // appears in its place is a different one.
  const Adopts = Missing && !NewBy ? undefined : "any"
  return changeVolume(tx, ID, { Identity: { ID: newId(random), Epoch, Adopts }, Generation: Generation + 1 })
}
