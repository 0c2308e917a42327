import { expect, it } from "vitest"
import { seconds } from "../../../../core/instant.ts"
import { Random } from "../../../../core/random.ts"
import { complete } from "../../../../core/work.ts"
import { Liveness } from "../../../../nodes/manager/dispatcher/liveness.ts"
import { Bench, register, worker } from "./bench.ts"
import { distribute } from "./distribute.ts"

/** A new leader's nodes register one after the other, all but the last. Returns when each was declared down. */
function registerSlowly(count: number, interval_ms: number): ReadonlyMap<string, number> {
  const liveness = new Liveness(new Random("crowd"), seconds(5))
  const nodes = Array.from({ length: count }, (_, i) => `n${i}`)
  for (const id of nodes) liveness.expect(0, id)
  liveness.expectCrowd()
  const down = new Map<string, number>()
  for (let i = 0; i * interval_ms < seconds(60); i++) {
    const now = i * interval_ms
    if (i < count - 1) liveness.registered(now, `n${i}`)
    for (const id of nodes.slice(0, Math.min(i, count - 1))) liveness.heartbeat(now, id)
    liveness.update(now)
    for (const [id] of liveness.takeSilent()) down.set(id, now)
  }
  return down
}

it("nodes that queue at a new leader are not down, and a missing one is soon after the last", () => {
  const down = registerSlowly(300, 100)
  expect([...down.keys()]).toEqual(["n299"])
  expect(down.get("n299")).toBeLessThan(seconds(34))
})

it("in a small swarm nobody queues, so a missing node is down in time", () => {
  expect(registerSlowly(30, 1_000).get("n29")).toBeLessThanOrEqual(seconds(14))
})

it("registrations are written one by one, and one that is repeated in between starts a single session", () => {
  const bench = new Bench()
  const peers = [worker, { id: "m1", role: "manager" } as const]
  for (const peer of peers) bench.say(register("a1"), peer)
  const tx = bench.store.begin(bench.now)
  const writing = bench.dispatcher.write(tx, bench.now)
  writing.next()
  expect(tx.steps.map(({ id }) => id)).toEqual(["w1"])
  for (const peer of peers) bench.say(register("a1"), peer)
  complete(writing)
  const first = distribute(bench.dispatcher, bench.now, bench.store.apply(tx.changeSet(), 9), bench.store)
  const sessions = [...first, ...bench.cycle()].filter(({ message }) => message.type === "session")
  expect(sessions.map(({ to }) => to)).toEqual(["w1", "m1"])
})
