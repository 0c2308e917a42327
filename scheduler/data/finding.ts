// What a change does to data, as the API reports it.

/**
 * What a service has in a place that changes. "data": what it has stored. "possible data": it can write there, before
 * or after the change, but nothing is known to be left behind. "files": nothing that the cluster would keep for it.
 */
export type Stake = "data" | "possible data" | "files"

/** A finding that a service would see nothing at `Target`, or other data. */
export type TakenData = {
  readonly Service: string
  readonly Target: string
  /** The volume or the node's folder that it has there now, if that is known. */
  readonly Volume?: string
  readonly Stake: Stake
} & ({ readonly Kind: "loses" } | { readonly Kind: "swaps"; readonly With: string })

/**
 * A finding that tasks would write to one volume beside each other, or services that need one node could not be on one.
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
