import { syncBuiltinESMExports } from "node:module"
import { format, types } from "node:util"
import { wrapClocks } from "./clocks.ts"
import { wrapFetch } from "./fetch.ts"
import { wrapFiles } from "./files.ts"
import { wrapRandomness } from "./randomness.ts"
import { wrapSockets } from "./sockets.ts"
import { wrapTimers } from "./timers.ts"
import { outside, wrap } from "./zone.ts"

/** Runs printing outside the zone, so that the timers and ports that a test runner uses for it do not affect a tool. */
function wrapPrinter(owner: object, name: string, textOf: (args: ReadonlyArray<unknown>) => string): void {
  wrap(owner, name, ({ zone, original }, ...args: Array<unknown>) =>
    outside(() => {
      zone.clock.notePrinted?.(textOf(args))
      return original()
    }),
  )
}

function wrapPrinting(): void {
  for (const name of ["log", "info", "warn", "error", "debug", "trace"]) {
    wrapPrinter(console, name, (args) => format(...args))
  }
  for (const name of ["dir", "table"]) wrapPrinter(console, name, ([value]) => format(value))
  for (const stream of [process.stdout, process.stderr]) {
    wrapPrinter(stream, "write", ([chunk]) => String(types.isUint8Array(chunk) ? Buffer.from(chunk) : chunk))
  }
}

let isInstalled = false

/** Wraps Node's timers, clocks, randomness, HTTP and files. Outside a zone they behave as before. */
export function install(): void {
  if (isInstalled) return
  isInstalled = true
  wrapTimers()
  wrapClocks()
  wrapRandomness()
  wrapSockets()
  wrapFetch()
  wrapFiles()
  wrapPrinting()
  syncBuiltinESMExports()
}
