import { readdirSync, readFileSync } from "node:fs"
import { join } from "node:path"
import { expect, it } from "vitest"
import { areas, type Difference, differences } from "../../core/model/differences.ts"
import { pathOfPage, readPage } from "../support/manual.ts"

it("compatibility.md has the table of differences (vitest --update writes it)", async () => {
  const tables = areas.map((area) => {
    const rows = Object.values<Difference>(differences)
      .filter((row) => row.area === area)
      .map(
        ({ when, drydock, swarm, isSimulated }) =>
          `| ${when} | ${drydock} | ${swarm} | ${isSimulated ? "yes" : "no"} |\n`,
      )
    return `### ${area}\n\n| | Drydock | Swarm | simulated |\n|---|---|---|---|\n${rows.join("")}\n`
  })
  const page = readPage("compatibility").replace(/^### Availability\n.*?(?=^### Inside a task)/ms, () =>
    tables.join(""),
  )
  await expect(page).toMatchFileSnapshot(pathOfPage("compatibility"))
})

it("a difference counts as simulated only if the source asks about it", () => {
  const folders = ["core", "scheduler", "nodes", "sim/cluster", "sim/world"]
  const source = folders
    .flatMap((folder) => readdirSync(folder, { recursive: true, encoding: "utf8" }).map((path) => join(folder, path)))
    .filter((path) => path.endsWith(".ts") && !path.endsWith("differences.ts"))
    .map((path) => readFileSync(path, "utf8"))
    .join("\n")
  const simulated = Object.entries(differences).flatMap(([key, row]) => (row.isSimulated ? key : []))
  expect(simulated.filter((key) => !new RegExp(`\\b${key}\\b`).test(source))).toEqual([])
})
