// A database's data that several nodes can reach. The rules are in scheduler/folders/network-storage.ts.

import { cleanPath } from "../../go/path.ts"
import type { FolderFacts } from "./folders.ts"

export interface NetworkData {
  /** A volume's name, or a host folder's path. */
  readonly Name: string
  /** Where the data directory is: below a volume's share, or below the folder's real path. */
  readonly Directory: string
  /** Set if the data directory is unknown, and may be anywhere at or below `Directory`. */
  readonly MayBeBelow?: true
  /** For a host folder: its facts on the server's node. */
  readonly Facts?: FolderFacts
}

const networkTypes = [
  /^(nfs4?|cifs|smb3|ceph|lustre|gpfs|beegfs|gfs2|ocfs2|afs|9p|virtiofs)$/,
  /^(fuse\.)?(glusterfs|ceph(-fuse)?|sshfs|juicefs|seaweedfs|mfs|s3fs|gcsfuse|rclone)$/,
]

export const isNetworkFileSystem = (type: string): boolean => networkTypes.some((types) => types.test(type))

/** The longest share in a node's report. */
export const share_max = 255

/** The network share that a volume of the driver `local` mounts, such as "nas:/export/db", without credentials. */
export function shareOf(
  driver: string | undefined,
  options: Readonly<Record<string, string>> = {},
): string | undefined {
  const { type = "", device = "", o = "" } = options
  if ((driver || "local") !== "local" || !isNetworkFileSystem(type)) return undefined
  const [, named = "", path = ""] = /^\/\/([^/]+)(.*)/s.exec(device) ?? /^(?:([^/]*):)?(.*)/s.exec(device) ?? []
  const server = /(?:^|,)addr=([^,]+)/.exec(o)?.[1] ?? named
  return `${server}:${cleanPath(`/${path}`)}`.replace(/[\p{Cc}\p{Cs}]/gu, "?").slice(0, share_max)
}
