import fc from "fast-check"
import { describe, expect, it } from "vitest"
import { defaultTiming } from "../../../raft/index.ts"
import { OutgoingSnapshot } from "../../../raft/snapshot/outgoing.ts"

const chunk_bytes = 10
const limits = { snapshotChunk_bytes: chunk_bytes, snapshotInflight_max: 4 }

const ofSize = (size: number) =>
  new OutgoingSnapshot({
    index: 1,
    term: 1,
    checksum: 0,
    configuration: { voters: [1], outgoing: [], learners: [], joining: [], demoted: [], removed: [] },
    data: new Uint8Array(size),
  })

/** Sends a snapshot over a link that takes so long each way, and carries one chunk at a time. Returns how long that took and how many chunks. */
function transfer(size: number, link: { latency_ms: number; chunk_ms: number; loses?: (n: number) => boolean }) {
  const sending = ofSize(size)
  const events: Array<{ at: number; act: (now: number) => void }> = []
  let [chunks, free, received] = [0, 0, 0]
  const send = (now: number) => {
    for (const offset of sending.take(now, limits)) {
      free = Math.max(free, now) + link.chunk_ms
      if (link.loses?.(++chunks)) continue
      const arrive = () => {
        if (offset === received) received = Math.min(size, received + chunk_bytes)
        const has = received
        const answer = (at: number) => sending.answered(at, has) && send(at)
        events.push({ at: free + 2 * link.latency_ms, act: answer })
      }
      events.push({ at: free + link.latency_ms, act: arrive })
    }
  }
  const heartbeat = (now: number) => {
    if (sending.goBack(now, defaultTiming)) send(now)
    events.push({ at: now + defaultTiming.heartbeat_ms, act: heartbeat })
  }
  send(0)
  heartbeat(0)
  let now = 0
  while (received < size && now < 10_000_000) {
    events.sort((a, b) => a.at - b.at)
    const next = events.shift()
    now = next?.at ?? now
    next?.act(now)
  }
  return { now, chunks, done: received === size }
}

describe("a snapshot on its way to a follower", () => {
  it("begins with one chunk, and goes on with as many as may be in flight", () => {
    const sending = ofSize(100)
    expect(sending.take(0, limits)).toEqual([0])
    expect(sending.take(0, limits)).toEqual([])
    expect(sending.answered(5, 10)).toBe(true)
    expect(sending.take(5, limits)).toEqual([10, 20, 30, 40])
    expect(sending.answered(9, 30)).toBe(true)
    expect(sending.take(9, limits)).toEqual([50, 60])
  })

  it("takes four chunks a round trip, not one", () => {
    const { now, done } = transfer(10_000, { latency_ms: 50, chunk_ms: 0 })
    expect(done).toBe(true)
    expect(now).toBeLessThan((1000 / 4 + 3) * 100)
  })

  it("is not resent over a link that is slower than heartbeats, except for the first chunks", () => {
    const { chunks, done } = transfer(3000, { latency_ms: 10, chunk_ms: 400 })
    expect(done).toBe(true)
    expect(chunks).toBeLessThan(300 * 1.1)
  })

  it("arrives whatever is lost on the way", () => {
    const lost = fc.array(fc.boolean(), { minLength: 1, maxLength: 20 }).filter((some) => some.includes(false))
    fc.assert(
      fc.property(lost, fc.nat(300), fc.nat(200), (pattern, size, latency_ms) => {
        const loses = (n: number) => pattern[n % pattern.length] === true
        expect(transfer(size, { latency_ms, chunk_ms: 1, loses }).done).toBe(true)
      }),
    )
  })
})
