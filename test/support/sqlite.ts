import { execFileSync } from "node:child_process"
import Module from "node:module"
import { relative } from "node:path"
import { expect } from "vitest"
import { runsIn } from "../tiers.ts"

// In a fresh clone, `npm test` starts the tests while SQLite may still be compiled. Only those that need it wait.

function waitForCompiler(): void {
  if (process.env.DRYDOCK_SQLITE !== "compiling") return
  execFileSync(process.execPath, ["tools/ensure.mjs", "sqlite"])
  // Each worker thread has its own environment.
  delete process.env.DRYDOCK_SQLITE
}

// A child process cannot be made to wait at the moment when it loads SQLite.
const mayStartProcesses = !runsIn(relative(".", expect.getState().testPath ?? "")).includes("in-process")
if (mayStartProcesses) waitForCompiler()

const load = Module.prototype.require
if (process.env.DRYDOCK_SQLITE === "compiling" && load.name !== "loadOnceCompiled")
  Module.prototype.require = function loadOnceCompiled(this: Module, id: string) {
    if (id === "better-sqlite3") waitForCompiler()
    return load.call(this, id)
  }
