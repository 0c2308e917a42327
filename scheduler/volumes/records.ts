import type { ExpectedCopy, FoundMark } from "../../core/model/data/volume-mark.ts"
import { wrongChange } from "../../core/model/data/volume-state.ts"
import { nodeName } from "../../core/model/node.ts"
import type {
  CopyAge,
  HomeIdentity,
  MoveOutcome,
  VolumeCopy,
  VolumeMove,
  VolumeRecord,
  VolumeUser,
} from "../../core/model/volume.ts"
import { checkInvariant, unstoppableCall } from "../../core/store/assertions.ts"
import type { Reader } from "../../core/store/reader.ts"
import type { Transaction } from "../../core/store/transaction.ts"

/**
 * Changes fields of a volume's record, and creates the record if needed. It writes only if a field differs, so that
 * loops can repeat their decisions.
 */
export function changeVolume(tx: Transaction, name: string, fields: Partial<VolumeRecord>): VolumeRecord {
  const record = tx.get("volumes", name) ?? tx.create("volumes", { ID: name, Epoch: 0, Copies: [], Users: [] })
  const before = new Map<string, unknown>(Object.entries(record))
  const isSame = Object.entries(fields).every(
    ([key, value]) => JSON.stringify(value) === JSON.stringify(before.get(key)),
  )
  if (isSame) return record

  const changed = { ...record, ...fields }
  const wrong = wrongChange(record, changed)
  checkInvariant(tx, wrong === undefined, `volume ${name} ${wrong}`, changed)
  return tx.update("volumes", changed)
}

export function changeMove(tx: Transaction, { ID, Move }: VolumeRecord, fields: Partial<VolumeMove>): void {
  if (Move) changeVolume(tx, ID, { Move: { ...Move, ...fields } })
}

/** The most copies that a record keeps. A task that has run on many nodes leaves one on each. */
export const copies_max = 50

export const withCopy = (copies: ReadonlyArray<VolumeCopy>, copy: VolumeCopy): ReadonlyArray<VolumeCopy> =>
  [...withoutCopy(copies, copy.Node), copy].slice(-copies_max)

export const withoutCopy = (copies: ReadonlyArray<VolumeCopy>, nodeId: string): ReadonlyArray<VolumeCopy> =>
  copies.filter(({ Node }) => Node !== nodeId)

export const copyOn = ({ Copies }: VolumeRecord, nodeId: string | undefined): VolumeCopy | undefined =>
  Copies.find(({ Node }) => Node === nodeId)

export const ageOf = (mark: FoundMark): CopyAge | undefined =>
  typeof mark === "object" ? { Generation: mark.generation, Revision: mark.revision ?? 0 } : undefined

/** Clears the fields that describe only a record's present home. */
const ofHome = {
  Fixed: undefined,
  NewBy: undefined,
  Query: undefined,
  Surveyed: undefined,
  Missing: undefined,
  Stuck: undefined,
  Unconfirmed: undefined,
  Doubt: undefined,
  IsStillInUse: undefined,
  Replaced: undefined,
  Older: undefined,
  Identity: undefined,
} as const

/** The fields that make a node the volume's home. `former` is the kind of copy that the present home's data becomes. */
export function newHome(
  { timestamp }: Transaction,
  record: VolumeRecord,
  nodeId: string,
  former: VolumeCopy["Kind"],
): Partial<VolumeRecord> {
  const { Home, Since, Copies, Epoch, Missing, Older } = record
  if (Home === nodeId) return ofHome
  const Age = Missing ? Older : ageOf(expectedCopy(record)?.mark)
  const leavesCopy = Home !== undefined && (!Missing || Older !== undefined)
  const all = leavesCopy ? withCopy(Copies, { Node: Home, Kind: former, AsOf: timestamp, Since, Age }) : Copies
  return { ...ofHome, Home: nodeId, Since: timestamp, Epoch: Epoch + 1, Copies: withoutCopy(all, nodeId) }
}

export const awayFromHome = (users: ReadonlyArray<VolumeUser>): ReadonlyArray<VolumeUser> =>
  users.map((user) => ({ ...user, AtHome: undefined }))

/** The fields that leave a record without a home. */
export const noHome = ({ Users }: VolumeRecord): Partial<VolumeRecord> => ({
  ...ofHome,
  Home: undefined,
  Since: undefined,
  Users: awayFromHome(Users),
})

/** The volumes that are in the same attempt of a move as this one, itself included. */
export function movingTogether(reader: Reader, record: VolumeRecord): ReadonlyArray<VolumeRecord> {
  const { Move } = record
  if (Move === undefined) return []
  return Move.Volumes.flatMap((name) => {
    const other = reader.get("volumes", name)
    return other?.Move?.ID === Move.ID ? [other] : []
  })
}

/** Ends the move of a volume, and by default of those that move with it. */
export function endMove(
  tx: Transaction,
  record: VolumeRecord,
  outcome: Pick<MoveOutcome, "Result" | "Error">,
  members: ReadonlyArray<VolumeRecord> = movingTogether(tx, record),
): void {
  if (record.Move === undefined) return
  const { From, To, StartedAt, Reason } = record.Move
  const WasRequested = Reason === "request" || undefined
  const LastMove = { ...outcome, From, To, StartedAt, EndedAt: tx.timestamp, WasRequested }
  const end = (): void => {
    for (const member of members) {
      const SetAside = member.Move?.IsInstalled && member.Move.Aside
      changeVolume(tx, member.ID, { ...afterAttempt(member), Move: undefined, LastMove: { ...LastMove, SetAside } })
    }
  }
  // The cancellation goes through even if an assertion fails, since the mover also cancels here when a user ends a
  // drain.
  if (outcome.Result === "cancelled") unstoppableCall(tx, { Kind: "volume", Name: record.ID }, end)
  else end()
}

/**
 * The changes to a volume's record when an attempt to move it ends. The last pass of a move marks the source's copy as
 * outdated, so a source that stays the volume's home needs a new generation.
 */
export const afterAttempt = (record: VolumeRecord): Partial<VolumeRecord> =>
  record.Move?.State === "finishing" && !record.Unconfirmed ? nextGeneration(record, record.Epoch, "own") : {}

/** The fields that keep a volume's identity and raise its generation, for the home of `Epoch`. */
export function nextGeneration(
  record: VolumeRecord,
  Epoch: number,
  Adopts: HomeIdentity["Adopts"],
  Revision = record.Identity?.Revision,
): Partial<VolumeRecord> {
  const expected = expectedCopy(record)
  if (expected === undefined) return {}
  const { id: ID, generation } = expected.mark
  // Without a mark, the node could not recognize its copy later.
  const isUnmarked = Adopts === "own" && record.Identity?.Adopts === "any"
  return { Identity: { ID, Epoch, Revision, Adopts: isUnmarked ? "any" : Adopts }, Generation: generation + 1 }
}

/** The copy that the home must have. Undefined while the volume has no identity. */
export function expectedCopy({
  Identity,
  Epoch,
  Fixed,
  NewBy,
  Generation = 0,
}: VolumeRecord): ExpectedCopy | undefined {
  if (!Fixed || Identity?.Epoch !== Epoch) return undefined
  const adopts = Identity.Adopts === "any" && NewBy ? "new" : Identity.Adopts
  const { ID: id, Revision: revision, CreatedAt: createdAt } = Identity
  return {
    mark: { id, generation: Generation, ...(revision && { revision }) },
    ...(adopts && { adopts }),
    ...(createdAt && { createdAt }),
  }
}

/** Whether a move has yet to stop the volume's tasks, so that they may run at the home. */
export const isBeforeStop = (move: VolumeMove | undefined): boolean =>
  move?.State === "waiting" || move?.State === "copying"

export function hostOf(reader: Reader, nodeId: string | undefined): string {
  const node = reader.get("nodes", nodeId ?? "")
  return node ? nodeName(node) : "a removed node"
}

/** Whether some node is unknown, as every node is after an election until it has registered. */
export const hasUnknownNodes = (reader: Reader): boolean =>
  [...reader.all("nodes")].some(({ Status }) => Status.State === "unknown")
