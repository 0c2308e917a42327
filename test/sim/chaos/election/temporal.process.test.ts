import { expect, it } from "vitest"
import { runProgram, succeeded } from "../../../support/processes.ts"

const script = `
import { assertElection } from "drydock/chaos"
import * as fc from "fast-check"

let seen
function start({ id }) {
  setTimeout(() => {
    const { instant, zonedDateTimeISO, plainDateTimeISO } = Temporal.Now
    const times = [instant().epochMilliseconds, zonedDateTimeISO().epochMilliseconds, Date.parse(plainDateTimeISO("UTC").toString() + "Z")]
    seen ??= times.map((at) => at - Date.now())
  }, 10)
  return () => ({ leads: id === "n1" })
}
const steps = [{ at_ms: 100, do: "crash", host: "n2", for_ms: 0 }]
await assertElection(fc, { timeout_ms: 100, checks: ["recovery"], start }, { schedule: { seed: 1, size: 2, latency_ms: 5, drift: 0, steps } })
console.log(JSON.stringify(seen))`

it("Temporal.Now shows the clock of a node's host", async () => {
  const flags = "Temporal" in globalThis ? [] : ["--harmony-temporal"]
  const output = succeeded(await runProgram(process.execPath, [...flags, "--input-type=module", "-e", script]))
  expect(output).toContain("[0,0,0]")
})
