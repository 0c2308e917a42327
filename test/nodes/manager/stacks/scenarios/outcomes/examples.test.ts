import { describe, expect, it, onTestFinished, vi } from "vitest"
import { Cluster } from "../../../../../../sim/index.ts"
import { endOf, ProjectCluster, startOf } from "../../../../../cli/stack/project.ts"
import { servicesOf, VersionedShop } from "./versions.ts"

async function opened(): Promise<VersionedShop> {
  const shop = new VersionedShop()
  await shop.push(1)
  return shop
}

/** Release 2 is in the middle of its migration. */
async function migrating(migration_s: number): Promise<VersionedShop> {
  const shop = await opened()
  await shop.push(2, { migration_s }, 0, "--detach")
  shop.cluster.run("10s")
  return shop
}

async function rollBack(shop: VersionedShop, exitCode = 0, ...flags: ReadonlyArray<string>): Promise<string> {
  const { code, text } = await shop.run("stack", "rollback", ...flags, "shop")
  expect(code, text).toBe(exitCode)
  return text
}

describe("a release's outcome", () => {
  it("shows a late failure, starts no rollback, and is passed over by the next", async () => {
    const shop = await opened()
    await shop.push(2, { kind: "late-crashing" })
    shop.cluster.run("2m")
    expect(await shop.states()).toEqual(["good", "failed later"])
    expect((await shop.run("why", "shop")).text).toContain("it has failed later: shop_web: it keeps failing")
    await shop.push(3, { kind: "crashing" }, 4)
    expect(shop.versions()).toEqual([1])
  })

  it.each(["2s", "1m"] as const)("is good although a node is down for %s during the rollout", async (span) => {
    const shop = new VersionedShop()
    const healthcheck = { test: "true", interval: "10s" }
    shop.save({ worker: { ...servicesOf(1).worker, healthcheck, scale: 2 } })
    await shop.deploys()
    shop.save({ worker: { ...servicesOf(2).worker, healthcheck, scale: 2 } })
    await shop.deploys(0, "--detach")
    shop.cluster.run("3s")
    shop.cluster.act({ do: "crash", host: "worker1" })
    shop.cluster.run(span)
    shop.cluster.act({ do: "start", host: "worker1" })
    shop.cluster.run("2m")
    expect([await shop.states(), shop.shell("worker", "echo $V")]).toEqual([["good", "good"], "2"])
  })

  it("is good although a service that it leaves out is stopped", async () => {
    const shop = await opened()
    await shop.run("compose", "stop", "web")
    await shop.push(2, {}, 0, "worker")
    expect((await shop.states()).at(-1)).toBe("good")
  })
})

describe("an automatic rollback", () => {
  it("keeps what was scaled or changed by hand during the rollout", async () => {
    const shop = await opened()
    await shop.push(2, { kind: "crashing", migration_s: 10 }, 0, "--detach")
    await shop.run("service", "scale", "--detach", "shop_web=3")
    await shop.run("service", "update", "--detach", "--env-add", "TUNED=yes", "shop_db")
    shop.cluster.run("2m")
    expect([shop.versions(), shop.running("web").length, shop.shell("db", "echo $TUNED")]).toEqual([[1], 3, "yes"])
  })

  it.each([
    ["change the volumes of shop_db", { db: { ...servicesOf(1).db, volumes: ["./db:/db", "./more:/more"] } }],
    ["change the secrets of shop_db", { db: { ...servicesOf(1).db, secrets: ["key"] } }],
  ])("does not go further back to %s", async (effect, change) => {
    const shop = await opened()
    const secrets = { key: { file: "key" } }
    shop.write("key", "new")
    shop.save({ ...servicesOf(2, { kind: "late-crashing" }), ...change }, { secrets })
    await shop.deploys()
    shop.cluster.run("2m")
    shop.save({ ...servicesOf(3, { kind: "crashing" }), ...change }, { secrets })
    expect(await shop.deploys(2)).toContain(`would also ${effect}. To return to it: drydock stack rollback --to 1 shop`)
  })

  it("lets the client read the log of a service that it removes", async () => {
    const shop = new VersionedShop()
    shop.save({ worker: servicesOf(1).worker })
    await shop.deploys()
    expect(await shop.push(2, { kind: "failing migration" }, 4)).toContain("| table is locked")
  })

  it("waits for a migration that it removes", async () => {
    const shop = new VersionedShop()
    const { db, worker } = servicesOf(1)
    shop.save({ db, worker })
    await shop.deploys()
    expect(await shop.push(2, { kind: "crashing", faulty: "worker", migration_s: 60 }, 4)).toContain("left to finish")
    expect(shop.migrations()).toBe("begin 2, end 2")
  })
})

describe("a running migration", () => {
  it("keeps its database until it has finished, and the next release says why it waits", async () => {
    const shop = await migrating(40)
    const next = servicesOf(3)
    shop.save({ ...next, db: { ...next.db, environment: { TUNED: "yes" } } })
    expect(await shop.deploys()).toContain("waiting for shop_migrate to finish its earlier run")
    expect(shop.migrations()).toBe("begin 1, end 1, begin 2, end 2, begin 3, end 3")
    expect(endOf(shop.started("db")[0]) - startOf(shop.started("migrate")[1])).toBeGreaterThan(40_000)
  })

  it("finishes before a deploy prunes it", async () => {
    const shop = await migrating(40)
    shop.save({ db: servicesOf(3).db })
    expect(await shop.deploys(1, "--prune", "--timeout", "5s")).toContain("shop_migrate has to finish")
    await shop.deploys(0, "--prune")
    expect(shop.migrations()).toContain("end 2")
  })

  it("is stopped by repeating a deploy with --stop-migrations", async () => {
    const shop = await migrating(9999)
    expect(await shop.push(3, {}, 5, "--timeout", "20s")).toContain("--stop-migrations")
    await shop.deploys(0, "--stop-migrations")
    expect([shop.migrations(), shop.versions()]).toEqual(["begin 1, end 1, begin 2, begin 3, end 3", [3]])
  })

  it("is stopped by repeating a rollback with --stop-migrations", async () => {
    const shop = await migrating(9999)
    await rollBack(shop, 5, "--timeout", "20s")
    await rollBack(shop, 0, "--stop-migrations")
    expect([shop.running("migrate"), shop.versions()]).toEqual([[], [1]])
  })
})

it("a rollback runs an old migration only with --rerun-jobs", async () => {
  const shop = await opened()
  await shop.push(2)
  expect(await rollBack(shop)).toContain("job shop_migrate does not run again")
  expect([shop.answer(), shop.started("migrate").length, shop.healthLine()]).toEqual([1, 2, "all tasks run"])
  expect((await shop.run("stack", "logs", "shop")).code).toBe(0)
  await rollBack(shop, 0, "--to", "2", "--rerun-jobs")
  expect(shop.started("migrate")).toHaveLength(3)
})

it("a rollback skips a global job on every node", async () => {
  const shop = new VersionedShop()
  for (const word of ["a", "b"])
    await shop.deploy(`services: { job: { image: alpine, command: echo ${word}, deploy: { mode: global-job } } }`)
  await rollBack(shop)
  shop.cluster.converge()
  expect(shop.started("job")).toHaveLength(4)
})

describe.each(["drydock", "swarm"] as const)("stack deploy to %s", (orchestrator) => {
  it("leaves each service a rollback that undoes only the last deploy that changed something", async () => {
    const shop = new ProjectCluster({ orchestrator })
    for (const [api, web] of ["55", "65", "67", "67"])
      await shop.deploy(`services: { api: { image: "nginx:1.2${api}" }, web: { image: "nginx:1.2${web}" } }`)
    for (const name of ["shop_api", "shop_web"]) await shop.run("service", "rollback", name)
    const images = (key: string) => shop.started(key).map(({ Request }) => Request.spec.ContainerSpec?.Image)
    expect([images("api"), images("web").at(-1)]).toEqual([["nginx:1.25", "nginx:1.26"], "nginx:1.25"])
  })

  it("runs an unchanged job again only with --rerun-jobs", async () => {
    const shop = new ProjectCluster({ orchestrator })
    const file = 'services: { job: { image: alpine, command: "true", deploy: { mode: replicated-job } } }'
    await shop.deploy(file)
    expect((await shop.deploy(file)).text).toContain("--rerun-jobs")
    expect((await shop.deploy(file, "--rerun-jobs")).code).toBe(0)
    expect(shop.started("job")).toHaveLength(2)
  })
})

describe("converge()", () => {
  it.each(["crashing", "failing migration"] as const)(
    "waits for a whole rollback, and reports it once: %s",
    async (kind) => {
      const shop = await opened()
      await shop.push(2, { kind }, 0, "--detach")
      expect(() => shop.cluster.converge({ within: "3m" })).toThrow("release 2 of shop failed and was rolled back")
      expect(shop.versions()).toEqual([1])
      shop.cluster.converge()
    },
  )

  it("leaves a release to which a rollback returns", () => {
    const cluster = new Cluster({ seed: 1, managers: 1, workers: 1 })
    for (const tag of ["1.26", "1.27"]) {
      cluster.deploy({ text: `services: { web: { image: "nginx:${tag}" } }` }, "shop")
      cluster.converge()
    }
    expect(cluster.request({ op: "stack.rollback", name: "shop" }).Restores).toBe(1)
  })
})

it("a deploy notices a dead link long before its timeout", async () => {
  const shop = new VersionedShop()
  vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout"] })
  onTestFinished(() => void vi.useRealTimers())
  let isDead = false
  shop.intercept = (request, send) => {
    isDead ||= shop.started("web").length > 0 && request.url.includes("/tasks")
    if (!isDead) return send()
    shop.cluster.run(20_000)
    setImmediate(() => vi.advanceTimersByTime(20_000))
    return new Promise(() => {})
  }
  const start = shop.cluster.now
  await shop.push(1, {}, 7)
  expect(shop.cluster.now - start).toBeLessThan(120_000)
})
