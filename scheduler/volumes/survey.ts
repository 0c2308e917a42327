import { type CopyMark, isBehind } from "../../core/model/data/volume-mark.ts"
import type { VolumeReport } from "../../core/model/data/volume-orders.ts"
import type { Doubt, VolumeCopy, VolumeRecord, VolumeUser } from "../../core/model/volume.ts"
import type { Reader } from "../../core/store/reader.ts"
import type { Transaction } from "../../core/store/transaction.ts"
import { mayBeAlive } from "../tasks.ts"
import { bindingOf } from "./binding.ts"
import { ageOf, changeVolume, copyOn, expectedCopy, hostOf, newHome, noHome, withCopy, withoutCopy } from "./records.ts"

/** The nodes' answers, by node ID. Nodes that are down have not answered, so what is known of them stays. */
type Answers = ReadonlyMap<string, Pick<VolumeReport, "state" | "engine" | "mark" | "isEmpty" | "share">>

/** A volume that a node has reported. */
interface Found {
  readonly nodeId: string
  readonly mark: CopyMark | undefined
  /** Whether the volume has neither files nor a mark, so that a container has only caused the engine to create it. */
  readonly isBlank: boolean
}

/** Uses the answers of all nodes to locate a volume that has no home, or an unconfirmed one. */
export function finishSurvey(tx: Transaction, name: string, id: string, answers: Answers): void {
  const record = tx.get("volumes", name)
  if (record?.Query?.ID !== id || record.Query.Of !== "all") return
  const found = foundCopies(record, answers)
  const Generation = Math.max(record.Generation ?? 0, found[0]?.mark?.generation ?? 0)
  if (record.Unconfirmed) confirmByAnswers(tx, record, found, answers, Generation)
  else if (record.NotLocal) changeVolume(tx, name, { Query: undefined, Share: shareIn(answers) ?? record.Share })
  // The answers are dropped if the volume has lost its protection since the nodes were queried.
  else if (bindingOf(tx, record).policy === "per-node") changeVolume(tx, name, { Query: undefined })
  else listCandidates(tx, changeVolume(tx, name, { Generation }), found, answers)
}

const shareIn = (answers: Answers): string | undefined => [...answers.values()].find(({ share }) => share)?.share

/** Lists the copies that the nodes have reported, the highest generation first. */
function foundCopies({ Home }: VolumeRecord, answers: Answers): ReadonlyArray<Found> {
  // Nodes that share an engine see the same volume. The one on which it was last used stands for all.
  const byEngine = new Map<string, Found>()
  for (const [nodeId, { state, engine = nodeId, mark: read, isEmpty = false }] of answers) {
    if (state !== "plain" || (nodeId !== Home && byEngine.has(engine))) continue
    const mark = read === "none" ? undefined : read
    byEngine.set(engine, { nodeId, mark, isBlank: isEmpty && mark === undefined })
  }
  return [...byEngine.values()].sort((a, b) => (b.mark?.generation ?? 0) - (a.mark?.generation ?? 0))
}

/** The recorded copies, corrected by what their nodes say. */
function withFound(
  { timestamp }: Transaction,
  recorded: ReadonlyArray<VolumeCopy>,
  found: ReadonlyArray<Found>,
  answers: Answers,
): ReadonlyArray<VolumeCopy> {
  let copies: ReadonlyArray<VolumeCopy> = recorded.filter(({ Node }) => !answers.has(Node))
  for (const { nodeId: Node, mark } of found.toReversed()) {
    const known = recorded.find((copy) => copy.Node === Node)
    const isAsRecorded = known !== undefined && !(known.Kind === "kept" && mark !== undefined)
    const Age = ageOf(mark)
    if (mark?.left) copies = withCopy(copies, { Node, Kind: "kept", AsOf: mark.left.at, Age })
    else copies = withCopy(copies, isAsRecorded ? { ...known, Age } : { Node, Kind: "foreign", AsOf: timestamp, Age })
  }

  // Former homes are recorded in the order of their use, which is all that tells unmarked copies apart.
  const position = ({ Node }: VolumeCopy): number => recorded.findIndex((copy) => copy.Node === Node && copy.Since)
  return copies.toSorted((a, b) => position(a) - position(b))
}

/**
 * The first of the found copies, if no move has left it and no other has its generation. `found` is sorted by
 * generation.
 */
function newestCopy(found: ReadonlyArray<Found>): { readonly nodeId: string; readonly mark: CopyMark } | undefined {
  const [first, second] = found
  if (first?.mark === undefined || first.mark.left || second?.mark?.generation === first.mark.generation)
    return undefined
  return { nodeId: first.nodeId, mark: first.mark }
}

/** Makes a marked copy the home. Its generation grows, because it must stay above all that the record has known. */
function adoptCopy(
  tx: Transaction,
  record: VolumeRecord,
  nodeId: string,
  { id: ID, revision: Revision }: CopyMark,
): void {
  const { Epoch, Generation = 0 } = changeVolume(tx, record.ID, newHome(tx, record, nodeId, "diverged"))
  changeVolume(tx, record.ID, {
    // Whoever has used the former home belongs at this one.
    Users: record.Users.map((user) => (user.Node && user.Node === record.Home ? { ...user, Node: nodeId } : user)),
    Fixed: true,
    Identity: { ID, Epoch, Revision, Adopts: "own" },
    Generation: Generation + 1,
  })
}

function listCandidates(tx: Transaction, record: VolumeRecord, all: ReadonlyArray<Found>, answers: Answers): void {
  const { ID, Home, Since = tx.timestamp } = record
  const foreign = (Node: string, AsOf = tx.timestamp): VolumeCopy => ({ Node, Kind: "foreign", AsOf })
  const recorded = Home === undefined ? record.Copies : withCopy(record.Copies, { ...foreign(Home, Since), Since })
  // Blank volumes are ignored, because a global service leaves one on every node. But if only one node has the volume,
  // the user has probably created it there on purpose.
  const found = all.length > 1 ? all.filter(({ isBlank }) => !isBlank) : all
  let Copies = withFound(tx, recorded, found, answers)
  // The node of a live task counts as having a copy, since the task may create the volume or write to it at any moment.
  const inUse = bindingOf(tx, record).bound.flatMap((entry) =>
    entry.claim.isShared ? [] : entry.tasks.filter(mayBeAlive),
  )
  for (const { NodeID = "" } of inUse) {
    const isSharedEngine = answers.get(NodeID)?.state === "plain" && !all.some(({ nodeId }) => nodeId === NodeID)
    if (!isSharedEngine && !Copies.some(({ Node }) => Node === NodeID)) Copies = withCopy(Copies, foreign(NodeID))
  }
  const NotLocal = [...answers.values()].some(({ state }) => state === "not-local") || undefined
  const Share = shareIn(answers)
  const surveyed = changeVolume(tx, ID, { ...noHome(record), Copies, Surveyed: true, NotLocal, Share })
  const newest = newestCopy(found)
  if (newest === undefined || NotLocal || copyOn(surveyed, newest.nodeId)?.Kind !== "foreign") return
  const isLineage = Copies.length === found.length && found.every(({ mark }) => mark?.id === newest.mark.id)
  if (isLineage) adoptCopy(tx, surveyed, newest.nodeId, newest.mark)
}

/** The most nodes that are named in a sentence. */
const listed_max = 5

function confirmByAnswers(
  tx: Transaction,
  record: VolumeRecord,
  all: ReadonlyArray<Found>,
  answers: Answers,
  Generation: number,
): void {
  const { ID, Home = "" } = record
  const found = all.filter(({ isBlank }) => !isBlank)
  const copies = withFound(tx, record.Copies, found, answers)
  const answered = { Query: undefined, Copies: withoutCopy(copies, Home) }
  const confirmed = { ...answered, Unconfirmed: undefined, Doubt: undefined, IsStillInUse: undefined }
  const isProtected = bindingOf(tx, record).policy !== "per-node"
  // Only protected volumes get marks, so a later generation shows that the label was lost with the managers' state.
  if (!isProtected && Generation <= (record.Generation ?? 0))
    return void changeVolume(tx, ID, { ...confirmed, Users: warnedUsers(record, found) })
  const isOvertaken = found.some(({ nodeId, mark }) =>
    nodeId === Home ? mark?.left : mark !== undefined && mark.generation >= (record.Generation ?? 0),
  )
  if (record.IsStillInUse && !isOvertaken && Generation === (record.Generation ?? 0))
    return void changeVolume(tx, ID, confirmed)
  const protection = { Fixed: Home !== "" || undefined, Policy: isProtected ? record.Policy : "stay" } as const
  const silent = [...tx.all("nodes")].filter((node) => !answers.has(node.ID) && node.Description.Hostname !== "")
  const expected = expectedCopy(record)
  // Nothing shows how old an unmarked copy is, unless the record lists it as a former home. It is then older than the
  // present home.
  const isOfUnknownAge = ({ nodeId, mark }: Found): boolean =>
    mark === undefined && nodeId !== Home && (copyOn(record, nodeId)?.Kind ?? "foreign") === "foreign"
  const isComplete = (silent.length === 0 && !found.some(isOfUnknownAge)) || (record.IsStillInUse && !isOvertaken)
  const newest = newestCopy(found)
  if (isComplete && newest && continuesRecord(record, newest.mark, found)) {
    adoptCopy(tx, changeVolume(tx, ID, { ...protection, Generation }), newest.nodeId, newest.mark)
    return void changeVolume(tx, ID, { Copies: withoutCopy(copies, newest.nodeId) })
  }
  const isUnmarked = expected === undefined || record.Identity?.Adopts === "any"
  const isOnlyAtHome = found.every(({ nodeId, mark }) => nodeId === Home && mark === undefined)
  if (isComplete && isUnmarked && isOnlyAtHome && (found.length > 0 || record.NewBy))
    return void changeVolume(tx, ID, confirmed)
  const Silent = silent.slice(0, listed_max).map((node) => node.ID)
  const IsHomeBlank = (answers.has(Home) && !found.some(({ nodeId }) => nodeId === Home)) || undefined
  const HomeAge = ageOf(found.find(({ nodeId }) => nodeId === Home)?.mark)
  const doubt: Doubt = {
    Found: describeAnswers(tx, found, Silent),
    Newest: newest?.nodeId,
    HomeAge,
    IsHomeBlank,
    Silent,
  }
  changeVolume(tx, ID, { ...answered, ...protection, Generation, Doubt: doubt })
}

/**
 * The users of an unprotected volume after a recovery, each with the node that probably has its data. If a node has a
 * copy that the record lacks, the task has probably run there since the backup. This causes only a warning.
 */
function warnedUsers(record: VolumeRecord, found: ReadonlyArray<Found>): ReadonlyArray<VolumeUser> {
  const DataOn = found.find(({ nodeId }) => nodeId !== record.Home && !copyOn(record, nodeId))?.nodeId
  return record.Users.map((user) => (user.Node === undefined || user.DataOn ? user : { ...user, DataOn }))
}

/**
 * Whether the newest mark follows from the record through moves alone. Another identity means that somebody chose a
 * copy by hand.
 */
function continuesRecord(record: VolumeRecord, newest: CopyMark, found: ReadonlyArray<Found>): boolean {
  const { id, generation } = newest
  const expected = expectedCopy(record)
  if (expected === undefined)
    return generation >= (record.Generation ?? 0) && found.every(({ mark }) => mark?.id === id)
  return id === expected.mark.id && generation >= expected.mark.generation && !isBehind(newest, expected.mark)
}

function describeAnswers(reader: Reader, found: ReadonlyArray<Found>, silent: ReadonlyArray<string>): string {
  const copies = found.slice(0, listed_max).map(({ nodeId, mark }) => {
    const host = hostOf(reader, nodeId)
    if (mark === undefined) return `${host} has a copy of unknown age`
    const left = mark.left ? ` (moved away at ${mark.left.at.replace(/\.\d+Z$/, "Z")})` : ""
    return `${host} has generation ${mark.generation}${left}`
  })
  const unanswered = silent.length > 0 ? `; no answer from ${silent.map((id) => hostOf(reader, id)).join(", ")}` : ""
  return `${copies.join(", ") || "no copy was found"}${unanswered}`
}
