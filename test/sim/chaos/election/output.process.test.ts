import { spawnSync } from "node:child_process"
import { beforeAll, expect, it } from "vitest"
import { mustBeBuilt } from "../../../support/processes.ts"

beforeAll(mustBeBuilt)

const program = `
import { Readable } from "node:stream"
import { assertElection } from "drydock/chaos"
import fc from "fast-check"

const bound = process.stdout.write.bind(process.stdout)
function start() {
  console.log("log")
  console.error("error")
  process.stdout.write("stdout\\n")
  process.stderr.write("stderr\\n")
  bound("bound\\n")
  Readable.from(["piped\\n"]).pipe(process.stdout)
  return () => ({ leads: true })
}
const schedule = { seed: 1, size: 1, latency_ms: 1, drift: 0, steps: [] }
await assertElection(fc, { timeout_ms: 100, checks: ["recovery"], start }, { schedule })`

it("a node writes to standard output and standard error when they are pipes", () => {
  const { status, stdout, stderr } = spawnSync(process.execPath, ["--input-type=module"], {
    input: program,
    encoding: "utf8",
  })
  expect({ status, stdout, stderr }).toEqual({
    status: 0,
    stdout: "log\nstdout\nbound\npiped\n",
    stderr: "error\nstderr\n",
  })
})
