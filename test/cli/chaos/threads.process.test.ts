import { execFile } from "node:child_process"
import { promisify } from "node:util"
import { expect, it } from "vitest"
import { publicSuites } from "../../../sim/chaos/runner.ts"

it("drydock chaos prints the same on all cores as on one", async () => {
  const onThreads = promisify(execFile)(process.execPath, ["dist/cli/main.js", "chaos", "--seed", "3", "--seeds", "50"])
  const lines: string[] = []
  const io = { print: lines.push.bind(lines), report: () => {}, now_ms: () => 0 }
  await publicSuites.raft.run({ seed: 3, seeds: 50, minutes: Number.POSITIVE_INFINITY, log: false }, io)

  expect((await onThreads).stdout.replace(/\d+ s\n$/, "0 s")).toBe(lines.join("\n"))
})
