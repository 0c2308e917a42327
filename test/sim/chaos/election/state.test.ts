import fc from "fast-check"
import { Redis } from "ioredis"
import { describe, expect, it } from "vitest"
import { always, assertElection, type ElectionSpec, type ElectionStep } from "../../../../sim/chaos/index.ts"
import { pg } from "../../../../testbed/elections.ts"

type Spec = Pick<ElectionSpec, "start" | "store">

/** The lines below a heading in the report of a run that fails after two seconds. */
async function section(heading: string, given: Spec, steps: Array<ElectionStep> = [], trace = false) {
  const checks: ElectionSpec["checks"] = [always("is early", ({ now }) => now < 2_000)]
  const start: Spec["start"] = (node) => {
    setTimeout(() => {}, 2_000)
    return given.start(node)
  }
  const schedule = { seed: 1, size: 2, latency_ms: 1, drift: 0, steps }
  const report = await assertElection(fc, { ...given, timeout_ms: 1_000, checks, start }, { schedule, trace }).then(
    () => "passed",
    ({ message }): string => message,
  )
  return report
    .split("\n\n")
    .find((part) => part.startsWith(heading))
    ?.split("\n")
    .slice(1)
}

/** Each node runs `main`, and none leads. */
const running = (main: (id: string) => unknown): Spec => ({
  start({ id }) {
    main(id)
    return () => ({ leads: false })
  },
})

describe("the nodes in a report", () => {
  const withLogs = (logs: Readonly<Record<string, ReadonlyArray<unknown>>>): Spec => ({
    start:
      ({ id }) =>
      () => ({ leads: false, log: logs[id] }),
  })
  const common = Array.from({ length: 200 }, (_, i) => i)

  it("have their status after any check, or are down", async () => {
    const crash = { do: "crash", host: "n2", at_ms: 100, for_ms: 5_000 } as const
    expect(await section("the nodes", withLogs({ n1: [{ term: 1, value: "\x1b[2J" }] }), [crash])).toEqual([
      "  n1 is running: { leads: false, log: [ { term: 1, value: '\\x1B[2J' } ] }",
      "  n2 is down",
    ])
  })

  it("show long lists from where they differ, and a trace shows all of them", async () => {
    const spec = withLogs({ n1: [...common, "a", ...common], n2: [...common, "b"] })
    expect(await section("the nodes", spec)).toEqual([
      "  n1 is running: { leads: false, log: [ ... 199 items, 199, 'a', 0, 1, ... 198 items ] }",
      "  n2 is running: { leads: false, log: [ ... 199 items, 199, 'b' ] }",
    ])
    expect((await section("the nodes", spec, [], true))?.[1]).toContain(`${common.join(", ")}, 'b'`)
  })

  it("show long lists that agree from where the shortest ends", async () => {
    expect(await section("the nodes", withLogs({ n1: common, n2: common.slice(0, 50) }))).toEqual([
      "  n1 is running: { leads: false, log: [ ... 49 items, 49, 50, 51, 52, ... 147 items ] }",
      "  n2 is running: { leads: false, log: [ ... 49 items, 49 ] }",
    ])
  })
})

describe("what nodes print", () => {
  it("is in the report with its node and time, as plain text", async () => {
    const print = (id: string): unknown =>
      id === "n1" ? console.error("term %d\n\x1b[31mwon\x1b[0m\x07", 3) : process.stdout.write(Buffer.from("lost\n"))
    const spec = running((id) => setTimeout(() => print(id), id === "n1" ? 250 : 100))
    expect(await section("what the nodes logged", spec)).toEqual([
      "  +0.100s n2: lost",
      "  +0.250s n1: term 3",
      "  +0.250s n1: won\\u0007",
    ])
  })

  it("is cut to the last lines of each node, unless it is traced", async () => {
    const spec = running((id) => console.log(id === "n1" ? "quiet" : "1\n2\n3\n4\n5\n6\n7"))
    expect(await section("what the nodes logged", spec)).toEqual([
      "  ... 2 more lines (trace: true shows all)",
      "  +0.000s n1: quiet",
      ...[3, 4, 5, 6, 7].map((line) => `  +0.000s n2: ${line}`),
    ])
    expect(await section("what the nodes logged", spec, [], true)).toHaveLength(8)
  })
})

describe("the store in a report", () => {
  const withRedis = (main: (redis: Redis, id: string) => unknown): Spec => ({
    store: "redis",
    ...running((id) =>
      main(
        new Redis({ password: "hunter22" }).on("error", () => {}),
        id,
      ),
    ),
  })
  const withPostgres = (main: (db: InstanceType<typeof pg.Client>, id: string) => unknown): Spec => ({
    store: "postgres",
    ...running(async (id) => {
      const db = new pg.Client({ connectionString: "postgres://app:hunter22@db/shop" }).on("error", () => {})
      await db.connect()
      setTimeout(() => main(db, id), id === "n1" ? 100 : 200)
    }),
  })

  it("has each key with its expiry, and the requests that last changed it", async () => {
    const spec = withRedis((redis, id) => {
      if (id === "n2") return setTimeout(() => redis.set("leader", id, "PX", 3_000, "NX"), 900)
      setTimeout(() => redis.set("leader", id, "PX", 3_000), 100)
      for (const at of [200, 300]) setTimeout(() => redis.pexpire("leader", 3_000), at)
      setTimeout(() => redis.get("leader"), 400)
      return setTimeout(() => redis.del("leader"), 500)
    })
    expect(await section("the store", spec)).toEqual([
      '  leader: "n2", expires at +3.901s',
      "      +0.101s created by n1: SET leader n1 PX 3000",
      "      +0.301s changed by n1: PEXPIRE leader 3000",
      "      +0.501s deleted by n1: DEL leader",
      "      +0.901s created by n2: SET leader n2 PX 3000 NX",
    ])
  })

  it("says which key never expires, and which has expired", async () => {
    const spec = withRedis((redis, id) =>
      id === "n1"
        ? setTimeout(() => redis.set("lease", id, "PX", 500), 100)
        : setTimeout(() => redis.hset("lock\x1b", "by", id), 200),
    )
    expect(await section("the store", spec)).toEqual([
      "  lease: gone",
      "      +0.101s created by n1: SET lease n1 PX 500",
      "      +0.601s expired",
      '  lock\\u001b: {"by":"n2"}, never expires',
      "      +0.201s created by n2: HSET lock\\u001b by n2",
    ])
  })

  it("has the rows of Postgres", async () => {
    const spec = withPostgres((db, id) =>
      db.query(
        id === "n1"
          ? "create table lease (id int primary key, holder text); insert into lease values (1, 'n1')"
          : "update lease set holder = 'n2'",
      ),
    )
    expect(await section("the store", spec)).toEqual([
      '  row 1 of lease: {"id":1,"holder":"n2"}',
      expect.stringMatching(/s created by n1: create table lease/),
      expect.stringMatching(/s changed by n2: update lease set holder = 'n2'$/),
    ])
  })

  it("has the holder of an advisory lock, and how the last one lost it", async () => {
    const spec = withPostgres((db) => db.query("select pg_advisory_lock(7)").catch(() => {}))
    expect(await section("the store", spec, [{ do: "reset", host: "n1", at_ms: 500, for_ms: 0 }])).toEqual([
      "  advisory lock 7: held by n2",
      expect.stringMatching(/s created by n1: select pg_advisory_lock\(7\)$/),
      "      +0.500s deleted by n1: its connection ended",
      "      +0.500s created by n2: select pg_advisory_lock(7)",
    ])
  })
})
