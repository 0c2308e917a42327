import { execFileSync } from "node:child_process"
import Module from "node:module"
import { relative } from "node:path"
import { beforeEach, expect } from "vitest"
import { missingSqlite } from "../../raft/storage/sqlite/driver.ts"
import { tierOf, usesHost } from "../tiers.ts"
import { hasRequirement } from "./requirement.ts"
import { sqliteTests } from "./sqlite-tests.ts"

// In a fresh clone, `npm test` starts the tests while SQLite may still be compiled. Only those that need it wait.

function waitForCompiler(): void {
  if (process.env.DRYDOCK_SQLITE !== "compiling") return
  execFileSync(process.execPath, ["tools/ensure.mjs", "sqlite"])
  // Each worker has its own environment.
  delete process.env.DRYDOCK_SQLITE
}

const file = relative(".", expect.getState().testPath ?? "")
const needsSqlite = sqliteTests.some((path) => file.startsWith(path))
// A child process cannot be made to wait at the moment when it loads SQLite.
const mayStartProcesses = usesHost(file) || tierOf(file) !== "quick"
if (needsSqlite || mayStartProcesses) waitForCompiler()

// The compiler may have failed after the files of this run were chosen.
if (needsSqlite && !hasRequirement("SQLite", missingSqlite() === undefined)) beforeEach(({ skip }) => skip())

const load = Module.prototype.require
if (process.env.DRYDOCK_SQLITE === "compiling" && load.name !== "loadOnceCompiled")
  Module.prototype.require = function loadOnceCompiled(this: Module, id: string) {
    if (id === "better-sqlite3") waitForCompiler()
    return load.call(this, id)
  }
