import { mkdtempSync, rmSync, writeFileSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import { expect, it, onTestFinished } from "vitest"
import { unfitSqlite } from "../../../../raft/storage/sqlite/driver.ts"

it.each([
  ["13.3.0", 9, "better-sqlite3 13.3.0 needs Node 22.14 or newer"],
  ["13.3.0", 10, undefined],
  ["12.11.1", 9, undefined],
])("better-sqlite3 %s is loaded with Node-API %i unless that would crash", (version, nodeApi, reason) => {
  const folder = mkdtempSync(join(tmpdir(), "drydock-sqlite-"))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  writeFileSync(join(folder, "package.json"), JSON.stringify({ version }))
  expect(unfitSqlite(join(folder, "lib/index.js"), nodeApi)).toBe(reason)
})
