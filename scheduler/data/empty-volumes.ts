// Decides when a deploy may trust a node's report that a volume is empty.

import type { ShownVolume } from "../volumes/view.ts"
import { type DataFinding, takesData } from "./finding.ts"

const takes = (finding: DataFinding, { Name }: ShownVolume): boolean =>
  takesData(finding) && finding.Stake === "data" && finding.Volume === Name

/**
 * The anonymous volumes that a deploy would drop, and that are worth checking for being empty. Volumes without a record
 * are left out, because nothing would keep them.
 */
export const worthAsking = (
  findings: ReadonlyArray<DataFinding>,
  volumes: ReadonlyArray<ShownVolume>,
): ReadonlyArray<ShownVolume> =>
  volumes.filter((volume) => mayProveEmpty(volume) && findings.some((finding) => takes(finding, volume)))

export const mayProveEmpty = (volume: ShownVolume): boolean => volume.Origin?.Kind === "anonymous" && isAtHome(volume)

/**
 * Whether a volume's data is known to be at its home. If not, the home may have an empty volume of that name while the
 * data is elsewhere.
 */
const isAtHome = ({ IsMissing, IsUnconfirmed, Move, Import, WithoutData }: ShownVolume): boolean =>
  !IsMissing && !IsUnconfirmed && !Move && !Import && !WithoutData

export const stillAtStake = (
  findings: ReadonlyArray<DataFinding>,
  empty: ReadonlyArray<ShownVolume>,
): ReadonlyArray<DataFinding> => findings.filter((finding) => !empty.some((volume) => takes(finding, volume)))
