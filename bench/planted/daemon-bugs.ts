import { cpSync, mkdtempSync, readdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import { atExit } from "../../testbed/clean-up.ts"
import { main } from "../../testbed/node-process.ts"
import type { PlantedBug } from "./bugs.ts"

/** Mistakes that the histories of real daemons should show. Each `right` must read the same in the built code. */
export const daemonBugs: ReadonlyArray<PlantedBug> = [
  {
    name: "read-without-quorum",
    file: "raft/read-index.ts",
    right: "if (round > confirmed) break",
    wrong: "",
  },
  {
    name: "acknowledged-before-flush",
    file: "raft/storage/sqlite/open.ts",
    right: 'database.pragma("synchronous = FULL")',
    // The mark would notice the lost saves at the next start, before any client could.
    wrong: 'database.pragma("synchronous = NORMAL"); Mark.prototype.write = () => {}',
  },
  {
    name: "forwarded-twice",
    file: "nodes/manager/requests.ts",
    right: 'origin.type === "manager" && tx.steps.length > savepoint.steps',
    wrong: "false",
  },
  {
    name: "unsaved-vote",
    file: "raft/storage/sqlite/state-row.ts",
    right: "const columns = columnsOf(after)",
    wrong: "const columns = columnsOf({ ...after, hardState: { ...after.hardState, vote: 0 } })",
  },
]

/** Plants a bug in a temporary copy of the build. Returns that copy's command. */
export function plantInCopy(name: string): string {
  const bug = daemonBugs.find((one) => one.name === name)
  if (!bug) throw new Error(`--plant takes one of: ${daemonBugs.map((one) => one.name).join(", ")}`)

  const root = join(main, "../../..")
  const copy = mkdtempSync(join(tmpdir(), "drydock-planted-"))
  atExit(() => rmSync(copy, { recursive: true, force: true }))
  for (const path of ["dist", "package.json"]) cpSync(join(root, path), join(copy, path), { recursive: true })
  symlinkSync(join(root, "node_modules"), join(copy, "node_modules"))

  const fitting = readdirSync(join(copy, "dist/bundle"))
    .map((file) => join(copy, "dist/bundle", file))
    .filter((file) => readFileSync(file, "utf8").includes(bug.right))
  if (fitting.length === 0) throw new Error(`"${name}" no longer fits ${bug.file}`)
  for (const file of fitting) writeFileSync(file, readFileSync(file, "utf8").replace(bug.right, bug.wrong))
  return join(copy, "dist/cli/main.js")
}
