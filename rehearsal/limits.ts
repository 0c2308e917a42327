import { CliError } from "../client/errors.ts"
import { hours, type Millis } from "../core/instant.ts"
import type { TestStep } from "./file/settings.ts"

/** The limits of a rehearsal. Beyond them it would run for hours, or run out of memory. */
const limits = {
  services: 500,
  replicas: 10_000,
  "containers on one host": 1_000,
  managers: 7,
  workers: 1_000,
  "hours of simulated time in a test": 168,
  seeds: 10_000,
}

/** The exit code for an exceeded limit. It is not 1, which means that problems were found. */
const limitExitCode = 3

/** Throws CliError if there are more of something than a rehearsal supports. */
export function checkLimit(what: keyof typeof limits, count: number): void {
  if (count <= limits[what]) return
  const message = `too large to rehearse: ${Math.ceil(count)} ${what}, and the limit is ${limits[what]}`
  throw new CliError(message, limitExitCode)
}

/** Checks a test against the limits. `nodes` is the size of the cluster, whose nodes a reboot takes one by one. */
export function checkTest(steps: ReadonlyArray<TestStep>, nodes: number): void {
  const spanOf = (one: TestStep): Millis => {
    if (one.kind === "expect") return (one.within ?? 0) + (one.during ?? 0)
    const { step } = one
    if ("scale" in step) checkLimit("replicas", Math.max(...Object.values(step.scale)))
    if ("fail" in step) return Math.max(...Object.values(step.fail))
    if ("reboot" in step) return step.reboot.down_ms * (/^(all|workers|managers)$/.test(step.reboot.nodes) ? nodes : 1)
    return "wait" in step ? step.wait : 0
  }
  checkLimit("hours of simulated time in a test", steps.reduce((sum, step) => sum + spanOf(step), 0) / hours(1))
}
