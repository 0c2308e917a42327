import { existsSync, readFileSync } from "node:fs"
import { createRequire } from "node:module"
import { join } from "node:path"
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

/**
 * Why the better-sqlite3 with this entry file must not be loaded by a Node with this version of Node-API. Version 13 needs
 * Node-API 10, and an older Node crashes on it instead of throwing.
 */
export function unfitSqlite(entry: string, nodeApi: number): string | undefined {
  const manifest = join(entry, "../../package.json")
  const { version = "" }: { version?: string } = existsSync(manifest) ? JSON.parse(readFileSync(manifest, "utf8")) : {}
  return Number.parseInt(version, 10) >= 13 && nodeApi < 10
    ? `better-sqlite3 ${version} needs Node 22.14 or newer`
    : undefined
}

/** Loads better-sqlite3. It opens a database as a test, because the native module is loaded only then. */
function openWithPackage(module: string): OpenSqlite {
  const load = createRequire(import.meta.url)
  const unfit = module === prebuiltSqlite ? undefined : unfitSqlite(load.resolve(module), Number(process.versions.napi))
  if (unfit) throw new Error(unfit)

  const Sqlite: new (path: string, options?: OpenOptions) => Database = load(module)
  new Sqlite(":memory:").close()
  return (path, options) => new Sqlite(path, options)
}
