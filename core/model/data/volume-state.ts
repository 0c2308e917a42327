import type { MoveState, VolumeRecord } from "../volume.ts"
import { originKey } from "./kept-volumes.ts"

/** The state of a volume. Every record is in exactly one. */
export type VolumeState =
  /** The record is from before a recovery. */
  | "unconfirmed"
  /** No node is known to have the volume's data. */
  | "homeless"
  /** The volume's home is only where a task last started, and binds no task. */
  | "unprotected"
  /** The volume has a home, at which no container has created it yet. */
  | "new"
  /** The volume's home no longer has it. */
  | "missing"
  | "moving"
  | "importing"
  | "settled"

export function volumeState({ Unconfirmed, Home, Fixed, NewBy, Missing, Move, Import }: VolumeRecord): VolumeState {
  if (Unconfirmed) return "unconfirmed"
  if (Home === undefined) return "homeless"
  if (!Fixed) return "unprotected"
  if (NewBy) return "new"
  if (Missing) return "missing"
  if (Import) return "importing"
  return Move ? "moving" : "settled"
}

const withFixedHome: ReadonlyArray<VolumeState> = ["unconfirmed", "new", "missing", "moving", "importing", "settled"]

/** The only states in which a record may have each of these fields. */
const statesWith: ReadonlyArray<readonly [keyof VolumeRecord, ReadonlyArray<VolumeState>]> = [
  ["Fixed", withFixedHome],
  ["Identity", withFixedHome],
  ["Missing", ["unconfirmed", "new", "missing"]],
  ["Replaced", ["unconfirmed", "missing"]],
  ["NewBy", ["unconfirmed", "new", "unprotected"]],
  ["Doubt", ["unconfirmed"]],
]

/** Describes how a record contradicts itself, or returns undefined if it is consistent. */
export function contradictionIn(record: VolumeRecord): string | undefined {
  const state = volumeState(record)
  const [field] = statesWith.find(([name, states]) => record[name] !== undefined && !states.includes(state)) ?? []
  if (field !== undefined) return `is ${state}, but has ${field}`

  const { Move, Copies } = record
  if (Move && Move.State !== "waiting" && Move.To === undefined) return `is ${Move.State} without a target`
  return new Set(Copies.map(({ Node }) => Node)).size < Copies.length ? "has two copies on one node" : undefined
}

const stateAfter: Readonly<Record<MoveState, MoveState | undefined>> = {
  // A waiting move has no next state: copying begins a new attempt, with a new ID.
  waiting: undefined,
  copying: "stopping",
  stopping: "finishing",
  finishing: "installing",
  installing: undefined,
}

/** Describes why a record must not be changed like this, or returns undefined if it may. */
export function wrongChange(before: VolumeRecord, after: VolumeRecord): string | undefined {
  // Nodes use the epoch to tell orders for the current home from late ones.
  if (after.Epoch < before.Epoch) return "has an earlier epoch than before"
  const hasNewHome = before.Home !== undefined && after.Home !== undefined && after.Home !== before.Home
  if (hasNewHome && after.Epoch === before.Epoch) return "has a new home in the same epoch"

  if (before.Origin && after.Origin && originKey(before.Origin) !== originKey(after.Origin))
    return "stands for the data of another service or path than before"

  const [was, is] = [before.Move, after.Move]
  if (was && was.ID === is?.ID && is.State !== was.State && is.State !== stateAfter[was.State])
    return `is ${is.State} after ${was.State}`

  // Report only new contradictions: a record that an earlier release has stored in a wrong state must not stop every
  // leader.
  return contradictionIn(before) === undefined ? contradictionIn(after) : undefined
}
