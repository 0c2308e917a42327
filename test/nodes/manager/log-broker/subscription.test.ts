import { expect, test } from "vitest"
import { LogSubscription } from "../../../../nodes/manager/log-broker/subscription.ts"
import type { LogMember } from "../../../../nodes/protocol/log-broker.ts"

/** So many seconds, in which the leader says this of the node. Undefined: there is no leader. */
type Span = readonly [seconds: number, node: Pick<LogMember, "reachable" | "isAwaited"> | undefined]

const task = { taskId: "t", serviceId: "s", nodeId: "n", name: "web.1.t", hostname: "node1" }
const entries = [{ stream: "stdout", at: 1, data: "the line" }] as const
const batch = { batchId: "1", parts: [{ taskId: "t", to: { at: 1, skip: 1 }, entries, done: true }] }
const subscribe = () =>
  new LogSubscription("r", { services: ["s"], tasks: [] }, { follow: false, stdout: true, stderr: true }, 0)

/** What the client gets, if the node sends its log only after these spans. */
function output(spans: ReadonlyArray<Span>, subscription = subscribe()): string {
  let now = 0
  for (const [seconds, node] of spans) {
    for (const end = now + seconds * 1_000; now < end; now += 1_000) {
      subscription.wake(now)
      if (node) subscription.members(now, { type: "members", id: "r", members: [{ ...task, ...node }], gone: false })
    }
    if (!node) subscription.leaderChanged(now)
  }
  subscription.batch(now, "n", batch)
  const texts = subscription
    .chunks()
    .map((chunk) => (chunk.type === "end" ? (chunk.error ?? "ok") : chunk.parts[0]?.entries[0]?.data))
  return texts.join("; ")
}

const alive = { reachable: true, isAwaited: true }
const whole = "the line; ok"
const unreachable =
  "drydock: node1 is unreachable: the logs of web.1.t are missing\n; incomplete log stream: some lines are missing"

test.each<[string, ReadonlyArray<Span>, string]>([
  ["waits for a node that sends heartbeats while its engine searches", [[600, alive]], whole],
  [
    "names a node that has been silent for ten seconds",
    [
      [7, alive],
      [4, { reachable: true, isAwaited: false }],
    ],
    unreachable,
  ],
  ["names a node that is down after three seconds", [[4, { reachable: false, isAwaited: false }]], unreachable],
  [
    "continues after a long election",
    [
      [1, alive],
      [20, undefined],
      [8, { reachable: false, isAwaited: true }],
    ],
    whole,
  ],
  [
    "fails, and blames no node, if no leader is elected",
    [
      [1, alive],
      [35, undefined],
    ],
    "incomplete log stream: the swarm does not have a leader",
  ],
])("a read of logs %s", (_, spans, expected) => {
  expect(output(spans)).toBe(expected)
})

test("lines that overtake the list of tasks are not acknowledged, and count when they come again", () => {
  const subscription = subscribe()
  subscription.batch(0, "n", batch)
  expect(subscription.messages()).toEqual([])
  expect(output([[1, alive]], subscription)).toBe(whole)
})
