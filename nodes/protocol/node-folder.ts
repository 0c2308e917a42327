import type { FolderState } from "../../core/model/data/folders.ts"
import { readFileSync } from "../../core/platform/files.ts"

/** What a node has at a path. */
export interface NodeFolder {
  readonly State: FolderState
  readonly IsSimulated?: true
  /** The folder's `folderId`. Absent if the folder is missing, unknown or simulated. */
  readonly ID?: string
}

/**
 * An ID that is equal only for the same folder on the same running Linux host. A copy has another inode, and a cloned
 * host another boot ID.
 */
export const folderId = ({ dev, ino }: { readonly dev: bigint; readonly ino: bigint }): string =>
  `${readFileSync("/proc/sys/kernel/random/boot_id", "utf8").trim()}:${dev}:${ino}`
