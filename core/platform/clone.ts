import { spawn, spawnSync } from "node:child_process"
import { existsSync, writeSync } from "node:fs"
import { setPriority } from "node:os"
import { fileURLToPath } from "node:url"

/** For each part, a file that exists once it is built, relative to the root of the clone. */
const parts = {
  sqlite: "node_modules/better-sqlite3/build/Release/better_sqlite3.node",
  runtimes: "dist/runtimes/index.bin",
  page: "dist/web/index.html",
} as const

type Part = keyof typeof parts

const begun = new Set<Part>()

/** Node's arguments to build a part. Undefined if it is built, or in an installed package, which has no build tools. */
function buildArguments(part: Part): ReadonlyArray<string> | undefined {
  const root = new URL("../../../", import.meta.url)
  const ensure = new URL("tools/ensure.mjs", root)
  if (!import.meta.url.endsWith(".js") || existsSync(new URL(parts[part], root)) || !existsSync(ensure))
    return undefined
  // The web page includes the interpreters, so they are built first.
  return [fileURLToPath(ensure), ...(part === "page" ? ["runtimes", part] : [part])]
}

/** Begins to build a part that will probably be needed, at a low priority. If that fails, `buildInClone` tries again. */
export function buildAhead(part: Part): void {
  const args = buildArguments(part)
  if (args === undefined) return
  begun.add(part)
  const child = spawn(process.execPath, args, { stdio: "ignore" })
  child.on("error", () => begun.delete(part)).unref()
  if (child.pid !== undefined) setPriority(child.pid, 19)
}

/** Whether a build of the part was started in the background, so that its files may be half written. */
export const wasBegun = (part: Part): boolean => begun.has(part)

/**
 * Builds a part when it is first used, and blocks meanwhile, because `npm start` builds only what the demo needs. In a
 * terminal, `notice` is shown in place of the build's output, which would break a live screen.
 */
export function buildInClone(part: Part, notice?: string): void {
  const args = buildArguments(part)
  if (args === undefined) return
  if (notice === undefined || !process.stderr.isTTY) {
    if (wasBegun(part) && notice) writeSync(2, `drydock: ${notice}\n`)
    spawnSync(process.execPath, args, { stdio: ["ignore", 2, 2] })
    return
  }

  const inLastRow = (text: string): string => `\x1b7\x1b[999;1H\x1b[2K\x1b[7m${text}\x1b[0m\x1b8`
  writeSync(2, inLastRow(notice))
  spawnSync(process.execPath, args, { stdio: "ignore" })
  writeSync(2, inLastRow(""))
  // Make a live screen redraw itself.
  setImmediate(() => process.stdout.emit("resize"))
}
