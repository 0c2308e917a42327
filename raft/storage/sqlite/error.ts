import { sqliteCodeOf } from "./node-sqlite.ts"

/**
 * Why a storage failed.
 * - full: no room on the disk.
 * - read-only: the file, its folder or its file system cannot be written.
 * - locked: another process has the file.
 * - sealed: what is stored is sealed, and the key is missing or wrong.
 * - damaged: what is stored is not what was saved. Acknowledged entries may be gone: this member must not continue with
 *   it.
 * - newer: a later release of this package wrote it.
 * - failed: the disk or the file system refused in another way. What is durable is not known until the file is opened
 *   again.
 */
export type StorageFault = "full" | "read-only" | "locked" | "sealed" | "damaged" | "newer" | "failed"

/**
 * A failed read or write of the storage. The message says what to do. A failed write must not be treated as durable.
 */
export class StorageError extends Error {
  override readonly name = "StorageError"
  readonly _tag = "StorageError"
  readonly fault: StorageFault
  /** Path of the database. */
  readonly path: string
  /** What is wrong, without the advice, for programs that give their own. */
  readonly detail: string

  constructor(fault: StorageFault, path: string, detail: string, options?: ErrorOptions) {
    super(`${path}: ${detail}. ${advice[fault](path)}`, options)
    this.fault = fault
    this.path = path
    this.detail = detail
  }
}

const advice: { readonly [Fault in StorageFault]: (path: string) => string } = {
  full: () => "Free some disk space; nothing that was acknowledged is lost",
  "read-only": () => "Make the file and its folder writable for this user; nothing that was acknowledged is lost",
  locked: () => "Stop the other process first: only one process may run this member",
  sealed: () => "Provide the key that it was encrypted with; nothing that was acknowledged is lost",
  damaged: (path) =>
    `What this member had acknowledged may be lost, so it must not vote or count any more. Recover from its peers: remove this member from the group, move ${path}* elsewhere, and let it join again as a new member`,
  newer: () => "Open it with the release that wrote it, or with a later one; nothing that was acknowledged is lost",
  failed: () => "Check the system log for disk errors, then restart the member, which verifies its data",
}

/**
 * Converts errors of the disk, the file system and SQLite to StorageError, and returns others unchanged. `otherwise`: the fault for SQLite errors
 * that are not about the disk; without it, they are returned unchanged, too.
 */
export function storageErrorOf(error: unknown, path: string, otherwise?: StorageFault): unknown {
  const sqlite = sqliteCodeOf(error)
  const code = sqlite ?? systemCodeOf(error)
  if (!(error instanceof Error) || code === undefined) return error
  const fault = faultOf(code) ?? (sqlite === undefined ? "failed" : otherwise)
  return fault === undefined ? error : new StorageError(fault, path, `${error.message} (${code})`, { cause: error })
}

const systemCodeOf = (error: unknown): string | undefined =>
  error instanceof Error && "syscall" in error && "code" in error && typeof error.code === "string"
    ? error.code
    : undefined

const faultOf = (code: string): StorageFault | undefined => faults.find(([pattern]) => pattern.test(code))?.[1]

const faults: ReadonlyArray<readonly [RegExp, StorageFault]> = [
  [/^(SQLITE_FULL|ENOSPC|EDQUOT)$/, "full"],
  [/^(SQLITE_READONLY.*|SQLITE_PERM|SQLITE_CANTOPEN.*|EROFS|EACCES|EPERM)$/, "read-only"],
  [/^(SQLITE_BUSY.*|SQLITE_LOCKED.*|SQLITE_PROTOCOL)$/, "locked"],
  [/^(SQLITE_CORRUPT.*|SQLITE_NOTADB|SQLITE_IOERR_DATA|SQLITE_IOERR_CORRUPTFS|SQLITE_IOERR_SHORT_READ)$/, "damaged"],
  [/^(SQLITE_IOERR.*|SQLITE_NOMEM|SQLITE_NOLFS|SQLITE_INTERNAL)$/, "failed"],
]
