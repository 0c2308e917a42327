import type { VolumeRecord } from "./volume.ts"

/** Where a volume stands. Every record is in exactly one of these states. */
export type VolumeState =
  /** The record is from before a recovery. */
  | "unconfirmed"
  /** No node is known to have its data. */
  | "homeless"
  /** Its home is only where a task last started. */
  | "unprotected"
  /** It has a home, at which no container has created it yet. */
  | "new"
  /** Its home has lost it. */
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

/** Why a record contradicts itself. */
export function contradictionIn(record: VolumeRecord): string | undefined {
  const state = volumeState(record)
  const [field] = statesWith.find(([name, states]) => record[name] !== undefined && !states.includes(state)) ?? []
  if (field !== undefined) return `is ${state}, but has ${field}`

  const { Move, Copies } = record
  if (Move && Move.State !== "waiting" && Move.To === undefined) return `is ${Move.State} without a target`
  return new Set(Copies.map(({ Node }) => Node)).size < Copies.length ? "has two copies on one node" : undefined
}
