import { describe, expect, it } from "vitest"
import { seconds } from "../../../core/instant.ts"
import { envOf } from "../../../sim/docker/engine/containers/container.ts"
import { endOf, ProjectCluster, startOf } from "./project.ts"

const sleeps = "image: busybox, command: sleep 1d, init: true"
const slowCheck = "healthcheck: { test: [CMD, 'true'], interval: 20s }"

const shop = ({ release = 1, exit = 0, database = 1 } = {}): string => `
services:
  db: { ${sleeps}, ${slowCheck}, environment: { DATABASE: ${database} } }
  migrate:
    image: busybox
    command: sh -c 'sleep 5; echo table users is locked; exit ${exit}'
    depends_on: { db: { condition: service_healthy } }
  app:
    image: busybox
    command: sleep 1d
    init: true
    environment: { RELEASE: ${release} }
    depends_on:
      db: { condition: service_healthy, restart: true }
      migrate: { condition: service_completed_successfully }
`

const releasesOf = (world: ProjectCluster): ReadonlyArray<string | undefined> =>
  world.started("app").map((container) => envOf(container).get("RELEASE"))

describe("depends_on with --compat spec", () => {
  it("starts each service after its condition, without the client, and says meanwhile who waits for whom", async () => {
    const world = new ProjectCluster()
    const plan = await world.deploy(shop(), "--dry-run")
    expect(plan.text).toContain("service shop_migrate: would be waiting for shop_db to be healthy\n")
    expect(plan.text).toMatch(/start +shop_db.1 .*\n.*start +shop_migrate.0 .*\n.*start +shop_app.1 /)
    await world.deploy(shop(), "--detach")
    const waiting = "waiting for shop_db to be healthy and for shop_migrate to complete"
    expect((await world.run("service", "ps", "--no-trunc", "shop_app")).text).toContain(`"${waiting}"`)
    expect((await world.run("why", "shop_app")).text).toContain(`shop_app is ${waiting}`)
    world.cluster.converge()
    const [db, migrate, app] = ["db", "migrate", "app"].map((name) => world.started(name)[0])
    expect(startOf(migrate) - startOf(db)).toBeGreaterThanOrEqual(seconds(20))
    expect(startOf(app)).toBeGreaterThan(endOf(migrate))
    expect(world.cluster.service("shop_app").UpdateStatus).toBeUndefined()
  })

  it("runs a migration once for each release, not for a repeated deploy or a changed label", async () => {
    const world = new ProjectCluster()
    expect(await world.deploy(shop())).toMatchObject({ code: 0 })
    expect(await world.deploy(shop())).toMatchObject({ code: 0 })
    await world.run("service", "update", "--detach", "--label-add", "owner=me", "shop_migrate")
    world.cluster.converge()
    expect(world.started("migrate")).toHaveLength(1)
    expect(await world.deploy(shop({ release: 2 }))).toMatchObject({ code: 0 })
    expect(world.started("migrate")).toHaveLength(2)
    expect(startOf(world.started("app")[1])).toBeGreaterThan(endOf(world.started("migrate")[1]))
  })

  it("keeps the old release serving when the migration fails, also through failures and scaling", async () => {
    const world = new ProjectCluster()
    const { cluster } = world
    await world.deploy(shop())
    const failed = await world.deploy(shop({ release: 2, exit: 7 }))
    expect(failed.code).toBe(2)
    expect(failed.text).toMatch(/shop_migrate.*exit code 7.*\n.*shop_app is waiting.*\n {2}\| table users is locked\n/)
    expect(failed.text).toContain("shop_app: paused: waiting for shop_migrate to complete, but it failed\n")
    expect((await world.run("stack", "ps", "shop")).text).toContain("shop_app is waiting for shop_migrate")
    cluster.act({
      do: "exit",
      container: cluster.running("shop_app")[0]?.Status.ContainerStatus?.ContainerID ?? "none",
    })
    cluster.act({ do: "scale", service: "shop_app", replicas: 2 })
    cluster.run(seconds(20))
    expect(cluster.running("shop_app")).toHaveLength(2)
    expect(releasesOf(world)).toEqual(["1", "1", "1"])
    // The same deploy tries the migration again, and a fixed one goes through.
    expect(await world.deploy(shop({ release: 2, exit: 7 }))).toMatchObject({ code: 2 })
    expect(world.started("migrate")).toHaveLength(3)
    expect(await world.deploy(shop({ release: 2 }))).toMatchObject({ code: 0 })
    expect(releasesOf(world).at(-1)).toBe("2")
  })

  it("ends the wait with a rollback, and holds the rollback of that", async () => {
    const world = new ProjectCluster()
    await world.deploy(shop())
    await world.deploy(shop({ release: 2, exit: 1 }))
    const rollBack = async () => {
      await world.run("service", "rollback", "--detach", "shop_app")
      world.cluster.run(seconds(20))
      return world.cluster.service("shop_app").UpdateStatus?.State
    }
    expect([await rollBack(), await rollBack()]).toEqual(["rollback_completed", "paused"])
    expect(releasesOf(world)).toEqual(["1"])
  })

  it("restarts a dependant once, after its dependency's update, whichever client asks for that", async () => {
    const world = new ProjectCluster()
    await world.deploy(shop())
    expect(await world.deploy(shop({ database: 2, release: 2 }))).toMatchObject({ code: 0 })
    await world.run("service", "update", "--detach", "--force", "shop_db")
    world.cluster.converge()
    expect(releasesOf(world)).toEqual(["1", "2", "2"])
    expect(startOf(world.started("app")[2]) - startOf(world.started("db")[2])).toBeGreaterThanOrEqual(seconds(20))
  })

  it("holds a release whose dependency's update is rolled back, but not the next one", async () => {
    const file = (command: string, release: number) => `
services:
  db: { image: busybox, command: "${command}", init: true, deploy: { update_config: { failure_action: rollback } } }
  app: { ${sleeps}, environment: { RELEASE: ${release} }, depends_on: [db] }`
    const world = new ProjectCluster()
    await world.deploy(file("sleep 1d", 1))
    expect((await world.deploy(file("false", 2))).text).toContain("to start, but its update was rolled back")
    await world.run("service", "update", "--env-add", "RELEASE=3", "shop_app")
    expect(releasesOf(world)).toEqual(["1", "3"])
  })

  it("does not wait for the health check with service_started, nor for an optional service that fails", async () => {
    const world = new ProjectCluster()
    const { code } = await world.deploy(`
services:
  db: { ${sleeps}, ${slowCheck} }
  seed: { image: busybox, command: "false" }
  debug: { ${sleeps}, profiles: [debug] }
  app:
    image: busybox
    command: sleep 1d
    depends_on:
      db: { condition: service_started }
      seed: { condition: service_completed_successfully, required: false }
      debug: { condition: service_healthy, required: false }`)
    expect(code).toBe(0)
    const delay = startOf(world.started("app")[0]) - startOf(world.started("db")[0])
    expect(delay).toBeGreaterThan(0)
    expect(delay).toBeLessThan(seconds(20))
  })

  it("waits for a migration on an unreachable node instead of starting another", async () => {
    const world = new ProjectCluster()
    const { cluster } = world
    cluster.act({ do: "pause", host: "manager1" })
    await world.deploy(shop(), "--detach")
    cluster.runUntil(() => world.started("migrate").length > 0)
    cluster.act({ do: "activate", host: "manager1" })
    cluster.act({ do: "isolate", host: "worker1" })
    cluster.run(seconds(90))
    expect(cluster.tasks("shop_migrate")).toHaveLength(1)
    expect(world.started("app")).toEqual([])
    cluster.act({ do: "heal" })
    cluster.converge()
    expect(world.started("migrate")).toHaveLength(1)
  })

  it("turns a service that an earlier deploy has created into a job", async () => {
    const world = new ProjectCluster()
    await world.deploy(`services: { migrate: { ${sleeps} } }`)
    const { code, text } = await world.deploy(shop())
    expect(text).toContain("Removing service shop_migrate, whose mode changes")
    expect(code).toBe(0)
  })

  it("says that it has no effect on Docker's swarm, where labels written by hand do nothing either", async () => {
    const world = new ProjectCluster({ orchestrator: "swarm" })
    const { text } = await world.deploy(`${shop()}    shm_size: 1g\n`, "--detach")
    expect(text).toContain("Ignoring depends_on of migrate, app: it has no effect on Docker's swarm")
    expect(text).toContain("Ignoring shm_size of app: it has no effect on Docker's swarm")
    expect(world.cluster.service("shop_migrate").Spec.Mode).toHaveProperty("Replicated")
    const Labels = { "drydock.container": '{"Privileged":true,"ShmSize":1048576}', "drydock.hooks": "nonsense" }
    world.cluster.createService({
      Name: "shop_own",
      Labels: { "drydock.depends-on": '[{"Service":"none","Condition":"service_started"}]' },
      TaskTemplate: { ContainerSpec: { Image: "busybox", Args: ["sleep", "1d"], Labels } },
    })
    world.cluster.runUntil(() => world.cluster.running("shop_own").length > 0)
    expect(world.shell("own", "grep /dev/shm /proc/mounts")).toContain("size=65536k")
  })
})
