import net from "node:net"
import { createClient } from "@redis/client"
import fc from "fast-check"
import { Redis } from "ioredis"
import { describe, expect, it } from "vitest"
import { runElection } from "../../../../sim/chaos/election/run.ts"
import { electionSchedules } from "../../../../sim/chaos/election/schedules.ts"
import { assertElection, type ElectionSpec, type ElectionStep } from "../../../../sim/chaos/index.ts"
import {
  advisoryLock,
  correctElections,
  ioredisLease,
  pg,
  postgresJs,
  releasedLease,
  tryLater,
} from "../../../../testbed/elections.ts"
import { randomRuns } from "../../../support/runs.ts"

const host = "store.invalid"
const redis = (options = {}) => new Redis({ host, ...options }).on("error", tryLater)

async function session(options = {}) {
  const client = new pg.Client({ host, user: "app", ...options }).on("error", tryLater)
  await client.connect()
  return client
}

/** One node, which leads and runs `main`. */
function play(store: "redis" | "postgres", main: () => unknown, ...steps: Array<ElectionStep>) {
  const start: ElectionSpec["start"] = () => {
    main()
    return () => ({ leads: true })
  }
  const schedule = { seed: 1, size: 1, latency_ms: 1, drift: 0, steps }
  return assertElection(fc, { timeout_ms: 1_000, store, checks: ["recovery"], start }, { schedule })
}

describe("an election on a real client", () => {
  it.each(Object.entries(correctElections))("passes with %s, and repeats each message of a run", async (_, spec) => {
    const repeats = fc.asyncProperty(electionSchedules(fc, spec), async (schedule) => {
      const { failure, log } = await runElection(spec, schedule, { trace: true })
      expect(failure).toBeUndefined()
      expect((await runElection(spec, schedule, { trace: true })).log).toEqual(log)
    })
    await fc.assert(repeats, { numRuns: randomRuns(15), endOnFailure: true })
  })

  it.each([
    ...(["has no margin for drift", "renews in two commands"] as const).map((bug) => [bug, ioredisLease(bug)] as const),
    ...(["trusts a dead session", "is taken through a pool"] as const).map((bug) => [bug, advisoryLock(bug)] as const),
    ...(["leads while it drains", "deletes the key of another"] as const).map(
      (bug) => [bug, releasedLease(bug)] as const,
    ),
  ])("fails if its lock %s", async (_, spec) => {
    await expect(assertElection(fc, { ...spec, checks: ["overlap"] }, { numRuns: 500 })).rejects.toThrow(
      /^overlap: .*\}\)$/s,
    )
  })
})

it("a command of node-redis times out in virtual time, although the client detaches that timer", async () => {
  let waited_ms: number | undefined
  function ping(): void {
    const client = createClient({ url: `redis://${host}`, commandOptions: { timeout: 300 } }).on("error", tryLater)
    const began = performance.now()
    void client.connect()
    client.ping().catch(() => {
      waited_ms = performance.now() - began
    })
  }
  await play("redis", ping, { do: "isolate", host: "n1", at_ms: 0, for_ms: 2_000 })
  expect(waited_ms).toBe(300)
})

describe("a socket to the store", () => {
  it.each<[ElectionStep, string]>([
    [{ do: "reset", host: "n1", at_ms: 50, for_ms: 0 }, "connect +PONG ECONNRESET close"],
    [{ do: "outage", at_ms: 0, for_ms: 50 }, "ECONNREFUSED close"],
    [{ do: "freeze", host: "store", at_ms: 0, for_ms: 500 }, "connect timeout +PONG end close"],
    [{ do: "isolate", host: "n1", at_ms: 0, for_ms: 500 }, "timeout connect +PONG end close"],
  ])("behaves as TCP does under %j", async (step, expected) => {
    const events: Array<unknown> = []
    function ping(): void {
      const socket = net.connect({ host, port: 6379, timeout: 100 })
      for (const name of ["connect", "timeout", "end", "close"]) socket.on(name, () => events.push(name))
      socket.on("data", (data) => events.push(String(data).trim()))
      socket.on("error", (error: NodeJS.ErrnoException) => events.push(error.code))
      socket.once("timeout", () => socket.end()).write("PING\r\n")
    }
    await play("redis", () => setTimeout(ping, 10), step)
    expect(events.join(" ")).toBe(expected)
  })
})

it("a reset fails the run of a client that does not listen for errors", async () => {
  const main = () => new pg.Client({ host, user: "app" }).connect()
  const reset: ElectionStep = { do: "reset", host: "n1", at_ms: 50, for_ms: 0 }
  await expect(play("postgres", main, reset)).rejects.toThrow("n1 did not catch Error: read ECONNRESET")
})

describe("an outage", () => {
  const outage: ElectionStep = { do: "outage", at_ms: 100, for_ms: 100 }
  const afterOutage = () => new Promise((resolve) => setTimeout(resolve, 300))

  it("keeps the keys of Redis, and forgets its scripts", async () => {
    expect.assertions(1)
    async function main(): Promise<void> {
      const client = redis()
      await client.set("key", "kept")
      const hash = String(await client.script("LOAD", "return 1"))
      await afterOutage()
      expect([await client.get("key"), await client.script("EXISTS", hash)]).toEqual(["kept", [0]])
    }
    await play("redis", main, outage)
  })

  it("gives the next session of Postgres another process ID", async () => {
    const pids: Array<unknown> = []
    async function main(): Promise<void> {
      const first = await session()
      for (const connect of [() => first, () => first, () => afterOutage().then(() => session())]) {
        pids.push((await (await connect()).query("select pg_backend_pid() as pid")).rows[0]?.pid)
      }
    }
    await play("postgres", main, outage)
    expect(pids.map((pid) => pid === pids[0])).toEqual([true, true, false])
  })

  it("keeps only the committed rows of Postgres, and no locks", async () => {
    expect.assertions(1)
    async function main(): Promise<void> {
      const first = await session()
      await first.query("create table t (n int); insert into t values (1); select pg_advisory_lock(1)")
      await first.query("begin; insert into t values (2)")
      await afterOutage()
      const { rows } = await (await session()).query("select n, pg_try_advisory_lock(1) as free from t")
      expect(rows).toEqual([{ n: 1, free: true }])
    }
    await play("postgres", main, outage)
  })
})

describe("what is not simulated fails the test, although the node swallows the error", () => {
  it.each<[string, () => Promise<unknown>]>([
    ["XADD", () => redis().xadd("stream", "*", "a", "b")],
    ["keyspace notifications", () => redis().subscribe("__keyevent@0__:expired")],
    ["WAIT", () => redis().multi().wait(1, 1).exec()],
    ["SETBIT", () => redis().eval("redis.pcall('setbit', 'a', 1, 1)", 0)],
    ["the global cjson", () => redis().eval("pcall(function() return cjson.encode(1) end)", 0)],
    ["a script of more than", () => redis().eval("while true do pcall(function() while true do end end) end", 0)],
    ["TLS", () => redis({ tls: {} }).ping()],
    ["SENTINEL", () => redis({ sentinels: [{ host }], name: "main" }).ping()],
    ["CLUSTER", () => new Redis.Cluster([{ host: "127.0.0.1" }]).on("error", tryLater).ping()],
    ["a second server", () => Promise.all([redis().ping(), redis({ port: 6380 }).ping()])],
  ])("in Redis: %s", async (what, use) => {
    await expect(play("redis", () => use().catch(tryLater))).rejects.toThrow(`not simulated: ${what}`)
  })

  it.each([
    ["listen", "listen released", {}],
    ["set_config", "select set_config('idle_session_timeout', '1s', false)", {}],
    ["the system column xmax", "insert into t values (1) returning xmax = 0", {}],
    ["row locks", "select * from t, t as u for update", {}],
    ["the options of BEGIN", "begin isolation level serializable", {}],
    ["lock_timeout", "select pg_advisory_lock(1)", { lock_timeout: 100 }],
    ["TLS", "", { ssl: true }],
  ])("in Postgres: %s", async (what, sql, options) => {
    async function use(): Promise<void> {
      const sessions = [await session(options), await session(options)]
      await sessions[0]?.query("create table t (n int)")
      for (const client of sessions) await client.query(sql)
    }
    await expect(play("postgres", () => use().catch(tryLater))).rejects.toThrow(`not simulated: ${what}`)
  })
})

it("a statement_timeout of the login ends a wait for a lock after that time", async () => {
  expect.assertions(1)
  await play("postgres", async () => {
    await (await session()).query("select pg_advisory_lock(1)")
    const second = await session({ statement_timeout: 300 })
    const began = performance.now()
    const code = await second.query("select pg_advisory_lock(1)").catch(({ code }) => code)
    expect([code, performance.now() - began]).toEqual(["57014", 302])
  })
})

describe.each([3, 4] as const)("postgres.js %d", (version) => {
  it("holds a lock on a reserved connection, and rolls back transactions and savepoints", async () => {
    const seen: Array<unknown> = []
    await play("postgres", async () => {
      const sql = postgresJs[version]({ host, user: "app", target_session_attrs: "primary" })
      const reserved = await sql.reserve()
      for (const client of [reserved, sql]) seen.push(...(await client`select pg_try_advisory_lock(${7}) as held`))
      reserved.release()

      await sql`create table t (n int primary key)`
      await sql.begin((tx) => [tx`insert into t values (${1})`, tx`insert into t values (${1})`]).catch(tryLater)
      await sql.begin(async (tx) => {
        await tx`insert into t ${tx({ n: 2 })}`
        await tx.savepoint((inner) => inner`insert into t values (${2})`).catch(tryLater)
      })
      seen.push(...(await sql`select n from t`))
      await sql.end()
    })
    expect(seen).toEqual([{ held: true }, { held: false }, { n: 2 }])
  })

  it("cannot swallow what is not simulated", async () => {
    const use = () => postgresJs[version]({ host, user: "app" })`select nextval(${"token"})`.catch(tryLater)
    await expect(play("postgres", use)).rejects.toThrow("not simulated: function nextval")
  })
})

it("a batch of postgres.js is refused, because it would not be atomic", async () => {
  async function use(): Promise<void> {
    const sql = postgresJs[4]({ host, user: "app" })
    await sql.batch([sql`select 1`, sql`select 2`])
  }
  await expect(play("postgres", use)).rejects.toThrow("not simulated: a batch")
})
