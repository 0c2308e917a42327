import http from "node:http"
import fc from "fast-check"
import { describe, expect, it } from "vitest"
import { protocol as epochs } from "../../../../bench/elections/protocols/epochs.ts"
import { electionSchedules } from "../../../../sim/chaos/election/schedules.ts"
import { assertElection, type ElectionNode, type ElectionSpec } from "../../../../sim/chaos/index.ts"
import { fixedLeader } from "./support.ts"

type Bug = "agrees in its own term" | "forgets its vote for itself"
type Message = { readonly type: string; readonly term: number }

/** A vote with a trial round. A node drops what has a lower term than its own. */
const vote = (bug?: Bug): ElectionSpec => ({
  timeout_ms: 300,
  checks: ["term", "recovery", "failover"],
  start({ id, peers, send, onMessage, disk }) {
    let { term, votedFor } = (disk.get("state") ?? { term: 0 }) as { term: number; votedFor?: string | undefined }
    let role = "follower"
    let backers = new Set<string>()
    let loyalUntil = 0
    let timer: NodeJS.Timeout
    const forgets = () => bug === "forgets its vote for itself" && votedFor === id
    const save = () => disk.set("state", { term, votedFor: forgets() ? undefined : votedFor })
    const tellAll = (message: Message) => {
      for (const peer of peers) send(peer, message)
    }
    const hasMajorityWith = (from: string) => 2 * backers.add(from).size > peers.length + 1
    const after = (delay_ms: number, act: () => void) => {
      clearTimeout(timer)
      timer = setTimeout(act, delay_ms)
    }
    const follow = () => after(150 + 150 * Math.random(), stand)
    function stand() {
      ;[role, backers] = ["trying", new Set([id])]
      tellAll({ type: "try", term: term + 1 })
      follow()
    }
    function lead() {
      tellAll({ type: "beat", term })
      after(75, lead)
    }

    onMessage(async (from, received) => {
      const { type, term: theirs } = received as Message
      if (theirs < term) return type === "beat" && send(from, { type: "no", term })
      if (theirs > term && type !== "try" && type !== "go") {
        ;[term, votedFor, role] = [theirs, undefined, "follower"]
        follow()
      }
      if (type === "try" && theirs > term && role !== "leader" && performance.now() >= loyalUntil) {
        send(from, { type: "go", term: bug === "agrees in its own term" ? term : theirs })
      } else if (type === "try") send(from, { type: "no", term })
      else if (type === "go" && role === "trying" && hasMajorityWith(from)) {
        ;[term, votedFor, role, backers] = [term + 1, id, "candidate", new Set([id])]
        const ask = { type: "ask", term }
        await save()
        tellAll(ask)
      } else if (type === "ask" && (votedFor ?? from) === from) {
        votedFor = from
        follow()
        await save()
        send(from, { type: "yes", term: theirs })
      } else if (type === "yes" && role === "candidate" && hasMajorityWith(from)) {
        role = "leader"
        lead()
      } else if (type === "beat") {
        ;[role, loyalUntil] = ["follower", performance.now() + 150]
        follow()
      }
    })
    follow()
    return () => ({ leads: role === "leader", term })
  },
})

describe("a search", () => {
  it.each([
    ["agrees in its own term", /^failover: /],
    ["forgets its vote for itself", /^term: .*backed both/s],
  ] as const)("finds a vote that %s, and prints a schedule that fails only with that bug", async (bug, report) => {
    const { message, schedule } = await assertElection(fc, vote(bug), { seed: 2, numRuns: 300 }).catch((e) => e)

    expect(message).toMatch(report)
    await expect(assertElection(fc, vote(bug), { schedule })).rejects.toThrow(report)
    await assertElection(fc, vote(), { schedule })
  })

  it("passes the correct vote", async () => {
    expect((await assertElection(fc, vote(), { seed: 1, numRuns: 40 })).summary).toMatch(/^Passed /)
  })

  it("lets nodes that have just come back depose a successor", async () => {
    const schedule = {
      seed: 864,
      size: 5,
      latency_ms: 2,
      drift: 0.01,
      steps: [
        { at_ms: 0, do: "slow", latency_ms: 40, for_ms: 6800 },
        { at_ms: 0, do: "clock", host: "leader", step_ms: -800, for_ms: 0 },
        { at_ms: 0, do: "crash", host: "leader", for_ms: 3200 },
        { at_ms: 0, do: "split", host: "new-term", other: "n3", for_ms: 400 },
        { at_ms: 200, do: "bounce", for_ms: 400 },
        { at_ms: 400, do: "delay", share: 0.5, for_ms: 120 },
        { at_ms: 400, do: "delay", share: 0.8, for_ms: 800 },
        { at_ms: 1600, do: "delay", share: 0.5, for_ms: 400 },
        { at_ms: 2000, do: "drop", share: 0.8, for_ms: 3200 },
        { at_ms: 2000, do: "duplicate", share: 0.5, for_ms: 3200 },
        { at_ms: 2400, do: "freeze", host: "new-term", for_ms: 120 },
      ],
      lagging: true,
    } as const
    await expect(assertElection(fc, epochs.election(), { schedule })).resolves.toMatchObject({ runs: 1 })
  })

  it.each([
    [true, ["crash"]],
    [false, ["partition"]],
  ] as const)("leaves nodes behind (%s) if its faults are %j", (lags, faults) => {
    const spec = { ...fixedLeader(), checks: ["recovery", "failover"], faults } as const
    const schedules = fc.sample(electionSchedules(fc, spec), { seed: 1, numRuns: 100 })
    expect(schedules.some(({ lagging }) => lagging)).toBe(lags)
  })
})

it("the report of an election over HTTP quotes the votes without headers, and names who backed both", async () => {
  function start({ id }: ElectionNode) {
    let leads = false
    http.createServer((_, response) => response.end('{"granted":true}')).listen(7000)
    const campaign_ms = { n1: 100, n2: 300 }[id]
    const campaign = async () => {
      leads = (await (await fetch("http://n3:7000/vote")).text()).includes("true")
    }
    if (campaign_ms) setTimeout(campaign, campaign_ms)
    return () => ({ leads, term: 1 })
  }
  const schedule = { seed: 0, size: 3, latency_ms: 2, drift: 0, steps: [] }

  const failure = assertElection(fc, { timeout_ms: 300, checks: ["term"], start }, { schedule })

  await expect(failure).rejects.toThrow(/200 OK \.\.\. \{\\"granted\\":true\}.*n3 backed both n1 and n2/s)
})
