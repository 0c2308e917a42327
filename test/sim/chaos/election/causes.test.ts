import fc from "fast-check"
import { describe, expect, it } from "vitest"
import { always, assertElection, type ElectionSpec, type ElectionStep } from "../../../../sim/chaos/index.ts"
import { ioredisLease, pg, postgresJsLease, rowLease, tryLater } from "../../../../testbed/elections.ts"

const schedule = { seed: 1, size: 2, latency_ms: 1, drift: 0, steps: [] }

const report = (spec: ElectionSpec, ...steps: Array<ElectionStep>): Promise<string> =>
  assertElection(fc, spec, { schedule: { ...schedule, steps } }).then(
    () => "passed",
    ({ message }) => message,
  )

/** A lease of a second that is renewed after 900 ms. Its holder believes the last reply. */
const lease = (nameOf = (id: string): string => id): ElectionSpec => ({
  timeout_ms: 1_000,
  transport: "stream",
  checks: ["overlap"],
  store({ onMessage }) {
    let held: { by?: unknown; until: number } = { until: 0 }
    onMessage((_, by, reply) => {
      if (held.by === by || held.until <= performance.now()) held = { by, until: performance.now() + 1_000 }
      reply(held.by === by)
    })
  },
  start({ id, request }) {
    let leads = false
    async function ask(): Promise<void> {
      leads = await request<boolean>("store", nameOf(id))
      setTimeout(ask, leads ? 900 : 50)
    }
    void ask()
    return () => ({ leads })
  },
})

describe("a lease with little time to renew", () => {
  it("passes without faults", async () => {
    expect(await assertElection(fc, { ...lease(), faults: [] }, { numRuns: 10 })).toMatchObject({ elections: 10 })
  })

  it("fails on slow links, which the report names", async () => {
    await expect(assertElection(fc, { ...lease(), faults: ["slow"] })).rejects.toThrow("are slow (up to 100 ms")
    await expect(assertElection(fc, lease(), { schedule: { ...schedule, latency_ms: 300 } })).rejects.toThrow(
      "Links are slow throughout",
    )
  })
})

describe("the report of a failure", () => {
  const fault = { host: "n1", at_ms: 500, for_ms: 5_000 }

  it("hints at shared variables only if no fault came before an overlap", async () => {
    expect(await report(lease(() => "shared"))).toContain("a module's variables are shared")
    expect(await report(lease(), { do: "mute", ...fault })).not.toMatch(/shared|^passed/)
  })

  it("is not shrunk to a failure that a module's memory of earlier runs has caused", async () => {
    const usedIds = new Set<string>()
    const start: ElectionSpec["start"] = (node) => {
      const id = crypto.randomUUID()
      const name = usedIds.has(id) ? "shared" : id
      usedIds.add(id)
      return lease(() => name).start(node)
    }
    await expect(assertElection(fc, { ...lease(), start, faults: ["mute"] }, { seed: 1 })).rejects.toThrow(
      /not shrunk.*cannot send.*did not repeat/s,
    )
  })

  it.each([
    ["mute", "sent +0.902s, never received"],
    ["deafen", "sent +0.902s, received +0.903s, reply never read"],
  ] as const)("shows only the request that the step %s has held up", async (name, times) => {
    const message = await report(lease(), { do: name, ...fault })
    expect(message).toContain(`were lost:\n  [1] n1 > store: "n1"\n      ${times}\n\n`)
    expect(message).toMatch(/n2 +\.+#\n {2}\[1\] +-+\?\n/)
  })

  describe.each([
    ["ioredis", ioredisLease(), `EVAL 'if redis.call("set"`],
    ["pg", rowLease(), "insert into lease values (1, $1"],
    ["postgres.js", postgresJsLease(4), "insert into lease values (1, $1"],
  ])("with %s", (_, election, command) => {
    const spec: ElectionSpec = { ...election, checks: [always("is early", (run) => run.now < 3_000)] }

    it("shows the command whose reply was late", async () => {
      const message = await report(spec, { do: "deafen", ...fault, for_ms: 1_500 })
      expect(message).toContain(`[1] n1 > store: ${command}`)
      expect(message).toContain("reply read +2.001s")
    })

    it("shows no password of a login that stalled", async () => {
      const message = await report(spec, { do: "freeze", ...fault, host: "store", at_ms: 0 })
      expect(message).toMatch(/n1 > store: (AUTH|HELLO|log in)/)
      expect(message).not.toContain("secret")
    })
  })
})

it("a column that only real system tables have is not simulated, and is no failure of the election", async () => {
  const start: ElectionSpec["start"] = () => {
    new pg.Pool({ host: "db.invalid", user: "app" }).query("select oid from pg_database").catch(tryLater)
    return () => ({ leads: false })
  }
  expect(await report({ ...rowLease(), start })).toMatch(/^not simulated: some columns of pg_database/)
})

describe("the check stability", () => {
  it("accepts a change of the leader that a fault has caused", async () => {
    const step: ElectionStep = { do: "isolate", host: "leader", at_ms: 500, for_ms: 2_000 }
    expect(await report({ ...lease(), checks: ["stability"] }, step)).toBe("passed")
  })

  it.each(["n1", "n2"])("fails if %s drops its lead once, which the other checks accept", async (shaky) => {
    const start: ElectionSpec["start"] = async (node) => {
      const status = await lease().start(node)
      let ticksInLead = 0
      setInterval(() => status().leads && ticksInLead++, 100)
      return () => ({ leads: status().leads && !(node.id === shaky && ticksInLead === 3) })
    }
    expect(await report({ ...lease(), start, checks: ["overlap", "recovery", "failover"] })).toBe("passed")
    expect(await report({ ...lease(), start, checks: ["stability"] })).toContain(`stability: ${shaky} lost the lead`)
  })
})
