import { spawnSync } from "node:child_process"
import { existsSync } from "node:fs"
import { fileURLToPath } from "node:url"

/** A file that each part has once it is built, from the root of the clone. */
const parts = {
  sqlite: "node_modules/better-sqlite3/build/Release/better_sqlite3.node",
  runtimes: "dist/runtimes/index.bin",
  page: "dist/web/index.html",
} as const

/**
 * `npm start` builds only what the demo needs. This builds one of the other parts when it is first used, and blocks
 * meanwhile. It does nothing in an installed package, which has no build tools. `quiet` keeps a live screen intact.
 */
export function buildInClone(part: keyof typeof parts, { quiet = false } = {}): void {
  const root = new URL("../../../", import.meta.url)
  const ensure = new URL("tools/ensure.mjs", root)
  if (!import.meta.url.endsWith(".js") || existsSync(new URL(parts[part], root)) || !existsSync(ensure)) return
  // The page includes the interpreters.
  const wanted = part === "page" ? ["runtimes", part] : [part]
  spawnSync(process.execPath, [fileURLToPath(ensure), ...wanted], { stdio: quiet ? "ignore" : ["ignore", 2, 2] })
}
