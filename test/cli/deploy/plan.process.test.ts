import { execFileSync } from "node:child_process"
import fc from "fast-check"
import { describe, expect, it } from "vitest"
import { describeChanges } from "../../../cli/stack/plan/changes.ts"
import type { ServiceSpec } from "../../../core/model/service.ts"
import { diffSpecs } from "../../../scheduler/spec-diff.ts"
import { Checkout, sleeper } from "../../client/deploy/project.ts"
import { endOf, startOf } from "../stack/project.ts"

const version = (V: number, more = {}) => ({ ...sleeper, environment: { V }, ...more })

describe("the plan", () => {
  it("names images, variables and secrets in both directions, and no value", async () => {
    const shop = new Checkout()
    let text = ""
    for (const minor of [26, 27]) {
      shop.write("key", `hunter${minor}`)
      const web = { image: `nginx:1.${minor}`, environment: { TOKEN: `hunter${minor}` }, secrets: ["key"] }
      shop.save({ web }, { secrets: { key: { file: "key" } } })
      text += await shop.deploys()
    }
    text += (await shop.run("stack", "rollback", "shop")).text

    expect(text).toMatch(/TOKEN changed\s+image nginx:1.26 -> nginx:1.27\s+secret shop_key gets another value/)
    expect(text).toMatch(/TOKEN changed\s+image nginx:1.27 -> nginx:1.26\s+secret shop_key returns to the value/)
    expect(text).not.toContain("hunter")
  })

  it("of an automatic rollback names the secret that it brings back", async () => {
    const shop = new Checkout()
    const secrets = { key: { file: "key" } }
    shop.write("key", "hunter1")
    shop.save({ app: version(1, { secrets: ["key"] }) }, { secrets })
    await shop.deploys()
    shop.write("key", "hunter2")
    shop.save({ app: version(2, { secrets: ["key"], command: "false" }), more: sleeper }, { secrets })

    const text = await shop.deploys(4)
    expect(text).toMatch(/back to release 1:\s+- more .*~ app .*secret shop_key returns to the value/s)
    expect(text).not.toContain("hunter")
  })

  it("names a key without effect only when it is new", async () => {
    const shop = new Checkout()
    shop.save({ app: sleeper })
    await shop.deploys()
    shop.save({ app: { ...sleeper, platform: "linux/amd64" } })

    expect(await shop.deploys()).toMatch(/Drydock's own labels changed\s+ignored +platform of app: no effect/)
    expect(await shop.deploys()).not.toContain("no effect")
    expect(await shop.deploys(0, "--dry-run")).toContain("no effect")
    expect(shop.started("app")).toHaveLength(1)
  })

  it("does not repeat what it has said about a path that a script names each time", async () => {
    const shop = new Checkout()
    shop.write("site/index.html", "Hello")
    shop.save({ app: { ...sleeper, volumes: ["./site:/site:ro"] } })
    expect(await shop.deploys(0, "--path", "./site=ship")).toContain("./site")
    expect(await shop.deploys(0, "--path", "./site=ship")).not.toContain("./site")
  })

  it("mentions every changed text of a spec, and never quotes it", () => {
    const text = fc.constantFrom("hunter1", "hunter2")
    const list = text.map((value) => [`A=${value}`])
    const labels = fc.record({ token: text })
    const mounts = labels.map((Options) => [
      { Source: "v", Target: "/v", VolumeOptions: { DriverConfig: { Options } } },
    ])
    const container = fc.record(
      {
        Image: fc.constant("a"),
        Env: list,
        Args: list,
        Labels: labels,
        Mounts: mounts,
        Healthcheck: fc.record({ Test: list }),
      },
      { requiredKeys: ["Image"] },
    )
    const spec = container.map((ContainerSpec): ServiceSpec => ({ Name: "a", TaskTemplate: { ContainerSpec } }))
    fc.assert(
      fc.property(spec, spec, (before, after) => {
        const Changes = diffSpecs(before, after, String)
        const phrases = describeChanges({ Action: "update", Kind: "service", Name: "a", Changes }, false)
        expect(phrases).toHaveLength(Changes.length)
        expect(phrases.join()).not.toContain("hunter")
      }),
    )
  })

  it("keeps a scale that the file does not name, and marks the manual changes that it overwrites", async () => {
    const shop = new Checkout()
    shop.save({ app: version(1), other: version(1) })
    await shop.deploys()
    await shop.run("service", "update", "--replicas", "4", "--env-add", "DEBUG=1", "shop_app")
    shop.save({ app: version(2), other: version(2) })
    await shop.deploys(0, "other")

    const text = await shop.deploys()
    expect(text).toMatch(/variable DEBUG removed \(overwrites a manual change\)\s+variable V changed\n/)
    expect(text).toContain("app stays at 4")
    expect(shop.cluster.running("shop_app")).toHaveLength(4)

    await shop.run("service", "scale", "shop_app=3")
    shop.save({ app: version(2, { deploy: { replicas: 1 } }) })
    expect(await shop.deploys()).toContain("replicas 3 -> 1 (overwrites a manual change)")
  })

  it("of a project with a build is also that of stack diff, and lists have the commit and, in a terminal, short names", async () => {
    const shop = new Checkout()
    shop.parts = { env: { DOCKER_CONFIG: shop.folder, PATH: shop.folder, USER: "ada" } }
    shop.write("app/Dockerfile", "FROM nginx\n")
    shop.save({ app: { build: "app" } })
    shop.track(".")
    const git = (...args: Array<string>) => execFileSync("git", args, { cwd: shop.folder, encoding: "utf8" })
    git("-c", "user.name=a", "-c", "user.email=a@example.com", "commit", "-qm", "First")
    const diff = () => shop.run("stack", "diff", "-c", "compose.yaml", "shop")

    expect(await diff()).toEqual({ code: 1, text: expect.stringContaining("+ app") })
    expect(await shop.deploys()).not.toContain("FROM nginx")
    expect(await diff()).toEqual({ code: 0, text: "stack shop: no changes\n" })
    shop.write("app/Dockerfile", "FROM nginx\nENV A=1\n")
    expect((await diff()).text).toMatch(/image shop\/app@\w{12} -> shop\/app@\w{12}\n/)
    await shop.deploys()

    const commit = git("rev-parse", "HEAD").slice(0, 7)
    expect((await shop.run("stack", "history", "shop")).text).toMatch(
      new RegExp(`${commit} +ada .*\n.*${commit}-dirty +ada `),
    )
    for (const command of [
      "stack history shop",
      "service ls",
      "stack ps shop",
      "compose ps",
      "history",
      "why shop_app",
    ]) {
      shop.parts = { isTerminal: false }
      expect((await shop.run(...command.split(" "))).text, command).not.toMatch(/shop\/app@/)
      shop.parts = { isTerminal: true }
      expect((await shop.run(...command.split(" "))).text, command).not.toContain("drydock.invalid")
    }
    for (const command of ["stack history --json shop", "service ls --format {{.Image}}", "stack ps --no-trunc shop"])
      expect((await shop.run(...command.split(" "))).text, command).toContain("drydock.invalid")
  })
})

it("says that a task was unhealthy, although it exited with 0", async () => {
  const shop = new Checkout()
  shop.save({ web: { image: "nginx" } })
  await shop.deploys()
  shop.save({ web: { image: "nginx", healthcheck: { test: "false", interval: "1s" } } })
  expect(await shop.deploys(4)).toContain("stopped because it was unhealthy")
})

describe("a different volume", () => {
  const volumes = { pg15: {}, pg17: {} }
  it.each([
    ["a new one", ["pg15:/data"], ["pg17:/data"], "shop_pg15"],
    ["a new one beside the old", ["pg15:/data"], ["pg17:/data", "pg15:/old"], "shop_pg15"],
    ["another folder of the node", ["/srv/a:/data"], ["/srv/b:/data"], "/srv/a"],
  ])("needs confirmation in a deploy and in its rollback: %s", async (_, before, after, name) => {
    const shop = new Checkout({ workers: 0 })
    shop.save({ db: { ...sleeper, volumes: before } }, { volumes })
    await shop.deploys()
    shop.shell("db", "echo old > /data/row")
    shop.save({ db: { ...sleeper, volumes: after } }, { volumes })
    expect(await shop.deploys(1)).toContain(`${name}=detach`)
    expect(await shop.deploys(0, "--path", `${name}=detach`)).toContain(`volume at /data: ${name} -> `)
    shop.shell("db", "echo new > /data/row")

    expect(await shop.run("stack", "rollback", "shop")).toEqual({
      code: 1,
      text: expect.stringContaining("--change-volumes"),
    })
    expect(shop.shell("db", "cat /data/row")).toBe("new")
    expect((await shop.run("stack", "rollback", "--change-volumes", "shop")).code).toBe(0)
    expect(shop.shell("db", "cat /data/row")).toBe("old")
  })
})

describe("a service that fits on a node only once", () => {
  async function crowded(workers: number, deploy = {}) {
    const shop = new Checkout({ workers })
    const total = Number(
      (await shop.run("node", "inspect", "-f", "{{.Description.Resources.MemoryBytes}}", "self")).text,
    )
    const save = (V: number, share = 0.6, more = {}): void => {
      const resources = { reservations: { memory: String(Math.round(total * share)) } }
      shop.save({
        app: version(V, { healthcheck: { test: "true", interval: "1s" }, deploy: { resources, ...deploy }, ...more }),
      })
    }
    save(1)
    await shop.deploys()
    return { shop, save }
  }

  it.each([{ replicas: 2 }, { mode: "global" }])("stops first in a deploy and in a rollback: %j", async (deploy) => {
    const { shop, save } = await crowded(1, deploy)
    save(2)
    expect(await shop.deploys()).toContain("app (no capacity for both)")
    expect(await shop.deploys()).toContain("no changes")
    expect((await shop.run("stack", "rollback", "shop")).code).toBe(0)
    save(3, 0.6, { command: "false" })
    await shop.deploys(4)
    expect(shop.shell("app", "echo $V")).toBe("1")
  })

  it("starts first while one node is free", async () => {
    const { shop, save } = await crowded(2, { replicas: 2 })
    save(2)
    expect(await shop.deploys()).not.toContain("no capacity")
    for (const slot of [1, 2]) {
      const [old, next] = shop.started(`app.${slot}`)
      expect(startOf(next)).toBeLessThan(endOf(old))
    }
  })

  it.each([
    ["fits nowhere", 2, {}],
    ["has no image", 0.6, { image: "busybox" }],
  ])("keeps running if its replacement %s", async (_, share, more) => {
    const { shop, save } = await crowded(0)
    shop.cluster.act({ do: "registry", host: "manager1", reachable: false })
    save(2, share, more)
    await shop.deploys(4, "--timeout", "1m")
    expect(shop.started("app").map(({ State }) => State.Status)).toEqual(["running"])
  })
})
