// A lock in Redis with an expiry and a fencing token. Its holder gives it back at SIGTERM.
import { randomUUID } from "node:crypto"
import { Redis } from "ioredis"
import type { NodeStatus } from "../../../sim/chaos/index.ts"
import type { Protocol } from "../protocol.ts"

const bugs = [
  "draws its token before it has the lock",
  "sets the expiry in a second command",
  "renews in two commands",
  "counts from the reply",
  "reads the wall clock",
  "has no margin for drift",
  "deletes the lock of another",
  "leads until its release is answered",
] as const

type Bug = (typeof bugs)[number]

const ttl_ms = 2_000
const sleep = (ms: number): Promise<void> => new Promise((resolve) => setTimeout(resolve, ms))
const ifMine = (command: string): string =>
  `if redis.call("get", "lock") ~= ARGV[1] then return 0 end return redis.call(${command})`
const lockWithToken = `if not redis.call("set", "lock", ARGV[1], "NX", "PX", ${ttl_ms}) then return 0 end
  return redis.call("incr", "fence")`

function start(bug: Bug | undefined): () => NodeStatus {
  const redis = new Redis("redis://cache.invalid").on("error", () => {})
  const owner = randomUUID()
  const clock = bug === "reads the wall clock" ? Date : performance
  let held = { token: 0, until: 0 }
  let isStopping = false
  let hasResigned = false

  /** Resolves with the token, or with 0. */
  async function lock(): Promise<number> {
    if (bug === "draws its token before it has the lock") {
      const token = await redis.incr("fence")
      return (await redis.set("lock", owner, "PX", ttl_ms, "NX")) ? token : 0
    }
    if (bug === "sets the expiry in a second command") {
      if (!(await redis.set("lock", owner, "NX"))) return 0
      await redis.pexpire("lock", ttl_ms)
      return redis.incr("fence")
    }
    return Number(await redis.eval(lockWithToken, 0, owner))
  }

  async function extend(): Promise<unknown> {
    if (bug !== "renews in two commands") return redis.eval(ifMine(`"pexpire", "lock", ${ttl_ms}`), 0, owner)
    return (await redis.get("lock")) === owner && redis.pexpire("lock", ttl_ms)
  }

  async function attempt(): Promise<void> {
    const askedAt = clock.now()
    const token = held.token === 0 ? await lock() : Number(Boolean(await extend())) * held.token
    const from = bug === "counts from the reply" ? clock.now() : askedAt
    held = { token, until: from + (bug === "has no margin for drift" ? ttl_ms : 0.9 * ttl_ms) }
  }

  async function keepTrying(): Promise<void> {
    await sleep(0.3 * ttl_ms * Math.random())
    while (!isStopping) {
      await attempt().catch(() => {})
      await sleep(0.3 * ttl_ms)
    }
  }

  process.once("SIGTERM", async () => {
    isStopping = true
    hasResigned = bug !== "leads until its release is answered"
    if (held.token > 0) {
      const unlock =
        bug === "deletes the lock of another" ? redis.del("lock") : redis.eval(ifMine('"del", "lock"'), 0, owner)
      await unlock.catch(() => {})
    }
    process.exit(0)
  })
  void keepTrying()
  return () => ({ leads: !hasResigned && held.token > 0 && clock.now() < held.until, term: held.token })
}

export const protocol: Protocol<Bug> = {
  bugs,
  election: (bug) => ({
    store: "redis",
    timeout_ms: ttl_ms,
    checks: ["overlap", "fencing", "recovery", "failover", "stability"],
    faults: ["default", "stop", "vanish"],
    start: () => start(bug),
  }),
}
