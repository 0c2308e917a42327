import { readFileSync } from "../../core/platform/files.ts"

/** What a node has at a path. */
export interface NodeFolder {
  /** Absent if there is nothing. */
  readonly ID?: string
}

/** Equal only for one folder on one running Linux host. A copy has another inode, and a cloned host another boot ID. */
export const folderId = ({ dev, ino }: { readonly dev: bigint; readonly ino: bigint }): string =>
  `${readFileSync("/proc/sys/kernel/random/boot_id", "utf8").trim()}:${dev}:${ino}`

export const simulatedFolderError = "a simulated node cannot mount a real folder"
