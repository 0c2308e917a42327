import { syncBuiltinESMExports } from "node:module"
import { wrapClocks } from "./clocks.ts"
import { wrapFetch } from "./fetch.ts"
import { wrapFiles } from "./files.ts"
import { wrapRandomness } from "./randomness.ts"
import { wrapSockets } from "./sockets.ts"
import { wrapTimers } from "./timers.ts"
import { outside, wrap } from "./zone.ts"

/** Runs printing outside the zone, so that the timers and ports that a test runner uses for it do not affect a tool. */
function wrapPrinting(): void {
  for (const name of ["log", "info", "warn", "error", "debug", "trace", "dir", "table"]) {
    wrap(console, name, ({ original }) => outside(original))
  }
  for (const stream of [process.stdout, process.stderr]) wrap(stream, "write", ({ original }) => outside(original))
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
