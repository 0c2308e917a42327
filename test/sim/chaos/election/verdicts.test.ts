import http from "node:http"
import net from "node:net"
import os from "node:os"
import fc from "fast-check"
import { describe, expect, it } from "vitest"
import {
  always,
  assertElection,
  type ElectionNode,
  type ElectionRun,
  type ElectionSpec,
  type ElectionStep,
  eventually,
} from "../../../../sim/chaos/index.ts"

const play = (spec: ElectionSpec, ...steps: Array<ElectionStep>) =>
  assertElection(fc, spec, { schedule: { seed: 1, size: 2, latency_ms: 5, drift: 0, steps } })

const sleep = (ms: number) => new Promise((resolve) => setTimeout(resolve, ms))

/** n1 leads from `delay_ms` after its boot, and every node also runs `main`. */
const lateLeader = (delay_ms: number, main: (node: ElectionNode) => unknown = () => {}): ElectionSpec => ({
  timeout_ms: 100,
  checks: ["overlap"],
  start(node) {
    let leads = false
    setTimeout(() => {
      leads = node.id === "n1"
    }, delay_ms)
    main(node)
    return () => ({ leads })
  },
})

it("eventually goes on waiting while its condition throws, and then quotes the last error", async () => {
  const leads = eventually<ElectionRun>("n1 leads", (run) => {
    if (run.leaders.length === 0) throw new Error("no leader yet")
    return true
  })

  await play({ ...lateLeader(30_000), checks: [leads] })
  await expect(play({ ...lateLeader(600_000), checks: [leads] })).rejects.toThrow("Its last error: no leader yet")
})

describe("a search", () => {
  it("hits a leader that comes a minute late", async () => {
    const checks: ElectionSpec["checks"] = [
      always("stays", (run) => run.elections.length === 0 || run.leaders.length > 0),
    ]
    await expect(assertElection(fc, { ...lateLeader(60_000), checks })).rejects.toThrow(/^stays: .*"origin":"leader"/s)
  })

  it("fails if no fault has met a leader, unless it has no faults", async () => {
    let isOver = false
    const spec: ElectionSpec = {
      timeout_ms: 100,
      checks: [
        always("notes the end of the faults", (run) => {
          isOver = run.isHealed
          return true
        }),
      ],
      start: ({ id }) => {
        isOver = false
        return () => ({ leads: isOver && id === "n1" })
      },
    }
    await expect(assertElection(fc, spec, { numRuns: 10 })).rejects.toThrow(
      /no fault met a leader.* \d+ steps were skipped/,
    )
    expect(await assertElection(fc, { ...spec, faults: [] }, { numRuns: 10 })).toMatchObject({ steps: 0 })
  })

  describe("that is short", () => {
    const spec = lateLeader(5_000)
    const seeds = Array.from({ length: 10 }, (_, i) => i + 1)

    it("draws on until a fault has met a leader, with the runs of a longer search", async () => {
      const lengths: Array<number> = []
      for (const seed of seeds) {
        const result = await assertElection(fc, spec, { seed, numRuns: 1 })
        expect(result.runsWithLeaderInFault).toBe(Math.min(result.steps, 1))
        expect(await assertElection(fc, spec, { seed, numRuns: result.runs })).toEqual(result)
        lengths.push(result.runs)
      }
      expect(Math.min(...lengths)).toBe(1)
      expect(Math.max(...lengths)).toBeGreaterThan(1)
    })

    it("reports a failure in a further run as a longer search does", async () => {
      const checks: ElectionSpec["checks"] = [
        always("stays", (run) => run.elections.length === 0 || run.leaders.length > 0),
      ]
      const failure = (seed: number, numRuns: number) =>
        assertElection(fc, { ...spec, faults: ["crash"], checks }, { seed, numRuns }).then(() => "", String)
      for (const seed of seeds) {
        const message = await failure(seed, 1)
        if (/\(run [2-9] of/.test(message)) return expect(message).toBe(await failure(seed, 100))
      }
      expect.unreachable("no search drew on")
    })

    it("stops after a hundred runs if no node ever leads", async () => {
      let runs = 0
      const start: ElectionSpec["start"] = ({ id }) => {
        if (id === "n1") runs++
        return () => ({ leads: false })
      }
      const search = assertElection(fc, { ...spec, faults: ["freeze"], start }, { seed: 1, numRuns: 3 })
      await expect(search).rejects.toThrow("no node ever led")
      expect(runs).toBe(100)
    })
  })

  it("counts skipped steps, with which a given schedule still passes", async () => {
    const result = await play(lateLeader(1), { do: "crash", host: "sender", at_ms: 0, for_ms: 0 })
    expect(result).toMatchObject({ steps: 1, skipped: 1, runsWithLeaderInFault: 0 })
  })
})

describe("the check of fencing tokens", () => {
  /** n1 asks for a token, and n2 later. Each leads from the reply on. */
  const granting = (tokens: Record<string, number>): ElectionSpec => ({
    timeout_ms: 100,
    transport: "stream",
    checks: ["fencing"],
    store: ({ onMessage }) => onMessage((from, _, reply) => reply(tokens[from])),
    async start({ id, request }) {
      await new Promise((resolve) => setTimeout(resolve, id === "n1" ? 10 : 50))
      const term = await request<number>("store", "token")
      return () => ({ leads: true, term })
    },
  })

  it.each([4, 5])("fails if %d follows 5", async (n2) => {
    await expect(play(granting({ n1: 5, n2 }))).rejects.toThrow(`n2 got the token ${n2} after n1 had led with 5`)
  })

  it("accepts an old token whose holder makes another request before it leads", async () => {
    const start: ElectionSpec["start"] = async ({ id, request }) => {
      const term = await request<number>("store", "token")
      await new Promise((resolve) => setTimeout(resolve, id === "n1" ? 80 : 0))
      await request("store", "state")
      return () => ({ leads: true, term })
    }
    expect((await play({ ...granting({ n1: 5, n2: 6 }), start })).elections).toBe(2)
  })

  it("accepts an old token whose reply is late", async () => {
    await play(granting({ n1: 5, n2: 6 }), { do: "deafen", host: "n1", at_ms: 0, for_ms: 200 })
  })

  it("fails if a node draws its token early, and takes the lock after a later leader, however briefly", async () => {
    const start: ElectionSpec["start"] = ({ id, request }) => {
      let held = { leads: false, term: 0 }
      void request<number>("store", "token").then(async (term) => {
        await sleep(id === "n1" ? 80 : 0)
        await request("store", "lock")
        held = { leads: true, term }
        await sleep(10)
        held = { leads: false, term }
      })
      return () => held
    }
    await expect(play({ ...granting({ n1: 5, n2: 6 }), start })).rejects.toThrow("n1 got the token 5 after n2 had led")
  })

  it("accepts a late win of a candidate that reports its term, and tells one that does not to do so", async () => {
    const winning = (showsCandidacy: boolean): ElectionSpec => ({
      timeout_ms: 100,
      checks: ["fencing"],
      start: ({ id }) => {
        const [term, winsAt_ms] = id === "n1" ? [1, 50] : [2, 30]
        setInterval(() => {}, 10)
        return () => {
          const leads = performance.now() >= winsAt_ms
          return { leads, term: leads || (showsCandidacy && performance.now() > 0) ? term : 0 }
        }
      },
    })
    await play(winning(true))
    await expect(play(winning(false))).rejects.toThrow("report the term of candidates too")
  })

  it("accepts an old token whose reply is late over HTTP", async () => {
    let token = 0
    const store = () =>
      http.createServer((_, response) => setTimeout(() => response.end(String(++token)), 50)).listen(80)
    const start: ElectionSpec["start"] = async ({ id }) => {
      await sleep(id === "n1" ? 0 : 50)
      const term = Number(await (await fetch("http://store")).text())
      return () => ({ leads: true, term })
    }
    const deafen = { do: "deafen", host: "n1", at_ms: 40, for_ms: 200 } as const
    expect((await play({ ...granting({}), store, start }, deafen)).elections).toBe(2)
  })
})

describe("a node's process", () => {
  it("has its own host name, and a new ID at each boot", async () => {
    const identity = () => [os.hostname(), process.env.HOSTNAME, process.pid]
    const real = identity()
    const seen: Array<typeof real> = []
    await play(
      lateLeader(1, () => seen.push(identity())),
      { do: "crash", host: "n1", at_ms: 10, for_ms: 0 },
    )
    expect(seen.map(([name, variable]) => `${name} ${variable}`)).toEqual(["n1 n1", "n2 n2", "n1 n1"])
    expect(new Set([...seen, real].map(([, , pid]) => pid)).size).toBe(4)
    expect(identity()).toEqual(real)
  })

  it.each<[string, () => unknown]>([
    ["exits", () => process.exit(0)],
    ["exits in a promise", async () => process.exit(1)],
    ["exits in a tick", () => process.nextTick(() => process.exit())],
    ["kills itself", () => process.kill(process.pid)],
    ["handles its own signal", () => process.on("SIGTERM", () => process.exit()).kill(process.pid)],
  ])("is restarted if it %s", async (_, leave) => {
    const listeners = process.listenerCount("SIGTERM")
    let boots = 0
    await play(lateLeader(1, ({ id }) => id === "n1" && ++boots === 1 && setTimeout(leave, 10)))
    expect([boots, process.listenerCount("SIGTERM")]).toEqual([2, listeners])
  })

  it("ends its session in a store when it dies", async () => {
    await assertElection(fc, {
      timeout_ms: 100,
      transport: "stream",
      checks: ["overlap", "recovery", "failover"],
      store({ onMessage, onDisconnect }) {
        let holder: string | undefined
        onDisconnect((id) => {
          if (id === holder) holder = undefined
        })
        onMessage((from, _, reply) => {
          holder ??= from
          reply(holder === from)
        })
      },
      start({ request }) {
        let leads = false
        setInterval(async () => {
          leads = await request<boolean>("store", "lock")
        }, 100)
        return () => ({ leads })
      },
    })
  })

  it("is told which option gives it sockets", async () => {
    const spec = lateLeader(1, () => net.connect(6379, "store.invalid").on("error", () => {}))
    await expect(play(spec)).rejects.toThrow('opened a socket, which needs store: "redis" or "postgres"')
  })
})

it("the check failover catches a lease that reads a clock from outside the simulation", async () => {
  const lease = (now: () => number): ElectionSpec => ({
    timeout_ms: 1_000,
    checks: ["recovery", "failover"],
    store({ onMessage }) {
      let held = { by: "", until: 0 }
      onMessage((from, _, reply) => {
        if (held.by === from || held.until < now()) held = { by: from, until: now() + 1_000 }
        reply(held.by === from)
      })
    },
    start({ request }) {
      let leads = false
      setInterval(async () => {
        leads = (await request("store", "acquire")) === true
      }, 300)
      return () => ({ leads })
    },
  })
  await play(lease(() => Date.now()))

  // A kept Date.now hardly moves during a run. This one stands still, however slow the host is.
  const realTime = Date.now()
  await expect(play(lease(() => realTime))).rejects.toThrow(/^failover: /)
})
