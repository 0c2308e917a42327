import { buildInClone } from "../../core/platform/clone.ts"
import { openWithNode } from "../../raft/storage/sqlite/node-sqlite.ts"

/** Compiles SQLite in a fresh clone, unless Node has its own. Call it before anything looks for SQLite. */
export function prepareSqlite(): void {
  if (openWithNode() === undefined) buildInClone("sqlite")
}
