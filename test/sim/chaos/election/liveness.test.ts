import fc from "fast-check"
import { Redis } from "ioredis"
import { describe, expect, it } from "vitest"
import { type RaftBug, raft } from "../../../../bench/elections/raft.ts"
import { overSend, overTcp } from "../../../../bench/elections/transports.ts"
import { assertElection, type ElectionSpec } from "../../../../sim/chaos/index.ts"
import { advisoryLock, ioredisLease } from "../../../../testbed/elections.ts"

const report = (spec: ElectionSpec, seed = 0, size = 3): Promise<string> =>
  assertElection(fc, spec, { schedule: { seed, size, latency_ms: 1, drift: 0, steps: [] } }).then(
    () => "passed",
    ({ message }) => message,
  )

describe("the check minority", () => {
  // A seed chooses one of three partitions, with or without the leader.
  const seeds = [0, 1, 2, 3, 4, 5]
  const verdicts = (spec: ElectionSpec, size = 3) =>
    seeds.reduce<Promise<Array<string>>>(
      async (before, seed) => [...(await before), (await report(spec, seed, size)).split("\n")[0] ?? ""],
      Promise.resolve([]),
    )
  const withBug = (bug: RaftBug) => verdicts(raft(overSend, bug))

  it.each([3, 4, 5])("passes a Raft of %i with pre-vote and check-quorum", async (size) => {
    expect(await verdicts(raft(overSend), size)).toEqual(seeds.map(() => "passed"))
  })

  it("fails if a deaf leader keeps its followers, and accepts one that is cut off and still believes that it leads", async () => {
    const deaf = expect.stringMatching(/^minority: no single leader of the nodes other than n\d came/)
    expect(await withBug("has no check-quorum")).toEqual(["passed", "passed", "passed", "passed", deaf, "passed"])
  })

  it("fails if a follower that returns deposes the leader", async () => {
    expect((await withBug("has no pre-vote"))[3]).toMatch(/^minority: n\d lost the lead when n\d came back$/)
  })

  it("passes a lease, but not a lock that a node keeps while it is cut off", async () => {
    expect(await report({ ...ioredisLease(), checks: ["minority", "stability"] }, 0, 2)).toBe("passed")
    expect(await report({ ...advisoryLock(), checks: ["minority"] })).toMatch(/^minority: no single leader/)
  })

  it("passes a deaf leader that keeps writing to a stream, which would stall without acknowledgements", async () => {
    const start: ElectionSpec["start"] = ({ id }) => {
      const redis = new Redis().on("error", () => {})
      const acquire = `if (redis.call("get", "leader") or ARGV[1]) == ARGV[1] then
        return redis.call("set", "leader", ARGV[1], "PX", 300) end`
      let until = 0
      setInterval(async () => {
        const asked = performance.now()
        if (await redis.eval(acquire, 0, id).catch(() => null)) until = asked + 280
      }, 100)
      return () => ({ leads: performance.now() < until })
    }
    const lease: ElectionSpec = { store: "redis", timeout_ms: 300, checks: ["overlap", "minority"], start }
    const deafLeader = 4
    expect(await report(lease, deafLeader)).toBe("passed")
    expect(await report(raft(overTcp, "has no check-quorum"), deafLeader)).toBe("passed")
  })

  it("needs a majority that can do without a node", async () => {
    await expect(assertElection(fc, { ...raft(overSend), sizes: [2, 3] })).rejects.toThrow("at least three nodes")
  })

  it("is not said to fail without a fault", async () => {
    await expect(assertElection(fc, raft(overSend, "has no pre-vote"), { seed: 1 })).rejects.toThrow(
      "shrunk to 0 steps, so the faults of the checks are enough",
    )
  })
})

describe("the report of an election without a leader", () => {
  it("shows what each node believes, and its last messages without their repeats", async () => {
    const start: ElectionSpec["start"] = ({ id, send, onMessage }) => {
      let term = 0
      if (id === "n3") return new Promise(() => {})
      if (id === "n1") setInterval(() => term < 5 && send("n2", { ask: ++term }), 100)
      onMessage((from) => id === "n2" && send(from, "no"))
      return () => ({ leads: false, term, role: id === "n1" ? "candidate" : "follower" })
    }
    const message = await report({ timeout_ms: 100, checks: ["recovery"], start })
    expect(/^the nodes at the end.*?\n\n/ms.exec(message)?.[0].trim().split("\n")).toEqual([
      "the nodes at the end, and their last messages:",
      "  n1 is running: { leads: false, term: 5, role: 'candidate' }",
      '      +0.500s sent {"ask":5} to n2 (5 like it since +0.100s, to n2)',
      '      +0.502s got "no" from n2 (5 like it since +0.102s, from n2)',
      "  n2 is running: { leads: false, term: 0, role: 'follower' }",
      '      +0.501s sent "no" to n1 (5 like it since +0.101s, to n1)',
      '      +0.501s got {"ask":5} from n1 (5 like it since +0.101s, from n1)',
      "  n3 is running: start() has not returned",
      "      sent nothing",
      "      got nothing",
    ])
  })

  it.each([
    ["Redis", ioredisLease(), "sent EVAL"],
    ["Postgres", advisoryLock(), "sent select pg_advisory_lock"],
  ])("shows the commands to %s, and no password", async (_, election, command) => {
    const start: ElectionSpec["start"] = async (node) => {
      await election.start(node)
      return () => ({ leads: false })
    }
    const message = await report({ ...election, checks: ["recovery"], recover_ms: 1, start })
    expect(message).toContain(command)
    expect(message).not.toContain("secret")
  })
})
