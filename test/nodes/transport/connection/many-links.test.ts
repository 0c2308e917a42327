import { setImmediate as nextTurn } from "node:timers/promises"
import { afterEach, describe, expect, it, vi } from "vitest"
import type { Role } from "../../../../core/model/node.ts"
import { newCounters } from "../../../../nodes/transport/connection/counters.ts"
import type { FrameSocket, FrameSocketEvents } from "../../../../nodes/transport/connection/frame-socket.ts"
import { Intake } from "../../../../nodes/transport/connection/intake.ts"
import { Link } from "../../../../nodes/transport/connection/link.ts"
import { TokenBucket } from "../../../../nodes/transport/connection/rate-limiter.ts"
import { wireLimits } from "../../../../nodes/transport/limits.ts"
import { LinkTable } from "../../../../nodes/transport/links/link-table.ts"
import { eventually } from "../../../support/eventually.ts"
import { clusterId } from "../authority.ts"
import { MemoryNetwork } from "../memory-network.ts"
import { Recorder } from "../recorder.ts"

const tables: Array<LinkTable> = []

function node(network: MemoryNetwork, id: string, role: Role, handlers = new Recorder()): LinkTable {
  const identity = { id, role, clusterId, notBefore: 0, notAfter: Number.MAX_SAFE_INTEGER }
  const links = network.node({ identity, handlers, ...(role === "manager" && { address: id }) })
  for (const manager of ["m1", "m2"]) links.setAddress(manager, manager)
  tables.push(links)
  return links
}

afterEach(() => {
  for (const links of tables.splice(0)) links.close()
  vi.useRealTimers()
  vi.restoreAllMocks()
})

describe("the intake of workers' messages", () => {
  it("handles them in order, and only a turn's share in each turn", async () => {
    let now = 0
    const intake = new Intake(
      () => {},
      () => now,
    )
    const handled: Array<number> = []
    const all = Array.from({ length: 20 }, (_, i) => i)
    for (const i of all) {
      intake.add(() => {
        now += wireLimits.intakePerTurn_ms / 2
        handled.push(i)
      })
    }
    for (let turn = 1; turn <= 10; turn++) {
      expect(handled).toEqual(all.slice(0, 2 * turn))
      await nextTurn()
    }
  })

  it("reports how long they have waited, once that could cost a node its heartbeat", async () => {
    let now = 0
    const reports: Array<number> = []
    const intake = new Intake(
      (waited_ms) => reports.push(waited_ms),
      () => now,
    )
    for (let i = 0; i < 4; i++)
      intake.add(() => {
        now += 600
      })
    await eventually("all are handled", () => intake.hasTime)
    expect(reports).toEqual([1_200])
  })

  it("lets a manager's message pass a crowd of workers, and loses none of theirs", async () => {
    const network = new MemoryNetwork()
    const seen = new Recorder()
    // Each message takes a whole turn's share.
    const realNow = performance.now.bind(performance)
    vi.spyOn(performance, "now").mockImplementation(
      () => realNow() + seen.envelopes.length * wireLimits.intakePerTurn_ms,
    )
    node(network, "m1", "manager", seen)
    const workers = Array.from({ length: 20 }, (_, i) => node(network, `w${i}`, "worker"))
    const sessions = ["a", "b", "c"]
    for (const worker of workers)
      for (const session of sessions) worker.send("m1", { kind: "agent", message: { type: "heartbeat", session } })
    const heartbeat = { type: "heartbeat", term: 1, commit: 0, round: 1 } as const
    node(network, "m2", "manager").send("m1", { kind: "raft", member: 2, message: heartbeat })
    await eventually("all messages have arrived", () => seen.envelopes.length === 61)
    expect(seen.envelopes.findIndex(({ from }) => from.id === "m2")).toBeLessThan(20)
    const ofLast = seen.envelopes.filter(({ from }) => from.id === "w19").map(({ envelope }) => envelope)
    expect(ofLast).toMatchObject(sessions.map((session) => ({ message: { session } })))
  })
})

describe("a link to a manager that is kept in reserve", () => {
  async function pass(ms: number): Promise<void> {
    for (let left = ms; left > 0; left -= 500) {
      await vi.advanceTimersByTimeAsync(500)
      await nextTurn()
    }
  }

  it("opens without a message, again after the manager's restart, and no longer once it is no manager", async () => {
    vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout"] })
    const network = new MemoryNetwork()
    const first = node(network, "m1", "manager")
    const worker = node(network, "w", "worker")
    worker.standBy(["m1"])
    await pass(wireLimits.standby_ms)
    expect(worker.peers()).toHaveLength(1)

    first.close()
    const second = node(network, "m1", "manager")
    await pass(2 * wireLimits.standbyRedial_ms)
    expect(second.peers()).toHaveLength(1)

    worker.standBy([])
    second.close()
    const third = node(network, "m1", "manager")
    await pass(2 * wireLimits.standbyRedial_ms)
    expect(third.peers()).toEqual([])
  })
})

describe("a worker's link that carries nothing", () => {
  /** A link after two idle minutes, to a peer that answers pings until `isCut`. */
  function idleLink() {
    vi.useFakeTimers({ toFake: ["setInterval", "clearInterval", "performance"] })
    const seen = { pings: 0, isCut: false, isClosed: false }
    let events: FrameSocketEvents | undefined
    const nothing = () => {}
    const socket: FrameSocket = {
      attach: (given) => {
        events = given
      },
      ping: () => {
        seen.pings++
        if (!seen.isCut) events?.alive()
      },
      buffered: 0,
      send: nothing,
      cork: nothing,
      uncork: nothing,
      pause: nothing,
      resume: nothing,
      close: nothing,
      destroy: nothing,
    }
    const link = new Link({
      socket,
      peer: { id: "m1", role: "manager", clusterId, notBefore: 0, notAfter: Number.MAX_SAFE_INTEGER },
      dialled: true,
      hasWorker: true,
      counters: newCounters(),
      timing: wireLimits,
      isManager: () => true,
      rate: new TokenBucket(1, 1, 0),
      intake: new Intake(nothing),
      unsendable: () => {},
      envelope: nothing,
      stream: nothing,
      closed: () => {
        seen.isClosed = true
      },
    })
    vi.advanceTimersByTime(120_000)
    return { link, seen, events }
  }

  it("is pinged rarely, and closed within a minute of its peer's failure", () => {
    const { seen } = idleLink()
    seen.pings = 0
    vi.advanceTimersByTime(60_000)
    expect(seen).toMatchObject({ pings: expect.toBeOneOf([3, 4]), isClosed: false })
    seen.isCut = true
    vi.advanceTimersByTime(60_000)
    expect(seen.isClosed).toBe(true)
  })

  it.each([false, true])("has the usual timeout once it is used (cut: %s)", async (isCut) => {
    const { link, seen } = idleLink()
    vi.advanceTimersByTime(9_000)
    seen.isCut = isCut
    link.send({ kind: "agent", message: { type: "leave" } })
    await nextTurn()
    vi.advanceTimersByTime(wireLimits.silence_ms + wireLimits.ping_ms)
    expect(seen.isClosed).toBe(isCut)
  })
})

it.each([
  ["an unreachable host", false, wireLimits.dial_ms],
  ["a manager that has accepted the connection and is busy", true, wireLimits.reachedDial_ms],
])("a dial to %s is given up after its own timeout", (_, isReached, timeout_ms) => {
  vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout"] })
  const signals: Array<AbortSignal> = []
  const links = new LinkTable({
    self: () => ({ id: "w", role: "worker", clusterId }),
    handlers: new Recorder(),
    removed: () => false,
    dialer: {
      dial: (_id, _address, signal, reached) => {
        signals.push(signal)
        if (isReached) reached?.()
        return new Promise(() => {})
      },
    },
  })
  tables.push(links)
  links.setAddress("m1", "m1")
  links.send("m1", { kind: "agent", message: { type: "leave" } })
  vi.advanceTimersByTime(timeout_ms - 1)
  expect(signals).toMatchObject([{ aborted: false }])
  vi.advanceTimersByTime(1)
  expect(signals).toMatchObject([{ aborted: true }])
})
