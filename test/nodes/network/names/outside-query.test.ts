import dns from "dns-packet"
import { expect, test } from "vitest"
import { OutsideQuery, type Silence } from "../../../../nodes/network/names/outside-query.ts"

const replies = {
  finds: dns.encode({ type: "response", answers: [{ type: "A", name: "db.corp", data: "192.0.2.1" }] }),
  denies: dns.encode({ type: "response", flags: 3 }),
  fails: "failed",
} as const

/** Runs a query through events such as "a fails", "a is-up", "wake" and "deadline". Returns what it did, and when. */
function run(servers: string, events: string, silent: Record<string, Silence> = {}) {
  const done: Array<string> = []
  const silences = new Map(Object.entries(silent))
  let [now, wakeAt] = [0, 0]
  const query = new OutsideQuery(servers.split(" ").filter(Boolean), {
    silences,
    now: () => now,
    ask: (server) => done.push(`${now} ask ${server}`),
    probe: (server) => done.push(`${now} probe ${server}`),
    wakeIn: (wait_ms) => {
      wakeAt = now + wait_ms
    },
    end: (answer) => done.push(`${now} ${answer === replies.finds ? "found" : answer ? "denied" : "no answer"}`),
  })
  query.start()
  for (const event of events.split(", ").filter(Boolean)) {
    const [server = "", what] = event.split(" ")
    silences.delete(server)
    if (event === "wake") now = wakeAt
    if (event === "deadline") now = query.deadline

    if (event === "wake") query.wake()
    else if (event === "deadline") query.end()
    else if (what === "is-up") query.hearProbe(server)
    else query.hear(server, replies[what as keyof typeof replies])
  }
  return done.join(", ")
}

const slowTurn = (server: string) => `wake, ${server} is-up, wake`
const stub = "127.0.0.53"

test.each([
  ["without servers there is no answer", "", "", "0 no answer"],
  ["the first server's denial is the answer", "a b", "a denies", "0 ask a, 0 denied"],
  ["a failure passes the turn on at once", "a b", "a fails, b finds", "0 ask a, 0 ask b, 0 found"],
  ["a fourth server is not asked", "a b c d", "a fails, b fails, c fails", "0 ask a, 0 ask b, 0 ask c, 0 no answer"],
  ["a silent server loses its turn", "a b", "wake, wake, b finds", "0 ask a, 500 probe a, 1000 ask b, 1000 found"],
  ["a slow server keeps its turn", "a b", `${slowTurn("a")}, a finds`, "0 ask a, 500 probe a, 1000 ask a, 1000 found"],
  ["another server's probe keeps no turn", "a b", "wake, b is-up, wake", "0 ask a, 500 probe a, 1000 ask b"],
  ["a lost question is asked again", "a", "wake, wake", "0 ask a, 500 probe a, 1000 ask a"],
  ["a reply after the end changes nothing", "a b", "deadline, a fails, wake", "0 ask a, 3500 no answer"],
  [
    "a denial waits for a server that has only just fallen silent",
    "a b",
    "wake, wake, b denies, a finds",
    "0 ask a, 500 probe a, 1000 ask b, 1000 found",
  ],
  [
    "a denial stands once that server counts as dead",
    "a b",
    "wake, wake, b denies, wake",
    "0 ask a, 500 probe a, 1000 ask b, 3500 denied",
  ],
])("%s", (_, servers, events, expected) => expect(run(servers, events)).toBe(expected))

test.each([
  ["a", "b"],
  [stub, stub],
])("while %s is slow, the last turn goes to %s", (first, last) => {
  expect(run(`${first} b`, Array(3).fill(slowTurn(first)).join(", "))).toMatch(`2500 probe ${first}, 3000 ask ${last}`)
})

test.each([
  ["is not asked", 9_000, "b finds", "0 ask b, 0 found"],
  ["gets a name that the others deny", 9_000, "b denies", "0 ask b, 0 denied, 0 ask a"],
  ["is asked last", 9_000, "b fails", "0 ask b, 0 ask a"],
  ["is asked again when that is due, and delays nothing", 0, "b denies", "0 ask a, 0 ask b, 0 denied"],
])("a dead server %s", (_, retryAt, events, expected) => {
  expect(run("a b", events, { a: { deadAt: 0, retryAt } })).toBe(expected)
})
