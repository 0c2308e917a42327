import { reportUnless } from "../../../core/unexpected.ts"
import type { Database, Statement } from "../../../raft/storage/sqlite.ts"

/** Less free space than this is not worth a rewrite, because the log soon grows into it again. */
const free_bytes_min = 8 * 1024 * 1024

/** The most data that a running manager rewrites. Its saves wait meanwhile. */
const running_bytes_max = 8 * 1024 * 1024

/** Shrinks a database file that is mostly free space. SQLite reuses free pages, but never returns them by itself. */
export class Vacuum {
  readonly #database: Database
  readonly #page_bytes: number
  readonly #freePages: Statement
  readonly #pages: Statement
  #hasFailed = false

  constructor(database: Database) {
    this.#database = database
    this.#page_bytes = Number(database.pragma("page_size", { simple: true }))
    this.#freePages = database.prepare("PRAGMA freelist_count").pluck()
    this.#pages = database.prepare("PRAGMA page_count").pluck()
    // The temporary copy has the swarm's secrets, so it must not be written outside the data directory.
    database.pragma("temp_store = MEMORY")
  }

  /** Rewrites the file if most of it is free, and at most `used_bytes_max` are in use. */
  runIfDue(used_bytes_max: number = running_bytes_max): void {
    if (this.#hasFailed) return
    try {
      const free = Number(this.#freePages.get()) * this.#page_bytes
      if (free < free_bytes_min) return
      const used = Number(this.#pages.get()) * this.#page_bytes - free
      if (used > free || used > used_bytes_max) return
      this.#database.exec("VACUUM")
      // The file shrinks only at a checkpoint.
      this.#database.pragma("wal_checkpoint(PASSIVE)")
    } catch (error) {
      // VACUUM fails on a full disk, for example. The database is unchanged, and the next start tries again.
      reportUnless("cannot shrink the database", error)
      this.#hasFailed = true
    }
  }
}
