import dns from "node:dns"
import http from "node:http"
import net from "node:net"
import fc from "fast-check"
import { Redis } from "ioredis"
import { afterEach, beforeEach, describe, expect, it, vi } from "vitest"
import { electionSchedules } from "../../../../sim/chaos/election/schedules.ts"
import { assertElection, type ElectionNode, type ElectionSpec, type ElectionStep } from "../../../../sim/chaos/index.ts"
import { pg } from "../../../../testbed/elections.ts"
import { fixedLeader, play } from "./support.ts"

beforeEach(() => void vi.spyOn(console, "warn").mockImplementation(() => {}))
afterEach(() => vi.restoreAllMocks())

const warningsOf = async (spec: ElectionSpec, ...steps: Array<ElectionStep>) =>
  (await play(spec, ...steps)).summary.split("\n").slice(1)

const restart: ElectionStep = { do: "crash", host: "n1", at_ms: 50, for_ms: 0 }

describe("what nodes share", () => {
  function sharingSocket(): ElectionSpec {
    let socket: net.Socket | undefined
    return fixedLeader(() => {
      net.createServer((incoming) => incoming.resume()).listen(7000)
      socket ??= net.connect(7000, "n1").on("error", () => {})
      socket.write("hello")
    })
  }

  it("is named in the summary with the line and the remedy, if it is a socket", async () => {
    expect(await warningsOf(sharingSocket())).toEqual([
      expect.stringMatching(
        /^Warning: n2 used a connection that n1 opened \(at .*isolation\.test\.ts:\d+:\d+\)\..* Create each client/,
      ),
    ])
  })

  it("is named in a failure's report, which still ends with the regression test", async () => {
    const spec = { ...sharingSocket(), checks: ["failover"] } as const
    await expect(play(spec)).rejects.toThrow(
      /\nWarning: n2 used a connection that n1 opened.*\n\nas a regression test:\n.*$/,
    )
  })

  it("is named if it is a client that a module has kept", async () => {
    let redis: Redis | undefined
    const spec = fixedLeader(() => {
      redis ??= new Redis().on("error", () => {})
      redis.get("leader").catch(() => {})
    })
    expect(await warningsOf({ ...spec, store: "redis" })).toEqual([
      expect.stringContaining("n2 used a connection that n1 opened"),
    ])
  })

  it("is named if it is a timer of a dead process, or of an earlier run", async () => {
    let timer: NodeJS.Timeout | undefined
    const spec = fixedLeader(({ id }) => {
      if (id === "n1") timer = timer?.refresh() ?? setTimeout(() => {}, 1_000)
    })
    expect(await warningsOf(spec, restart)).toEqual([
      expect.stringContaining("n1 used a timer that its own earlier process set"),
    ])
    expect(await warningsOf(spec)).toEqual([expect.stringContaining("n1 used a timer that n1 of an earlier run set")])
  })

  it("is nothing if they use fetch, node:http and clients of their own", async () => {
    const spec = fixedLeader(() => {
      http.createServer((_, response) => response.end("ok")).listen(80)
      const redis = new Redis().on("error", () => {})
      setInterval(() => {
        fetch("http://n1/").then((response) => response.text(), String)
        http.get("http://n1/", (response) => response.resume()).on("error", () => {})
        redis.get("leader").catch(() => {})
      }, 20)
    })
    expect(await warningsOf({ ...spec, store: "redis" }, restart)).toEqual([])
  })
})

describe("a DNS query of a node", () => {
  async function answerTo(ask: (node: ElectionNode) => Promise<unknown>) {
    let answer: unknown
    const spec = fixedLeader(async (node) => {
      if (node.id === "n1") answer = await ask(node).catch(({ code }) => code)
    })
    const warnings = await warningsOf(spec)
    return { answer, warnings }
  }

  it.each<[string, (node: ElectionNode) => Promise<unknown>, unknown]>([
    ["a node's address", async ({ addresses }) => String(await dns.promises.resolve4("n2")) === addresses.n2, true],
    ["a node's name", ({ addresses }) => new dns.promises.Resolver().reverse(String(addresses.n2)), ["n2"]],
    ["a record that nodes lack", () => dns.promises.resolveSrv("n2"), "ENODATA"],
  ])("gets %s from the simulation", async (_, ask, answer) => {
    expect(await answerTo(ask)).toEqual({ answer, warnings: [] })
  })

  it("finds no other name, and says so", async () => {
    expect(await answerTo(() => dns.promises.resolve4("peers.invalid"))).toEqual({
      answer: "ENOTFOUND",
      warnings: [expect.stringContaining("n1 asked DNS for peers.invalid")],
    })
  })
})

const drawnSteps = (spec: ElectionSpec): ReadonlyArray<ElectionStep> =>
  fc.sample(electionSchedules(fc, spec), { seed: 1, numRuns: 100 }).flatMap(({ steps }) => steps)

describe("a host that vanishes", () => {
  async function seenByPeer(name: "crash" | "vanish", writeAt_ms?: number) {
    const seen: Array<string> = []
    const spec = fixedLeader(({ id }) => {
      if (id === "n1") return net.createServer((socket) => socket.resume()).listen(7000)
      const note = (what: string) => seen.push(`${what} ${performance.now() < 250 ? "at once" : "after the boot"}`)
      const socket = net.connect(7000, "n1").resume()
      socket.on("end", () => note("end")).on("error", (error) => note(Object(error).code))
      return writeAt_ms && setTimeout(() => socket.write("anyone?"), writeAt_ms)
    })
    await play(spec, { do: name, host: "n1", at_ms: 50, for_ms: 200 })
    return seen
  }

  it("closes no connection, and resets one that is used once it is back", async () => {
    expect(await seenByPeer("crash")).toEqual(["end at once"])
    expect(await seenByPeer("vanish")).toEqual([])
    expect(await seenByPeer("vanish", 100)).toEqual(["ECONNRESET after the boot"])
    expect(await seenByPeer("vanish", 300)).toEqual(["ECONNRESET after the boot"])
  })

  it.each([
    ["crash", true],
    ["vanish", false],
  ] as const)(
    "keeps its advisory lock, unlike a process that dies: after %s, another gets it: %s",
    async (name, isFreed) => {
      let isTaken = false
      const spec = fixedLeader(async ({ id }) => {
        const db = new pg.Client({ connectionString: "postgres://app@db/shop" }).on("error", () => {})
        await new Promise((resolve) => setTimeout(resolve, id === "n1" ? 0 : 60))
        await db.connect()
        await db.query("select pg_advisory_lock(1)")
        if (id === "n2") isTaken = true
      })
      await play({ ...spec, store: "postgres" }, { do: name, host: "n1", at_ms: 150, for_ms: 100 })
      expect(isTaken).toBe(isFreed)
    },
  )

  /** A node leads once it has no connection to any lower ID. It sends no heartbeat. */
  function start({ id, peers }: ElectionNode) {
    const lower = peers.filter((peer) => peer < id)
    const lost = new Set<string>()
    net.createServer((socket) => socket.on("error", () => {})).listen(7000)
    function watch(peer: string): void {
      const socket = net.connect(7000, peer, () => lost.delete(peer)).resume()
      socket.on("error", () => {}).on("close", () => [lost.add(peer), setTimeout(watch, 50, peer)])
    }
    lower.forEach(watch)
    return () => ({ leads: lost.size === lower.length })
  }

  it("fails the failover of an election without heartbeats, but only if it is listed", async () => {
    const spec = { timeout_ms: 100, checks: ["failover"], start } as const
    await expect(play(spec)).resolves.toMatchObject({ runs: 1 })
    await expect(play({ ...spec, faults: ["default", "vanish"] })).rejects.toThrow(/^failover: .*n1 has no power/s)
  })

  it("is drawn only if it is listed", () => {
    const names = (faults: NonNullable<ElectionSpec["faults"]>) =>
      drawnSteps({ ...fixedLeader(), faults }).map((step) => step.do)
    expect(names(["default", "crash"])).not.toContain("vanish")
    expect(names(["default", "vanish"])).toContain("vanish")
  })
})

describe("a store of your own", () => {
  /** Counts its boots in its folder or in memory, and serves that over HTTP. */
  function store({ disk }: ElectionNode): void {
    const boots = (disk.get<number>("boots") ?? 0) + 1
    disk.set("boots", boots)
    http.createServer((_, response) => response.end(`boot ${boots}`)).listen(8500)
  }

  it("refuses connections during an outage, and comes back with its disk", async () => {
    const answers: Array<string> = []
    const ask = () =>
      fetch("http://store:8500/").then(
        (response) => response.text(),
        ({ cause }) => cause.code,
      )
    const spec = fixedLeader(({ id }) => {
      if (id === "n1") for (const at of [20, 120, 320]) setTimeout(async () => answers.push(await ask()), at)
    })
    await play({ ...spec, store }, { do: "outage", at_ms: 100, for_ms: 200 })
    expect(answers).toEqual(["boot 1", "ECONNREFUSED", "boot 2"])
  })

  it("has an outage drawn only if that is listed", async () => {
    const spec = { ...fixedLeader(), store }
    expect(drawnSteps(spec).map((step) => step.do)).not.toContain("outage")
    const { summary } = await assertElection(fc, { ...spec, faults: ["outage"] }, { seed: 1, numRuns: 5 })
    expect(summary).toMatch(/with [1-9]\d* faults[^\n]*$/)
  })
})
