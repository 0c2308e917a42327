import { naturalCompare } from "../../core/go/natural-order.ts"
import type { ClusterStatus, ReleaseView } from "../../nodes/protocol/status.ts"

export interface ReleaseRow extends ReleaseView {
  /** Whether the stack is currently at this release. */
  readonly isLatest: boolean
}

/** The rows of the releases, by stack, and in each the newest first. */
export const releaseRows = ({ releases = [] }: ClusterStatus): ReadonlyArray<ReleaseRow> =>
  releases
    .toSorted((a, b) => naturalCompare(a.Stack, b.Stack) || b.Number - a.Number)
    .map((release, index, all) => ({ ...release, isLatest: all[index - 1]?.Stack !== release.Stack }))
