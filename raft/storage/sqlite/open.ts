import { accessSync, chmodSync, closeSync, constants, existsSync, openSync, statSync } from "node:fs"
import type { Database } from "./database.ts"
import { openSqlite } from "./driver.ts"
import { StorageError } from "./error.ts"
import { Mark } from "./mark.ts"
import { sqliteCodeOf } from "./node-sqlite.ts"
import { migrate, schemaVersion } from "./schema.ts"
import { checkSeal, type Sealing } from "./sealing.ts"
import { readState, type StateRow } from "./state-row.ts"

export interface Opened {
  readonly database: Database
  readonly mark: Mark
  readonly state: StateRow
}

/** Opens or creates the database, and checks that all acknowledged saves are in it. */
export function openDatabase(path: string, timeout_ms: number, sealing: Sealing | undefined): Opened {
  try {
    return openLocking("NORMAL", path, timeout_ms, sealing)
  } catch (error) {
    if (sqliteCodeOf(error) !== "SQLITE_IOERR_SHMSIZE") throw error
    // The disk has no room for the WAL's index. This mode keeps it in memory, but locks other readers out.
    return openLocking("EXCLUSIVE", path, timeout_ms, sealing)
  }
}

function openLocking(
  mode: "NORMAL" | "EXCLUSIVE",
  path: string,
  timeout_ms: number,
  sealing: Sealing | undefined,
): Opened {
  const markPath = `${path}-mark`
  const marked = Mark.read(markPath)
  const database = openSqlite(path, { timeout: timeout_ms })
  try {
    database.pragma(`locking_mode = ${mode}`)
    configure(database, path)
    const found = migrate(database)
    if (found > schemaVersion) {
      throw new StorageError(
        "newer",
        path,
        `it has format ${found}, and this release reads formats up to ${schemaVersion}`,
      )
    }
    const state = readState(database)
    if (state === "damaged") throw new StorageError("damaged", path, "the row of raft_state is not as it was written")
    checkMark(path, marked, state.saves)
    if (!checkSeal(database, sealing)) throw new StorageError("sealed", path, "it is encrypted with another key")
    if (typeof marked === "number" && state.saves > marked) flushLastSave(database)
    return { database, mark: Mark.open(markPath, state.saves, marked === undefined), state }
  } catch (error) {
    database.close()
    throw error
  }
}

/**
 * Writes the last save again with a checkpoint, after the last process exited during it or its flush failed. The save
 * may be only in the kernel's cache, and the member is about to acknowledge it.
 */
function flushLastSave(database: Database): void {
  try {
    database.pragma("wal_checkpoint(PASSIVE)")
  } catch (error) {
    // A member must start on a full disk. The checkpoint has flushed the WAL before it ran out of space.
    if (sqliteCodeOf(error) !== "SQLITE_FULL") throw error
  }
}

/** The WAL's size at an automatic checkpoint. This is SQLite's default of 1,000 pages of 4 KiB. */
const checkpoint_bytes = 4_096_000

function configure(database: Database, path: string): void {
  // Use small pages, because each save rewrites several whole ones. An existing database keeps its page size.
  database.pragma("page_size = 2048")
  const mode = database.pragma("journal_mode = WAL", { simple: true })
  // Without WAL, every commit would take several flushes, and readers would stop the member.
  if (mode !== "wal") throw new StorageError("read-only", path, `sqlite keeps its journal as "${mode}", not as WAL`)
  // With FULL, a commit is on the disk when it returns.
  database.pragma("synchronous = FULL")
  // On macOS, a plain fsync leaves the data in the drive's cache. Elsewhere this changes nothing.
  database.pragma("fullfsync = ON")
  const page_bytes = Number(database.pragma("page_size", { simple: true }))
  database.pragma(`wal_autocheckpoint = ${Math.floor(checkpoint_bytes / page_bytes)}`)
  // Without a limit, the WAL keeps the size of the largest transaction. This one is just above its size at a usual
  // checkpoint.
  database.pragma(`journal_size_limit = ${4 * 1024 * 1024}`)
}

function checkMark(path: string, marked: number | "damaged" | undefined, saves: number): void {
  if (marked === "damaged") throw new StorageError("damaged", path, `${path}-mark holds no number of saves`)
  if (marked === undefined && saves > 0) {
    throw new StorageError(
      "damaged",
      path,
      `${path}-mark is missing, so whether all ${saves} saves are here is not known`,
    )
  }
  if (marked !== undefined && marked > saves) {
    throw new StorageError("damaged", path, `${marked} saves were acknowledged, and only ${saves} are here`)
  }
}

/** Makes the files readable for their owner only, existing ones, too. SQLite gives new files beside the database the same mode. */
export function makePrivate(path: string): void {
  // Existing files are not opened, because closing any descriptor of a file releases all of this process's locks on it,
  // including those of an open storage.
  for (const file of [path, `${path}-lock`]) {
    if (statSync(file, { throwIfNoEntry: false })?.isFile()) accessSync(file, constants.W_OK)
    else closeSync(openSync(file, "a", 0o600))
  }
  for (const suffix of ["", "-lock", "-mark", "-wal", "-shm"]) {
    if (existsSync(path + suffix)) chmodSync(path + suffix, 0o600)
  }
}
