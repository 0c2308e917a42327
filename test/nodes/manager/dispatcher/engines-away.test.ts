import { beforeEach, describe, expect, test } from "vitest"
import { Bench, of, register, worker } from "./bench.ts"

const engineError = "connect ECONNREFUSED /var/run/docker.sock"
const Message = `the engine does not answer: ${engineError}`

let bench: Bench

beforeEach(() => {
  bench = new Bench()
})

/** Time passes, and the node goes on saying how its engine is. */
function beat(session: string, times: number, error?: string): void {
  for (let i = 0; i < times; i++) {
    bench.say({ type: "heartbeat", session, ...(error !== undefined && { engineError: error }) })
    if (bench.dispatcher.wantsCycle(bench.now)) bench.cycle()
    bench.pass(5_000)
  }
}

describe("a connected node whose engine does not answer", () => {
  test("is disconnected at once, is down after the heartbeat timeout, and keeps its session", () => {
    const session = bench.join()
    bench.say({ type: "heartbeat", session, engineError })
    expect(bench.dispatcher.wantsCycle(bench.now)).toBe(true)
    bench.cycle()
    expect(bench.nodeStatus()).toEqual({ State: "disconnected", Addr: "10.0.0.2", Message })
    beat(session, 2, engineError)
    expect(bench.nodeStatus()?.State).toBe("disconnected")
    beat(session, 2, engineError)
    expect(bench.nodeStatus()).toEqual({
      DownSince: expect.any(Number),
      State: "down",
      Addr: "10.0.0.2",
      Message,
      Detail: "lost its Docker engine",
    })
    expect(of("heartbeat-ack", bench.say({ type: "heartbeat", session, engineError })).session).toBe(session)
  })

  test.each([1, 6])("is ready again as soon as the engine responds, after %d heartbeats with an error", (beats) => {
    const session = bench.join()
    beat(session, beats, engineError)
    bench.say({ type: "heartbeat", session })
    bench.cycle()
    expect(bench.nodeStatus()).toEqual({ State: "ready", Addr: "10.0.0.2" })
    beat(session, 6)
    expect(bench.nodeStatus()?.State).toBe("ready")
  })

  test("stays disconnected after a change of leader, and is down after the same timeout", () => {
    beat(bench.join(), 1, engineError)
    bench.lead(2)
    bench.say({ ...register("a2"), engineError })
    const { session } = of("session", bench.cycle())
    expect(bench.nodeStatus()).toEqual({ State: "disconnected", Addr: "10.0.0.2", Message })
    beat(session, 4, engineError)
    expect(bench.nodeStatus()?.State).toBe("down")
  })

  test("stays down when it registers again without its engine", () => {
    beat(bench.join(), 6, engineError)
    expect(bench.nodeStatus()?.State).toBe("down")
    bench.say({ ...register("a2"), engineError })
    bench.cycle()
    expect(bench.nodeStatus()).toEqual({ DownSince: expect.any(Number), State: "down", Addr: "10.0.0.2", Message })
    bench.join(worker, "a3")
    expect(bench.nodeStatus()?.State).toBe("ready")
  })

  test("costs one log entry each when it is disconnected, down, and ready again", () => {
    const session = bench.join()
    const before = bench.store.index
    beat(session, 8, engineError)
    beat(session, 8)
    expect(bench.store.index - before).toBe(3)
  })
})
