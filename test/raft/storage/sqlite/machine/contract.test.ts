import { describe, expect, it, onTestFinished } from "vitest"
import { type CreateWorld, realWorld, simulatedWorld, type TestClient, type World } from "./worlds.ts"

describe.each([
  ["simulated", simulatedWorld],
  ["on SQLite and WebSockets", realWorld],
])("a machine's group, %s", (_, createWorld) => {
  const create: CreateWorld = async (...options) => {
    const world = await createWorld(...options)
    onTestFinished(() => world.close())
    return world
  }

  async function untilLost(world: World, client: TestClient, losses: number): Promise<void> {
    while (client.losses >= losses) await world.wait(5)
  }

  it("returns results and errors through any member, and applies each of many concurrent commands once", async () => {
    const world = await create(3)
    for (const id of [1, 2, 3]) {
      const client = await world.connect(id)
      expect(await client.call(["count"])).toBe(id - 1)
      expect(await client.call(["add", 1])).toBe(id)
    }
    const client = await world.connect()
    expect(await client.call(["refuse"])).toBe("throws not today")
    expect(await client.call(["reset"])).toBeUndefined()
    const counts = await Promise.all(Array.from({ length: 100 }, () => client.call(["add", 1])))
    expect(new Set(counts)).toEqual(new Set(Array.from({ length: 100 }, (_, at) => at + 1)))
  })

  it("applies a retry once, also when all members restart from snapshots before it", async () => {
    const world = await create(3)
    const ann = await world.connect()
    const bob = await world.connect()
    ann.losses = 1_000
    const retried = ann.call(["add", 100])
    await untilLost(world, ann, 1_000)
    for (let round = 0; round < 6; round++) await bob.call(["add", 1])
    for (const id of [1, 2, 3]) await world.stop(id)
    for (const id of [1, 2, 3]) await world.start(id)
    ann.losses = 0
    expect(await retried).toBe(100)
    expect(await bob.call(["count"])).toBe(106)
  })

  it("brings a member up to date that missed more than the log keeps", async () => {
    const world = await create(3)
    const client = await world.connect()
    await world.stop(3)
    for (let round = 0; round < 10; round++) await client.call(["add", 1])
    await world.start(3)
    while ((world.status(3)?.commit ?? 0) < 12) await world.wait(10)
    expect(await (await world.connect(3)).call(["count"])).toBe(10)
  })

  it("reports an unknown outcome only for a command that a member may have applied", async () => {
    const world = await create(1)
    const client = await world.connect()
    await client.call(["add", 1])
    client.losses = 1_000
    expect(await client.call(["add", 1], 200)).toBe("unknown")
    expect(await client.call(["count"], 100)).toBe("not applied")
    client.losses = 0
    expect(await client.call(["count"])).toBe(2)
    await world.stop(1)
    expect(await (await world.connect()).call(["add", 1], 100)).toBe("not applied")
    await world.start(1)
    expect(await client.call(["add", 1])).toBe(3)
  })

  it("opens a new session for a client whose old one has expired", async () => {
    const world = await create(1, { idle_ms: 1_000 })
    const client = await world.connect()
    expect(await client.call(["add", 1])).toBe(1)
    await world.wait(1_050)
    expect(await client.call(["add", 1])).toBe(2)
  })

  it("does not apply a retry again after its session has expired, and reports the outcome as unknown", async () => {
    const world = await create(1, { count_max: 1 })
    const ann = await world.connect()
    const bob = await world.connect()
    ann.losses = 1_000
    const retried = ann.call(["add", 100])
    await untilLost(world, ann, 1_000)
    expect(await bob.call(["add", 1])).toBe(101)
    expect(await retried).toBe("unknown")
    expect(await bob.call(["count"])).toBe(101)
  })
})
