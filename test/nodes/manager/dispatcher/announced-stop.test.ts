import { describe, expect, it } from "vitest"
import { Bench, of } from "./bench.ts"

function stopped(): Bench {
  const bench = new Bench()
  bench.say({ type: "heartbeat", session: bench.join(), stopping: true })
  bench.cycle()
  bench.dispatcher.linkDown(bench.now, "w1")
  return bench
}

describe("a daemon that announces its stop", () => {
  it("is answered only when that is committed, so that a leader can hand over afterwards", () => {
    const bench = new Bench()
    const session = bench.join()
    expect(bench.say({ type: "heartbeat", session, stopping: true })).toEqual([])
    expect(of("heartbeat-ack", bench.cycle()).session).toBe(session)
  })

  it("gets no new tasks, and is down after 30 s although its link broke at once", () => {
    const bench = stopped()
    bench.pass(29_000)
    expect(bench.nodeStatus()?.State).toBe("unknown")
    bench.pass(2_000)
    expect(bench.nodeStatus()).toMatchObject({
      State: "down",
      Detail: expect.stringMatching(/^was shut down and did not come back within 3[01] s$/),
    })
  })

  it("has as long under the next leader", () => {
    const bench = stopped()
    bench.lead(2, ["w1"])
    bench.pass(29_000)
    expect(bench.nodeStatus()?.State).toBe("unknown")
    bench.pass(2_000)
    expect(bench.nodeStatus()?.State).toBe("down")
  })

  it("has the usual grace period again once it is back", () => {
    const bench = stopped()
    bench.join(undefined, "a2")
    expect(bench.nodeStatus()?.State).toBe("ready")
    bench.dispatcher.linkDown(bench.now, "w1")
    bench.pass(6_000)
    expect(bench.nodeStatus()?.State).toBe("down")
  })
})
