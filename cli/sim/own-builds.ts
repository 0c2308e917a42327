// Follows the builds of `drydock sim FILE`: names the step that it waits for, and gives up on one that takes too long.

import { setImmediate } from "node:timers/promises"
import { linesOf } from "../../client/tasks/output.ts"
import { seconds } from "../../core/instant.ts"
import { shortened } from "../../core/shown-text.ts"
import { builtImage } from "../../rehearsal/snapshot/without-shipments.ts"
import { buildStep_ms_max } from "../../sim/interactive/blocking-requests.ts"
import type { Cli } from "../cli.ts"
import type { BuildHooks } from "../library/simulated-deploy.ts"

/** The time, real or simulated, from which a step is named. */
const slow_ms = seconds(2)
/** The longest real time for one step. */
const step_ms_max = seconds(30)

const limits = `${step_ms_max / 1000} s, or ${buildStep_ms_max / 60_000} simulated minutes`

/** Hooks that give a placeholder to each service whose build fails, and tell `onFailure` why it did. */
export function watchBuilds(
  cli: Pick<Cli, "now" | "err">,
  signal: AbortSignal,
  onFailure: (service: string, why: string) => void,
): BuildHooks {
  let service = ""
  let step = { text: "", begun: 0, isNamed: false, isGivenUp: false }
  return {
    onEvent(event) {
      if (event.type === "build-turn") service = event.service
      const output = event.type === "build-output" ? Buffer.from(event.text).toString() : ""
      const text = event.type === "build-turn" ? "" : output.match(/(?<=^Step \d+\/\d+ : ).*/gm)?.at(-1)
      if (text !== undefined) step = { text: shortened(text, 80), begun: cli.now(), isNamed: false, isGivenUp: false }
    },
    async mayBuild(simulated) {
      // Signals and the builder's output get their turn.
      await setImmediate()
      const real = cli.now() - step.begun
      if (Math.max(real, simulated) >= slow_ms && !step.isNamed) {
        step.isNamed = true
        cli.err(linesOf([`Building ${service}: waiting for ${step.text} (at most ${limits})`]))
      }
      step.isGivenUp = real >= step_ms_max || simulated >= buildStep_ms_max
      return !step.isGivenUp && !signal.aborted
    },
    onInterrupt(act) {
      if (signal.aborted) act()
      signal.addEventListener("abort", act)
      return () => signal.removeEventListener("abort", act)
    },
    standInFor(key, { message }) {
      onFailure(key, step.isGivenUp ? `${step.text} does not end` : (message.split("\n")[0] ?? ""))
      return builtImage(key)
    },
  }
}
