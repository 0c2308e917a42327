/** Says which data a copy of a volume holds. Its node keeps it beside the files, and it is removed with the volume. */
export interface CopyMark {
  /**
   * The data's identity, shared by copies that descend from each other by moves. Choosing a copy by hand starts a new
   * one.
   */
  readonly id: string
  /** A counter that grows whenever a copy becomes the home. */
  readonly generation: number
  /**
   * A counter that grows while tasks write. It is on disk before the managers learn of it, so only an outdated disk is
   * behind them.
   */
  readonly revision?: number
  /** Set once a move has taken the data from here. `digest` shows whether the files have changed since. */
  readonly left?: { readonly at: string; readonly digest: string }
}

/**
 * The mark (the file `drydock.json`) that a node has found beside a volume, "none" if there is none, or undefined if
 * the node cannot read marks.
 */
export type FoundMark = CopyMark | "none" | undefined

/**
 * The copy of a volume beside which its home node may write the mark (`drydock.json`): the one that is there now
 * ("any"), the one that the first container will create ("new"), or only one that has the same identity already
 * ("own").
 */
export type Adoption = "any" | "new" | "own"

/** What the managers expect at a volume's home. */
export interface ExpectedCopy {
  readonly mark: CopyMark
  /**
   * Which copy of the volume its home node may stamp with `mark`. Cleared once that node reports a copy with this mark.
   */
  readonly adopts?: Adoption | undefined
  /** When the engine created the copy, for a node that cannot read marks. */
  readonly createdAt?: number
}

/** Whether a node without marks has a volume of the expected name that was created at another time. */
export const isRecreated = (
  { createdAt }: { readonly createdAt?: number },
  expected: ExpectedCopy | undefined,
): boolean => createdAt !== undefined && createdAt !== (expected?.createdAt ?? createdAt)

/**
 * How a copy compares with the expected one. "superseded" means that the disk knows of a later move than the managers
 * do.
 */
export type CopyVerdict = "current" | "adoptable" | "superseded" | "other"

/**
 * Judges whether the volume at a home holds the expected data. On a node without marks, only `isRecreated` can
 * tell.
 */
export function judgeCopy(found: FoundMark, { mark, adopts }: ExpectedCopy): CopyVerdict {
  if (found === undefined) return "current"
  if (found === "none" || found.id !== mark.id) return adopts === "any" || adopts === "new" ? "adoptable" : "other"
  if (isBehind(found, mark)) return "other"
  if (found.generation < mark.generation) return adopts ? "adoptable" : "other"
  return found.generation > mark.generation || found.left ? "superseded" : "current"
}

/** Whether a copy lacks writes that the revision of `mark` includes. */
export const isBehind = (found: FoundMark, mark: CopyMark): boolean =>
  leadsTo(found, mark) && (found.revision ?? 0) < (mark.revision ?? 0)

/**
 * The mark (`drydock.json`) that a volume's home node writes before it reports on its copy, if any. `advances` says
 * that tasks write to the copy.
 */
export function markToWrite(found: FoundMark, expected: ExpectedCopy, advances: boolean): CopyMark | undefined {
  const verdict = judgeCopy(found, expected)
  const advanced = (mark: CopyMark): CopyMark => ({ ...mark, revision: (mark.revision ?? 0) + 1 })
  if (verdict === "adoptable") return advances ? advanced(expected.mark) : expected.mark
  return advances && verdict === "current" && typeof found === "object" ? advanced(found) : undefined
}

/**
 * A volume with its mark, the file `drydock.json` that identifies its data. A node reports these after each
 * registration.
 */
export interface MarkedVolume {
  readonly name: string
  readonly mark: CopyMark
}

export const markedVolumes_max = 1_000

/** Whether a copy has the identity of `mark`, and no later generation. */
export const leadsTo = (found: FoundMark, mark: CopyMark | undefined): found is CopyMark =>
  typeof found === "object" && found.id === mark?.id && found.generation <= mark.generation

/**
 * The digest that a copy must still have if the copy with `mark` is to replace it. Undefined if it is not an ancestor.
 */
export const ancestorDigest = (found: FoundMark, mark: CopyMark | undefined): string | undefined =>
  leadsTo(found, mark) && found.generation !== mark?.generation ? found.left?.digest : undefined

/** The name under which a move keeps a volume that is in its way. */
export const asideName = (name: string, moveId: string): string => `${name.slice(0, 240)}.aside-${moveId.slice(0, 8)}`
