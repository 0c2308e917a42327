// Elections on real clients, as applications write them. Each is correct unless it is given a bug.
import { randomUUID } from "node:crypto"
import type { EventEmitter } from "node:events"
import { createRequire } from "node:module"
import { createClient } from "@redis/client"
import { Redis } from "ioredis"
import postgres from "postgres"
import postgres3 from "postgres3"
import type { ElectionSpec } from "../sim/chaos/index.ts"

/** pg has no types of its own. */
export interface Database extends EventEmitter {
  connect(): Promise<void>
  query(sql: string, values?: ReadonlyArray<unknown>): Promise<{ rows: Array<Record<string, unknown>> }>
  end(): Promise<void>
}

export const pg: Record<"Client" | "Pool", new (options: object) => Database> = createRequire(import.meta.url)("pg")

/** Version 4 is a rewrite. What tests use of them has the same shape. */
export const postgresJs = { 3: postgres3 as unknown as typeof postgres, 4: postgres }

/** Faults cause errors all the time, and the next attempt is the answer to each. */
export const tryLater = (): void => {}

const timeout_ms = 3_000
const valid_ms = 2_800
const connectionString = "postgres://app:secret@db.invalid/shop"
const sleep = (ms: number): Promise<void> => new Promise((resolve) => setTimeout(resolve, ms))

async function repeat(attempt: () => Promise<void>): Promise<never> {
  for (;;) {
    await attempt().catch(tryLater)
    await sleep(1_000)
  }
}

/** `connect` returns what takes or renews the lease, and resolves with its fencing token or 0. */
const lease = (
  store: "redis" | "postgres",
  connect: (me: string) => () => Promise<unknown>,
  trusted_ms = valid_ms,
): ElectionSpec => ({
  timeout_ms,
  store,
  checks: ["overlap", "fencing", "recovery", "failover"],
  start() {
    const acquire = connect(randomUUID())
    let held = { term: 0, until: 0 }
    void repeat(async () => {
      const asked = performance.now()
      const term = Number(await acquire())
      if (term > 0) held = { term, until: asked + trusted_ms }
    })
    return () => ({ leads: performance.now() < held.until, term: held.term })
  },
})

const acquireScript = `
  if redis.call("set", "leader", ARGV[1], "NX", "PX", ${timeout_ms}) then return redis.call("incr", "token") end
  if redis.call("get", "leader") ~= ARGV[1] then return 0 end
  redis.call("pexpire", "leader", ${timeout_ms})
  return redis.call("get", "token")`

export function ioredisLease(bug?: "has no margin for drift" | "renews in two commands"): ElectionSpec {
  function connect(me: string): () => Promise<unknown> {
    const redis = new Redis("redis://:secret@cache.invalid/2").on("error", tryLater)
    return async () => {
      if (bug !== "renews in two commands" || (await redis.get("leader")) !== me)
        return redis.eval(acquireScript, 0, me)
      const token = await redis.get("token")
      await redis.set("leader", me, "PX", timeout_ms)
      return token
    }
  }
  return lease("redis", connect, bug === "has no margin for drift" ? timeout_ms : valid_ms)
}

export const nodeRedisLease = (): ElectionSpec =>
  lease("redis", (me) => {
    const redis = createClient({ url: "redis://:secret@cache.invalid" }).on("error", tryLater)
    void redis.connect()
    return () => redis.eval(acquireScript, { arguments: [me] })
  })

const createTable = "create table if not exists lease (id int primary key, holder text, token int, expires timestamptz)"
const acquireRow = `
  insert into lease values (1, $1, 1, now() + interval '${timeout_ms} ms')
  on conflict (id) do update set holder = $1, expires = excluded.expires,
    token = case when lease.holder = $1 then lease.token else lease.token + 1 end
  where lease.holder = $1 or lease.expires < now()
  returning token`

export const rowLease = (): ElectionSpec =>
  lease("postgres", (me) => {
    const pool = new pg.Pool({ connectionString }).on("error", tryLater)
    let hasTable = false
    return async () => {
      if (!hasTable) await pool.query(createTable)
      hasTable = true
      return (await pool.query(acquireRow, [me])).rows[0]?.token
    }
  })

export const postgresJsLease = (version: 3 | 4): ElectionSpec =>
  lease("postgres", (me) => {
    const sql = postgresJs[version](connectionString)
    let hasTable = false
    return async () => {
      if (!hasTable) await sql.unsafe(createTable)
      hasTable = true
      return (await sql.unsafe(acquireRow, [me], { prepare: true }))[0]?.token
    }
  })

const releaseScript = `if redis.call("get", "leader") == ARGV[1] then redis.call("del", "leader") end`

/** A lease that its holder gives back at SIGTERM. */
export const releasedLease = (bug?: "leads while it drains" | "deletes the key of another"): ElectionSpec => ({
  timeout_ms,
  store: "redis",
  checks: ["overlap", "recovery", "failover", "stability"],
  faults: ["default", "stop"],
  start() {
    const me = randomUUID()
    const redis = new Redis("redis://cache.invalid").on("error", tryLater)
    let until = 0
    let hasResigned = false
    const renewal = setInterval(async () => {
      const asked = performance.now()
      if (await redis.eval(acquireScript, 0, me).catch(tryLater)) until = asked + valid_ms
    }, 1_000)

    process.once("SIGTERM", async () => {
      clearInterval(renewal)
      hasResigned = bug !== "leads while it drains"
      if (performance.now() < until) {
        const release = bug === "deletes the key of another" ? redis.del("leader") : redis.eval(releaseScript, 0, me)
        await release.catch(tryLater)
      }
      await sleep(2_000)
      redis.disconnect()
    })
    return () => ({ leads: !hasResigned && performance.now() < until })
  },
})

export const advisoryLock = (bug?: "trusts a dead session" | "is taken through a pool"): ElectionSpec => ({
  timeout_ms,
  store: "postgres",
  checks: ["overlap", "recovery", "failover"],
  start() {
    let until = 0
    const pool = new pg.Pool({ connectionString }).on("error", tryLater)

    async function lead(session: Database): Promise<void> {
      await session.connect()
      await (bug === "is taken through a pool" ? pool : session).query("select pg_advisory_lock(hashtext('leader'))")
      // The last holder may not know yet that its session has ended.
      await sleep(timeout_ms)
      for (;;) {
        const asked = performance.now()
        if (bug !== "trusts a dead session") await session.query("select 1")
        until = asked + valid_ms
        await sleep(1_000)
      }
    }

    void repeat(() => {
      const session = new pg.Client({ connectionString }).on("error", tryLater)
      return lead(session).finally(() => session.end())
    })
    return () => ({ leads: performance.now() < until })
  },
})

export const correctElections: Readonly<Record<string, ElectionSpec>> = {
  "a lease on ioredis": ioredisLease(),
  "a lease on node-redis": nodeRedisLease(),
  "a lease row on pg": rowLease(),
  "a lease row on postgres.js 3": postgresJsLease(3),
  "a lease row on postgres.js 4": postgresJsLease(4),
  "a lease that is released at SIGTERM": releasedLease(),
  "an advisory lock on pg": advisoryLock(),
}
