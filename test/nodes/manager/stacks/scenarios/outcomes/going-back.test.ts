import { describe, expect, it } from "vitest"
import { Checkout, sleeper } from "../../../../../client/deploy/project.ts"

const version = (V: number, more = {}) => ({ ...sleeper, environment: { V }, ...more })
const migration = (duration_s: number) => ({ ...sleeper, command: `sleep ${duration_s}` })
const migrated = { depends_on: { migrate: { condition: "service_completed_successfully" } } }
const crashing = { command: "false" }
const crashingLate = { command: "sh -c 'sleep 20; exit 1'" }

async function deployed(...releases: ReadonlyArray<object>): Promise<Checkout> {
  const shop = new Checkout()
  for (const services of releases) {
    shop.save(services)
    await shop.deploys()
  }
  return shop
}

describe("a release that returns to an earlier spec", () => {
  it("does not fail while it waits for a long migration", async () => {
    const shop = await deployed({ app: version(1) }, { app: version(2) })
    shop.save({ migrate: migration(60), app: version(1, migrated), added: version(1, migrated) })
    await shop.deploys(5, "--timeout", "20s")
    shop.cluster.run("2m")
    expect([shop.shell("app", "echo $V"), shop.shell("added", "echo $V")]).toEqual(["1", "1"])
  })

  it("does not fail because its rollout is slow", async () => {
    const slow = { deploy: { replicas: 2, update_config: { delay: "40s" } } }
    const shop = await deployed({ app: version(1, slow) }, { app: version(2, slow) })
    shop.save({ app: version(1, slow) })
    await shop.deploys(5, "--timeout", "20s")
    shop.cluster.run("2m")
    expect(shop.shell("app", "echo $V")).toBe("1")
  })

  it("can stop the migration that it waits for, also after its timeout", async () => {
    const shop = await deployed({ migrate: migration(0), app: version(1, migrated), worker: version(1) })
    shop.save({ migrate: migration(9999), app: version(2, migrated), worker: version(2) })
    await shop.deploys(5, "--timeout", "10s")

    expect((await shop.run("stack", "rollback", "--timeout", "10s", "shop")).code).toBe(5)
    expect((await shop.run("stack", "rollback", "--stop-migrations", "shop")).code).toBe(0)
    expect(shop.shell("worker", "echo $V")).toBe("1")
  })
})

describe("an automatic rollback", () => {
  it("is not undone by a script's service rollback", async () => {
    const shop = await deployed({ app: version(1), worker: version(1) })
    shop.save({ app: version(2, crashing), worker: version(2) })
    await shop.deploys(4)
    await shop.run("service", "rollback", "shop_worker")
    expect([shop.shell("worker", "echo $V"), shop.started("worker").length]).toEqual(["1", 3])
  })

  it("leaves nothing to do for a script's stack rollback, however often that runs", async () => {
    const shop = await deployed({ app: version(0) }, { app: version(1) })
    shop.save({ app: version(2, crashing) })
    await shop.deploys(4)
    await shop.run("service", "scale", "shop_app=2")
    const before = shop.objects()
    for (const flags of [["--dry-run"], [], []])
      expect(await shop.run("stack", "rollback", ...flags, "shop")).toEqual({
        code: 0,
        text: expect.stringContaining("have already rolled shop back to release 2"),
      })
    expect(shop.objects()).toEqual(before)
  })

  it.each([1, 2])("may be committed just before request %i of a script's stack rollback", async (overtaken) => {
    const shop = await deployed({ app: version(1) })
    shop.save({ app: version(2, crashing) })
    await shop.deploys(0, "--detach")
    let requests = 0
    shop.intercept = (request, send) => {
      if (request.url.includes("/rollback") && ++requests === overtaken) shop.cluster.run("1m")
      return send()
    }
    const { code, text } = await shop.run("stack", "rollback", "shop")
    expect(code, text).toBe(0)
    expect([shop.shell("app", "echo $V"), shop.objects().releases]).toEqual(["1", 3])
  })

  it("does not go further back to another subpath of a volume", async () => {
    const shop = new Checkout({ workers: 0 })
    function save(app: object, volume: object): void {
      const db = { ...sleeper, volumes: [{ type: "volume", source: "data", target: "/data", volume }] }
      shop.save({ app, db }, { volumes: { data: {} } })
    }
    save(version(1), {})
    await shop.deploys()
    shop.shell("db", "mkdir /data/new")
    save(version(2, crashingLate), { subpath: "new" })
    await shop.deploys(0, "--path", "shop_data=detach")
    shop.cluster.run("1m")

    save(version(3, crashing), { subpath: "new" })
    expect(await shop.deploys(2)).toContain("would also change the volumes of shop_db")
  })
})

it("a plan sees no manual change in what a stack's rollback has confirmed", async () => {
  const shop = await deployed({ app: version(1), worker: version(1) }, { app: version(2), worker: version(2) })
  await shop.run("service", "rollback", "shop_app")
  await shop.run("stack", "rollback", "shop")
  expect(await shop.deploys()).not.toContain("manual change")
})
