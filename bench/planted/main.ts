// Plants one bug at a time, and measures the CPU time until a property first fails. Shrinking is not included.
//   npm run bench -- planted [--property raft|cluster|workers|readme|stack] [--seed 1] [--cpu 20] [--runs N] [--only REGEXP]
// The property "stack" gets the bugs of the orchestrator, and the others those of Raft.
// With --correct it plants nothing, and counts the false alarms in --runs runs (default: 10,000).

import { execFileSync } from "node:child_process"
import { mkdtempSync, rmSync } from "node:fs"
import { join, resolve } from "node:path"
import { parseArgs } from "node:util"
import { rolldown } from "rolldown"
import { type PlantedBug, plantedBugs } from "./bugs.ts"
import { orchestratorBugs } from "./orchestrator-bugs.ts"
import type { FoundBug, SearchOptions } from "./search.ts"

const { values } = parseArgs({
  options: {
    property: { type: "string", default: "raft" },
    seed: { type: "string", default: "1" },
    cpu: { type: "string", default: "20" },
    runs: { type: "string" },
    only: { type: "string", default: "" },
    correct: { type: "boolean", default: false },
  },
})
const options: SearchOptions = {
  property: values.property,
  seed: Number(values.seed),
  runs: Number(values.runs ?? (values.property === "readme" && !values.correct ? 50 : 10_000)),
  cpu_s: values.correct ? Number.MAX_VALUE : Number(values.cpu),
  countsAll: values.correct,
}

const isStack = values.property === "stack"

async function search(bug?: PlantedBug): Promise<FoundBug> {
  const plant = ({ name, file, right, wrong }: PlantedBug) => ({
    name: "plant",
    transform: {
      filter: { id: resolve(isStack ? "." : "raft", file) },
      handler(code: string): string {
        if (code.split(right).length !== 2) throw new Error(`"${name}" no longer fits ${file}`)
        return code.replace(right, wrong)
      },
    },
  })
  // Within the package, where the userland finds its files.
  const folder = mkdtempSync(resolve("dist", "planted-"))
  try {
    const file = join(folder, "search.mjs")
    const build = await rolldown({ input: "bench/planted/search.ts", platform: "node", plugins: [bug && plant(bug)] })
    await build.write({ file, codeSplitting: false })
    await build.close()
    return JSON.parse(
      execFileSync(process.execPath, [file, JSON.stringify(options)], {
        encoding: "utf8",
        stdio: "pipe",
        maxBuffer: 2 ** 28,
      }),
    )
  } finally {
    rmSync(folder, { recursive: true })
  }
}

if (values.correct) {
  const { runs, cpu_s, failures } = await search()
  for (const { what, schedule } of failures) console.log(`${what}\n${JSON.stringify(schedule)}`)
  console.log(`${failures.length} failures in ${runs} runs, ${cpu_s.toFixed(1)} s of CPU`)
  process.exitCode = failures.length > 0 ? 1 : 0
} else {
  const bugs = (isStack ? orchestratorBugs : plantedBugs).filter(({ name }) => new RegExp(values.only).test(name))
  let found = 0
  for (const bug of bugs) {
    const { runs, cpu_s, failures } = await search(bug)
    found += failures.length
    const outcome = failures[0]?.what.split(":")[0] ?? "NOT FOUND"
    console.log(`${bug.name.padEnd(54)} ${String(runs).padStart(5)} runs ${cpu_s.toFixed(1).padStart(5)} s  ${outcome}`)
  }
  console.log(`found ${found} of ${bugs.length}`)
}
