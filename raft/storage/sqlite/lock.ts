import { truncateSync } from "node:fs"
import type { Database } from "./database.ts"
import { openSqlite } from "./driver.ts"
import { sqliteCodeOf } from "./node-sqlite.ts"

/**
 * Locks out other processes that run the same member, until the result is closed or the process ends. Locks an empty database beside the real
 * one, which stays readable for others.
 */
export function lockBeside(path: string): Database {
  const file = `${path}-lock`
  try {
    return locked(file)
  } catch (error) {
    if (sqliteCodeOf(error) !== "SQLITE_NOTADB") throw error
    // The lock file holds no data, so a damaged one can simply be emptied.
    truncateSync(file)
    return locked(file)
  }
}

function locked(file: string): Database {
  const lock = openSqlite(file, { timeout: 0 })
  try {
    // The lock file is never written, so it needs no journal on disk to roll back after a crash.
    lock.pragma("journal_mode = MEMORY")
    lock.exec("BEGIN EXCLUSIVE")
    return lock
  } catch (error) {
    lock.close()
    throw error
  }
}
