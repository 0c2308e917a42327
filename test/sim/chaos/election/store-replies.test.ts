import http from "node:http"
import fc from "fast-check"
import { Redis } from "ioredis"
import { expect, it } from "vitest"
import {
  assertElection,
  type ChaosError,
  type ElectionSchedule,
  type ElectionSpec,
} from "../../../../sim/chaos/index.ts"

/** A lease that `acquire` takes or renews every second. */
function leaseOf(
  connect: (id: string) => () => Promise<unknown>,
  store: NonNullable<ElectionSpec["store"]>,
): ElectionSpec {
  return {
    store,
    timeout_ms: 3_000,
    sizes: [3],
    checks: ["recovery"],
    start({ id }) {
      const acquire = connect(`${id}:${Math.random()}`)
      let until = 0
      setInterval(async () => {
        const asked = performance.now()
        if (await acquire().catch(() => false)) until = asked + 2_800
      }, 1_000)
      return () => ({ leads: performance.now() < until })
    },
  }
}

const renew = `if redis.call("get", KEYS[1]) == ARGV[1] then return redis.call("pexpire", KEYS[1], 3000) end return 0`

const inRedis = (isAtomic: boolean): ElectionSpec =>
  leaseOf((me) => {
    const redis = new Redis().on("error", () => {})
    return async () => {
      if (await redis.eval(renew, 1, "leader", me)) return true
      if (isAtomic) return redis.set("leader", me, "PX", 3_000, "NX")
      return (await redis.setnx("leader", me)) && redis.pexpire("leader", 3_000)
    }
  }, "redis")

it.each([1, 2, 3])("even a short search kills a node between SETNX and PEXPIRE (seed %i)", async (seed) => {
  await expect(assertElection(fc, inRedis(false), { seed, numRuns: 5 })).rejects.toThrow(/^recovery: .*never expires/s)
})

it("the printed step names the reply, fails again, and passes once the lock is taken in one request", async () => {
  const error: ChaosError<ElectionSchedule> = await assertElection(fc, inRedis(false), { seed: 1, numRuns: 5 }).then(
    () => expect.unreachable(),
    (thrown) => thrown,
  )
  const { schedule = expect.unreachable() } = error

  expect(schedule.steps).toMatchInlineSnapshot(`
    [
      {
        "at_ms": 0,
        "do": "crash",
        "for_ms": 3000,
        "host": "requester",
        "reply": "SETNX leader #:# -> :#",
      },
    ]
  `)
  await expect(assertElection(fc, inRedis(false), { schedule })).rejects.toThrow("never expires")
  expect((await assertElection(fc, inRedis(true), { schedule })).skipped).toBe(1)
})

it("the summary counts the extra runs apart, and there are none unless the faults allow a crash", async () => {
  const search = (more: Partial<ElectionSpec>) =>
    assertElection(fc, { ...inRedis(true), ...more }, { seed: 1, numRuns: 5 })

  expect((await search({})).summary).toMatch(
    / in 5 runs, .* It also passed \d+ runs with a crash at a reply of the store\.$/,
  )
  expect((await search({ faults: ["partition"] })).summary).not.toContain("also passed")
})

it("a node is also killed between two requests to a store of the user's own", async () => {
  function store(): void {
    let lock = { holder: "", until: 0 }
    const server = http.createServer(({ method, url = "" }, response) => {
      if (method === "POST" && performance.now() > lock.until) lock = { holder: url, until: Number.POSITIVE_INFINITY }
      if (method === "PUT" && url === lock.holder) lock.until = performance.now() + 3_000
      response.writeHead(url === lock.holder ? 200 : 409).end()
    })
    server.listen(8500)
  }
  const election = leaseOf((me) => {
    const ask = async (method: string) => (await fetch(`http://store:8500/${me}`, { method })).ok
    return async () => (await ask("PUT")) || ((await ask("POST")) && ask("PUT"))
  }, store)

  await expect(assertElection(fc, election, { seed: 1, numRuns: 5 })).rejects.toThrow(/the store answers n\d: .*POST/)
})
