// Reads the advice in the source, so that it also covers problems that no other test provokes.

import { readdirSync, readFileSync } from "node:fs"
import { expect, it } from "vitest"
import { adviceLines } from "../../../nodes/protocol/problem.ts"
import { flawOf } from "../../../testbed/suites/advice/wording.ts"

const files = [
  ...readdirSync("nodes/diagnosis").map((name) => `nodes/diagnosis/${name}`),
  "scheduler/data/first-imports.ts",
  "scheduler/folders/advice.ts",
  "scheduler/folders/network-advice.ts",
  "scheduler/volumes/left-data.ts",
]

/** Matches a text that is given as advice, or that the table of known errors returns. */
const adviceText = /(?:\b[aA]dvice(?::| =)|repairedBy\(|\((?:host|_, spec|)\) =>)\s*(?:"([^"\n]+)"|`([^`\n]+)`)/g

/** The advice in a file, with a name of usual length for each value. */
function adviceIn(file: string): ReadonlyArray<string> {
  const code = readFileSync(file, "utf8").replace(/\$\{[^{}]*\}/g, "shop_worker")
  return Array.from(code.matchAll(adviceText), ([, plain, template]) => plain ?? template ?? "")
}

it("each line of advice fits in 120 columns, and names one action", () => {
  const lines = files.flatMap(adviceIn).flatMap((Advice) => adviceLines({ Advice }))
  expect(lines.length).toBeGreaterThan(100)
  expect(lines.filter((line) => flawOf(`  ${line}`))).toEqual([])
})

it("a command follows the action that it carries out, and further sentences get their own lines", () => {
  const Repair = { Command: "drydock machine heal", Action: { Type: "reconnect-hosts" } } as const
  expect(adviceLines({ Advice: "reconnect them. Then wait. If that fails, reboot. Or give up", Repair })).toEqual([
    "fix: reconnect them",
    "run: drydock machine heal",
    "then: wait",
    "or: if that fails, reboot",
    "or: give up",
  ])
})
