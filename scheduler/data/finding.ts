// What a change does to data, as the API reports it.

/**
 * What a service may lose when one of its mounts changes.
 * - "data": what it has stored there.
 * - "possible data": it can write there, before or after the change, but nothing is known to be left behind.
 * - "files": only files that the cluster would not keep anyway.
 */
export type Stake = "data" | "possible data" | "files"

/** A finding that a service would see nothing at `Target`, or other data. */
export type TakenData = {
  readonly Service: string
  readonly Target: string
  /** The volume or host folder that the service has at `Target` now, if that is known. */
  readonly Volume?: string
  readonly Stake: Stake
} & ({ readonly Kind: "loses" } | { readonly Kind: "swaps"; readonly With: string })

/**
 * A finding that several tasks would write to one volume ("second writer"), or that services which have to share a node
 * cannot ("apart").
 */
export interface DataConflict {
  readonly Kind: "second writer" | "apart"
  readonly Services: ReadonlyArray<string>
  readonly Volume: string
  readonly Message: string
}

export type DataFinding = TakenData | DataConflict

export const takesData = (finding: DataFinding): finding is TakenData =>
  finding.Kind === "loses" || finding.Kind === "swaps"
