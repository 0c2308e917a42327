import { describe, expect, it } from "vitest"
import { seconds } from "../../../core/instant.ts"
import { endOf, ProjectCluster, startOf } from "./project.ts"

const app = (keys: string): string => `
services:
  app:
    image: busybox
    command: sh -c 'echo main >> /log/events; exec sleep 1d'
    init: true
    environment: { WHO: service, DB_PASSWORD: hunter2hunter2 }
    volumes: ["log:/log", "/scratch"]
    ${keys.trim().replaceAll("\n", "\n    ")}
volumes: { log: }
`
const logs = (text: string): string => `command: sh -c 'echo ${text} >> /log/events'`
const single = () => new ProjectCluster({ workers: 0 })
const eventsOf = (world: ProjectCluster) => world.shell("app", "cat /log/events").split("\n")

describe("hooks with --compat spec", () => {
  it("run around each task's container, and pre_start without per_replica once for a release", async () => {
    const world = single()
    const file = app(`
pre_start:
  - { ${logs("once for the $$WHO")} }
  - { ${logs("$$WHO")}, per_replica: true, image: alpine, environment: { WHO: replica } }
  - { command: touch /scratch/prepared, per_replica: true }
post_start: [{ command: sh -c 'sleep 1; echo started in $$PWD >> /log/events', working_dir: /tmp }]
pre_stop: [{ ${logs("stopping")} }]`)
    expect(await world.deploy(file)).toMatchObject({ code: 0 })
    expect(world.shell("app", "ls /scratch")).toBe("prepared")
    await world.deploy(file)
    await world.run("service", "update", "--force", "shop_app")
    const task = ["replica", "main", "started in /tmp"]
    expect(eventsOf(world)).toEqual(["once for the service", ...task, "stopping", ...task])
    expect(world.started("app").filter(({ Name }) => Name.includes("pre_start"))).toEqual([])
  })

  it.each([
    ["pre_start", "", /shop_app-pre-start-1.*exit code 4.*\n {2}\| no luck/],
    ["pre_start", ", per_replica: true", /pre_start step 1 exited with code 4\n.*has changed.*\n {2}\| no luck/],
    ["post_start", "", /post_start hook exited with code 4: no luck \*\*\*/],
  ])("fail the release when %s%s fails, and show its output", async (key, more, shown) => {
    const world = single()
    await world.deploy(app(""))
    const hook = `${key}: [{ command: sh -c 'echo no luck $$DB_PASSWORD; exit 4'${more} }]`
    const { code, text } = await world.deploy(app(hook))
    expect(code).not.toBe(0)
    expect(text).toMatch(shown)
    if (key === "pre_start")
      expect(world.started("app").filter(({ Name }) => !Name.includes("pre_start"))).toHaveLength(1)
  })

  it("show no part of a password that stands where their output is cut", async () => {
    const hook = `post_start: [{ command: sh -c 'echo $$DB_PASSWORD ${"x".repeat(240)}; exit 4' }]`
    const { text } = await single().deploy(app(hook))
    expect(text).toContain("exited with code 4: *** xxx")
    expect(text).not.toContain("hunter2")
  })

  it("cannot keep a task from being stopped", async () => {
    const world = single()
    const { cluster } = world
    await world.deploy(app("stop_grace_period: 4s\npre_stop: [{ command: sleep 1d }]"))
    const [first] = cluster.running("shop_app")
    const asked = cluster.now
    await world.deploy(app("post_start: [{ command: sleep 1d }]"), "--timeout", "30s")
    expect(endOf(world.started("app")[0]) - asked).toBeGreaterThanOrEqual(seconds(4))
    expect(cluster.tasks("shop_app").find(({ ID }) => ID === first?.ID)?.Status).toMatchObject({
      State: "shutdown",
      Err: "pre_stop hook did not end within the stop grace period",
    })
    await world.deploy(app("pre_start: [{ command: sleep 1d, per_replica: true }]"), "--timeout", "30s")
    expect(startOf(world.started("app")[2])).toBeGreaterThan(endOf(world.started("app")[1]))
    cluster.act({ do: "remove-service", service: "shop_app" })
    cluster.runUntil(() => cluster.world.hosts.every(({ engine }) => engine.containers().length === 0))
  })

  it("start again from the first step after a crash of the host, and leave no container behind", async () => {
    const world = new ProjectCluster()
    const { cluster } = world
    cluster.act({ do: "pause", host: "manager1" })
    await world.deploy(app("pre_start: [{ command: sleep 9, per_replica: true }]"), "--detach")
    cluster.runUntil(() => world.started("app").length > 0)
    cluster.run(seconds(1))
    cluster.act({ do: "crash", host: "worker1" })
    cluster.act({ do: "start", host: "worker1" })
    cluster.converge()
    expect(world.started("app").map(({ State }) => State.Status)).toEqual(["running"])
  })
})
