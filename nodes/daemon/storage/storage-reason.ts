import type { StorageError } from "../../../raft/storage/sqlite.ts"

/** Why a manager cannot use its database, and what its operator can do about it. */
export function storageReason({ fault, path, detail, message }: StorageError): string {
  const others =
    `If the swarm has other managers, move ${path}* elsewhere and start the daemon again: ` +
    "this node keeps its identity, and gets the state from them"
  const alone = "If it was the only manager, restore a backup"
  if (fault === "damaged") return `${path}: ${detail}. ${others}. ${alone}`
  if (fault === "sealed") {
    return `${path}: ${detail}. The key is in node.json: both must come from the same copy of the data directory. ${others}`
  }
  return message
}
