import type { FoundMark } from "../../core/model/data/volume-mark.ts"
import type { CopyAge, VolumeCopy, VolumeRecord } from "../../core/model/volume.ts"
import type { Reader } from "../../core/store/reader.ts"
import type { Transaction } from "../../core/store/transaction.ts"
import { bindingOf } from "./binding.ts"
import { ageOf, changeVolume, copyOn, withCopy } from "./records.ts"
import { acceptsNode, liveUsers, nodesUsedBy } from "./users.ts"

/* Finds and records the copies of a volume that could replace its home. */

/** Whether a protected volume may now exist only in its other copies. */
export function lacksHome(reader: Reader, { Home = "", Fixed, Missing, Surveyed, Unconfirmed }: VolumeRecord): boolean {
  if (Unconfirmed) return true
  if (!Fixed) return Surveyed === true
  return Missing === true || (reader.get("nodes", Home)?.Status.State ?? "down") === "down"
}

/**
 * The nodes that have not registered since a recovery. They may have any volume, because the managers know only their
 * earlier state.
 */
export const unseenNodes = (reader: Reader): ReadonlyArray<string> =>
  [...reader.all("nodes")]
    .filter(({ Status, Description }) => Status.IsUnseen && Description.Hostname)
    .map(({ ID }) => ID)

/** Records the copy that a node has reported. The record lacks it if the node has joined again, under a new ID. */
export function noteCopy(tx: Transaction, name: string, Node: string, mark: FoundMark): void {
  const record = tx.get("volumes", name)
  if (record === undefined || mark === undefined || !(record.Fixed || lacksHome(tx, record))) return
  const { Home, Move, Copies } = record
  if (Node === Home || Node === Move?.From || Node === Move?.To) return

  const Age = ageOf(mark)
  const known = copyOn(record, Node)
  if (known) changeVolume(tx, name, { Copies: Copies.map((copy) => (copy === known ? { ...copy, Age } : copy)) })
  else if (mark !== "none") {
    const copy: VolumeCopy = { Node, Kind: mark.left ? "kept" : "diverged", AsOf: mark.left?.at ?? tx.timestamp, Age }
    // A new copy shows that the answers behind a doubt were incomplete, so the doubt is cleared and the nodes are
    // queried again.
    changeVolume(tx, name, { Copies: withCopy(Copies, copy), Doubt: undefined })
  }
}

/** A copy that `volume use` can choose. `copy` is absent for what the home itself has. */
export interface Candidate {
  readonly nodeId: string
  readonly age: CopyAge | undefined
  readonly copy?: VolumeCopy
}

/**
 * The copies that could replace a home, the newest first. Copies without marks come last, starting with the most recent
 * home.
 */
export function candidatesOf(reader: Reader, record: VolumeRecord): ReadonlyArray<Candidate> {
  const { Home, Copies, Doubt, Replaced, Older } = record
  const all: Array<Candidate> = Copies.toReversed().map((copy) => ({ nodeId: copy.Node, age: copy.Age, copy }))
  const hasFiles = Doubt ? !Doubt.IsHomeBlank : Replaced === "with files"
  if (Home !== undefined && hasFiles) all.unshift({ nodeId: Home, age: Doubt ? Doubt.HomeAge : Older })

  const wasHome = ({ copy }: Candidate): number =>
    Number(copy ? copy.Kind !== "foreign" || copy.Since !== undefined : Doubt !== undefined)
  const isUp = ({ nodeId }: Candidate): number => Number(reader.get("nodes", nodeId)?.Status.State !== "down")
  // A node that is up is preferred, since a host that has rejoined has the same copy as its former node. Former homes
  // without marks differ, so they keep their order.
  const preferUp = (a: Candidate, b: Candidate): number => (a.age === undefined && wasHome(a) ? 0 : isUp(b) - isUp(a))
  return all
    .filter(({ nodeId }) => reader.get("nodes", nodeId))
    .sort((a, b) => compareAges(b.age, a.age) || wasHome(b) - wasHome(a) || preferUp(a, b))
}

export const compareAges = (a: CopyAge | undefined, b: CopyAge | undefined): number =>
  (a?.Generation ?? 0) - (b?.Generation ?? 0) || (a?.Revision ?? 0) - (b?.Revision ?? 0)

/**
 * The copies that may be the data of a volume without a home. If the protection is implied, two kinds of unmarked copy
 * are left out: those on nodes that the owners' constraints exclude, and, if several remain, those on nodes where
 * another service has mounted the volume. A global log shipper, for example, leaves one on every node.
 */
export function copiesToChooseFrom(reader: Reader, record: VolumeRecord): ReadonlyArray<VolumeCopy> {
  const { owners, isImplied } = bindingOf(reader, record)
  if (!isImplied) return record.Copies

  const isMarked = ({ Age }: VolumeCopy): boolean => Age !== undefined
  const usable = record.Copies.filter(
    (copy) => isMarked(copy) || owners.every(({ service }) => acceptsNode(service, reader.get("nodes", copy.Node))),
  )
  if (usable.length < 2) return usable
  const others = liveUsers(reader, record).filter(({ user }) => !owners.some((owner) => owner.user === user))
  const used = new Set(
    others.flatMap((user) => [...nodesUsedBy(reader, user), ...Object.values(user.user.Nodes ?? {})]),
  )
  return usable.filter((copy) => isMarked(copy) || !used.has(copy.Node))
}
