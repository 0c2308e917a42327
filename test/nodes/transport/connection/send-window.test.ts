import { expect, test } from "vitest"
import { SendWindow } from "../../../../nodes/transport/connection/send-window.ts"

/** Sends for 20 virtual seconds into a buffer without a limit. The peer reads its socket once in `turn_ms`. */
function transfer({
  mbits = (_now: number): number => 2,
  rtt_ms = 2,
  turn_ms = 1,
  isPaused = (_now: number): boolean => false,
}) {
  let now = 0
  let freeAt = 0
  let bytes = 0
  let wait_ms = 0
  const pongs: Array<{ at: number; number: number }> = []
  const window = new SendWindow(
    () => now,
    (number) => pongs.push({ number, at: Math.ceil((Math.max(now, freeAt) + rtt_ms) / turn_ms) * turn_ms }),
  )
  for (; now < 20_000; now++) {
    while (pongs[0] && pongs[0].at <= now) window.pong(pongs.shift()?.number)
    for (let room = isPaused(now) ? 0 : window.room(); room > 0; room = window.room()) {
      const frame = Math.min(room, 65_536)
      window.send(frame, () => {
        freeAt = Math.max(now, freeAt) + frame / (125 * mbits(now))
      })
      bytes += frame
    }
    wait_ms = Math.max(wait_ms, freeAt - now)
  }
  return { mbits: bytes / 125 / now, wait_ms }
}

test.each([
  [0.5, 2],
  [2, 2],
  [2, 100],
  [10, 50],
  [1_000, 1],
  [1_000, 100],
])("a link of %d Mbit/s and %d ms is filled, and no heartbeat waits for an election timeout", (mbits, rtt_ms) => {
  const result = transfer({ mbits: () => mbits, rtt_ms })
  expect(result.mbits).toBeGreaterThan(0.9 * mbits)
  expect(result.wait_ms).toBeLessThan(450)
})

test("a busy peer on a fast link is not taken for a slow link", () => {
  expect(transfer({ mbits: () => 1_000, turn_ms: 300 }).mbits).toBeGreaterThan(200)
})

test("a link that has become slow in a pause is not flooded", () => {
  const isPaused = (now: number) => now > 2_000 && now < 4_000
  expect(transfer({ mbits: (now) => (now < 3_000 ? 1_000 : 2), isPaused }).wait_ms).toBeLessThan(450)
})
