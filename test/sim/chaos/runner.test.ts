import { expect, it } from "vitest"
import { runnerOf } from "../../../sim/chaos/runner.ts"

it.each(["two tasks", "one per slot: two tasks", "one per slot, at 7 ms: two tasks"])(
  "the failure %j is printed with its check and its time once",
  async (what) => {
    const lines: Array<string> = []
    const runner = runnerOf({
      script: "chaos",
      draw: (seed) => ({ seed, steps: [] }),
      play: () => ({ failure: { kind: "one per slot", at_ms: 7, what }, figures: undefined }),
      describe: () => [],
      summarize: () => [""],
    })

    await runner.run(
      { seed: 1, seeds: 1, minutes: 1, log: false },
      { print: (line) => lines.push(line), report() {}, now_ms: () => 0 },
    )

    expect(lines[0]).toBe("seed 1 fails: one per slot, at 7 ms: two tasks")
  },
)
