// Puts better-sqlite3 with its native module into dist/, for a Node that has no SQLite of its own. As a dependency it would bring 37 packages and an
// install script, which pnpm and newer versions of npm and yarn do not run unasked.
import { appendFileSync, copyFileSync, existsSync } from "node:fs"
import { dirname, join, resolve } from "node:path"
import { build } from "rolldown"
import { prebuiltSqlite } from "../../dist/raft/storage/sqlite/driver.js"
import { openWithNode } from "../../dist/raft/storage/sqlite/node-sqlite.js"
import { licencesOf } from "./licences.mjs"

const addon = resolve("node_modules/better-sqlite3/build/Release/better_sqlite3.node")
const file = resolve("dist/raft/storage/sqlite", prebuiltSqlite)

/** The package `bindings` searches for the native module, which lies beside the bundle here. */
const withoutBindings = {
  name: "without-bindings",
  transform: (code) => code.replace("require('bindings')('better_sqlite3.node')", "require('./better_sqlite3.node')"),
}

if (openWithNode() === undefined && existsSync(addon)) {
  await build({
    input: resolve("node_modules/better-sqlite3/lib/index.js"),
    platform: "node",
    external: /\.node$/,
    makeAbsoluteExternalsRelative: false,
    plugins: [withoutBindings],
    output: { file, format: "cjs" },
  })
  copyFileSync(addon, join(dirname(file), "better_sqlite3.node"))
  appendFileSync("dist/LICENSES.txt", licencesOf([addon]))
}
