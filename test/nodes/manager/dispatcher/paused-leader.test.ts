import { describe, expect, it } from "vitest"
import { Bench } from "./bench.ts"

/** A leader with a registered worker, which has just been woken after a minute. */
function resumed(): Bench {
  const bench = new Bench()
  bench.join()
  bench.now += 60_000
  bench.dispatcher.resumed(bench.now, 60_000)
  return bench
}

describe("a leader that was paused", () => {
  it("gives its nodes time to reconnect, although their deadlines have passed and their links are broken", () => {
    const bench = resumed()
    bench.dispatcher.linkDown(bench.now, "w1")
    bench.cycle()
    bench.pass(15_000)
    expect(bench.nodeStatus()?.State).toBe("ready")
  })

  it("still finds out that a node is down", () => {
    const bench = resumed()
    bench.pass(21_000)
    expect(bench.nodeStatus()?.State).toBe("down")
  })
})
