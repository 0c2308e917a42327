import fc from "fast-check"
import { expect, it } from "vitest"
import {
  assertElection,
  type ElectionNode,
  type ElectionSpec,
  type ElectionStep,
  noLostWrites,
  noStaleReads,
} from "../../../../sim/chaos/index.ts"

type Bug = "answers before it saves" | "acknowledges alone" | "reads without a quorum"

/** A set that every node copies. An add waits for a majority of disks, and a list unites the copies of a majority. */
function startReplica({ id, peers, disk, request, onMessage }: ElectionNode<number | "list">, bug?: Bug) {
  const values = new Set(disk.get<Array<number>>("values"))

  async function serve(message: number | "list"): Promise<Array<number>> {
    if (message === "list") return [...values]
    const saved = disk.set("values", [...values.add(message)])
    if (bug !== "answers before it saves") await saved
    return []
  }
  onMessage(async (_, message, reply) => reply(await serve(message)))

  function askMajority(message: number | "list", isAlone: boolean): Promise<Array<number>> {
    const answers: Array<Array<number>> = []
    const own = serve(message)
    const all = [own, ...peers.map((peer) => request<Array<number>>(peer, message))]
    if (isAlone) return own
    return new Promise((resolve) => {
      for (const answer of all) void answer.then((got) => 2 * answers.push(got) > all.length && resolve(answers.flat()))
    })
  }
  const add = (value: number) => askMajority(value, bug === "acknowledges alone")
  const list = () => askMajority("list", bug === "reads without a quorum")
  return () => ({ leads: id === "n1", add, list })
}

type Replica = ReturnType<ReturnType<typeof startReplica>>

const replicated = (bug?: Bug): ElectionSpec<number | "list", Replica> => ({
  timeout_ms: 100,
  checks: [noLostWrites(), noStaleReads()],
  start: (node) => startReplica(node, bug),
  workload: { add: (node, value) => node.add(value), list: (node) => node.list() },
})

const play = (spec: ElectionSpec<number | "list", Replica>, ...steps: Array<ElectionStep>) =>
  assertElection(fc, spec, { schedule: { seed: 1, size: 3, latency_ms: 2, drift: 0, origin: "leader", steps } })

it("a correct store passes, and the summary counts its calls", async () => {
  const { summary } = await assertElection(fc, replicated(), { seed: 1, numRuns: 40 })

  expect(summary).toMatch(
    / elections, [1-9]\d+ acknowledged writes, 0 refused writes, [1-9]\d+ unknown writes and [1-9]\d+ reads\.$/,
  )
})

it.each<[Bug, RegExp]>([
  [
    "answers before it saves",
    /^no lost writes: the acknowledged value (\d+) is missing.*\n(.*\n)? {2}\S+ n\d acknowledged \1\n/,
  ],
  ["acknowledges alone", /^no (lost writes|stale reads): the acknowledged value/],
  ["reads without a quorum", /^no (lost writes|stale reads): the acknowledged value/],
])("the search finds a store that %s", async (bug, message) => {
  await expect(assertElection(fc, replicated(bug), { seed: 1 })).rejects.toThrow(message)
})

it("a step can hit the nodes in the millisecond of an acknowledgement", async () => {
  const disks = ["n1", "n2", "n3"].map((host) => ({ at_ms: 0, do: "disk", host, for_ms: 100 }) as const)
  const steps = [...disks, { at_ms: 1, do: "blackout", host: "acknowledger", for_ms: 0 } as const]

  await expect(play(replicated("answers before it saves"), ...steps)).rejects.toThrow(
    /(\+\S+) n1 acknowledged \d+\n {2}\1 the other nodes restart, and n1 is down/,
  )
  expect((await play(replicated(), ...steps)).skipped).toBe(0)
})

it("a store of the user's own is restarted just after an acknowledgement", async () => {
  const storeThat = (waits: boolean) => (node: ElectionNode<number | "list">) => {
    const values = node.disk.get<Array<number>>("values") ?? []
    node.onMessage(async (_, message, reply) => {
      const saved = message !== "list" && node.disk.set("values", [...values.concat(message)])
      if (message !== "list") values.push(message)
      if (waits) await saved
      reply(values)
    })
  }
  const start = ({ id, request }: ElectionNode<number | "list">) => {
    const ask = (message: number | "list") => request<Array<number>>("store", message)
    return () => ({ leads: id === "n1", add: ask, list: () => ask("list") })
  }
  const search = (waits: boolean) =>
    assertElection(
      fc,
      { ...replicated(), start, store: storeThat(waits), faults: ["outage", "disk"] },
      { seed: 1, numRuns: 30 },
    )

  await expect(search(false)).rejects.toThrow(/^no lost writes: .*the store (restarts|is down)/s)
  expect((await search(true)).runs).toBe(30)
})

it("the last reads come after the nodes that the check failover has kept down are back", async () => {
  const spec: ElectionSpec<number | "list", Replica> = {
    ...replicated(),
    checks: ["stability", noLostWrites()],
    // Only n1 lists, and that check ends with its crash.
    workload: { add: (node, value) => node.add(value), list: (node) => (node.leads ? node.list() : undefined) },
  }

  expect((await play(spec)).summary).toMatch(/^Passed "stability" and "no lost writes" in 1 run/)
})

it.each<[string, Partial<NonNullable<ElectionSpec["workload"]>>, RegExp]>([
  ["refuses every add", { add: () => false }, /^workload: no add was acknowledged.* n1 refused it\n/],
  [
    "never answers an add",
    { add: () => new Promise(() => {}) },
    /^workload: no add was acknowledged.* no answer came\n/,
  ],
  [
    "fails every list",
    { list: () => Promise.reject(new Error("no quorum")) },
    /^workload: no list succeeded.* no quorum\n/,
  ],
  [
    "fails at the only node that lists",
    { list: ({ leads }) => (leads ? expect.unreachable("no index") : undefined) },
    /^workload: no list succeeded.* n1: .*no index/,
  ],
  [
    "lists something else",
    { list: () => "1,2" as never },
    /^workload: no list succeeded.* expected an array of values/,
  ],
])("a store that %s does not pass", async (_, functions, message) => {
  const { workload = expect.unreachable(), ...spec } = replicated()

  await expect(play({ ...spec, workload: { ...workload, ...functions } })).rejects.toThrow(message)
})

it("a workload and its checks need each other", async () => {
  const { workload: _, ...idle } = replicated()

  await expect(play(idle)).rejects.toThrow('the check "no lost writes" needs a workload')
  await expect(play({ ...replicated(), checks: ["recovery"] })).rejects.toThrow(
    "a workload needs the check noLostWrites()",
  )
})
