import { createRequire } from "node:module"
import type { Database, OpenOptions, OpenSqlite } from "./database.ts"
import { openWithNode } from "./node-sqlite.ts"

interface Found {
  readonly open?: OpenSqlite
  /** Why better-sqlite3 cannot be loaded. */
  readonly missing?: string
}

let found: Found | undefined

/**
 * Opens a database with better-sqlite3, or with Node's own SQLite if that cannot be loaded. Throws SqliteMissing if
 * neither is available.
 */
export const openSqlite: OpenSqlite = (path, options) => {
  found ??= find()
  if (found.open === undefined) throw new SqliteMissing(found.missing ?? "")
  return found.open(path, options)
}

/** The error that says why no SQLite can be loaded and how to get one, or undefined if one is available. */
export function missingSqlite(): SqliteMissing | undefined {
  found ??= find()
  return found.open === undefined ? new SqliteMissing(found.missing ?? "") : undefined
}

/** Neither better-sqlite3 nor Node's own SQLite can be loaded. */
export class SqliteMissing extends Error {
  override readonly name = "SqliteMissing"
  readonly remedy =
    "use Node 22.13 or newer, which has SQLite built in, or install the package better-sqlite3@12 beside Drydock and let it run its install script"

  constructor(reason: string) {
    super(`SQLite cannot be loaded (${reason})`)
  }
}

/** The copy of better-sqlite3 that a package of Drydock carries, for the platform and the Node that it was made with. */
export const prebuiltSqlite = `./prebuilt/${process.platform}-${process.arch}-${process.versions.modules}/index.cjs`

function find(): Found {
  let missing = ""
  for (const module of [prebuiltSqlite, "better-sqlite3"]) {
    try {
      return { open: openWithPackage(module) }
    } catch (error) {
      missing = String(error instanceof Error ? error.message : error).split("\n")[0] ?? ""
    }
  }
  const open = openWithNode()
  return open ? { open } : { missing }
}

/** Loads better-sqlite3. It opens a database as a test, because the native module is loaded only then. */
function openWithPackage(module: string): OpenSqlite {
  const Sqlite: new (path: string, options?: OpenOptions) => Database = createRequire(import.meta.url)(module)
  new Sqlite(":memory:").close()
  return (path, options) => new Sqlite(path, options)
}
