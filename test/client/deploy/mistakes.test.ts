import { describe, expect, it } from "vitest"
import { nameHint } from "../../../client/name-hint.ts"
import { Checkout, sleeper } from "./project.ts"

async function timedDeploy(shop: Checkout, service: object, exitCode: number) {
  shop.save({ web: service })
  const start = shop.cluster.now
  const text = await shop.deploys(exitCode)
  return { text, seconds: (shop.cluster.now - start) / 1000 }
}

describe("a first deploy of an image that cannot be pulled", () => {
  it("fails within a minute on six nodes if nobody can push that name, with advice for this command", async () => {
    const { text, seconds } = await timedDeploy(new Checkout({ workers: 5 }), { image: "ngnix" }, 2)
    expect(seconds).toBeLessThan(60)
    expect(text).toContain("pull access denied for ngnix")
    expect(text).toContain("log in and run 'drydock deploy' again")
  })

  it("succeeds if one of six nodes has an image of that name", async () => {
    const shop = new Checkout({ workers: 5 })
    shop.write("Dockerfile", "FROM nginx:1.27\n")
    expect(await shop.run("build", "-t", "ngnix", shop.folder)).toMatchObject({ code: 0 })
    // The command would ship an image that it finds on the manager.
    shop.intercept = async (request, send) =>
      request.url.includes("/images/ngnix") ? Response.json({ message: "No such image" }, { status: 404 }) : send()
    // A busy node is tried last.
    await shop.run("service", "create", "-d", "--constraint", "node.role==manager", "nginx:1.27")
    const { text } = await timedDeploy(shop, { image: "ngnix" }, 0)
    expect(text).toContain("pull access denied for ngnix")
  })

  it("says that it keeps trying, and does, if the image may yet be pushed", async () => {
    const { text, seconds } = await timedDeploy(new Checkout(), { image: "nosuch/image" }, 2)
    expect(seconds).toBeGreaterThanOrEqual(120)
    expect(text).toMatch(
      /pull access denied for nosuch\/image.*\nThe cluster keeps trying to pull the image of shop_web/,
    )
  })
})

it("prints no address for a port that the simulation could not open, and says so in every view", async () => {
  const shop = new Checkout()
  shop.cluster.world.closedPorts.set(8080, "listen EADDRINUSE: address already in use 127.0.0.1:8080")
  const { text } = await timedDeploy(shop, { image: "nginx:1.27", ports: ["8080:80", "8081:80"] }, 0)
  expect(text.match(/(?<=http:\S+:)\d+/g)).toEqual(["8081"])

  const cause = "port 8080 of shop_web is in use by another program"
  expect(text).toContain(cause)
  expect((await shop.run("why", "shop_web")).text).toContain(cause)
  expect(shop.status().problems?.[0]?.Cause).toContain(cause)
})

it.each([
  ["services:\n  web:\n    image: nginx\n    replicas: 2\n", "replicas belongs under deploy:"],
  ["services:\n  web:\n    image: nginx\n    umask: 0o77\n", "does not support umask of Compose 5.7"],
  [
    "services:\n  web:\n    image: nginx\n    networks: { default: { use_service_name_alias: false } }\n",
    "does not support use_service_name_alias of Compose 5.7",
  ],
  ["services:\n  web:\n    image:\u00a0nginx\n", "no-break space"],
  ["services:\n  web:\n    image\u00a0: nginx\n", "no-break space"],
  ["services:\n  web:\n    image:\u00a0nginx\n    init: true\n", "no-break space"],
  ["services:\n  web:\n    init: true\n    image:\u00a0nginx\n    tty: true\n", "no-break space"],
  ["services:\n  web:\u00a0\n    image: nginx\n", "no-break space"],
])("names the mistake in %j", async (file, hint) => {
  const shop = new Checkout()
  shop.write("compose.yaml", file)
  expect(await shop.deploys(1)).toContain(hint)
})

it("says that a .env with CR line ends is read as one line", async () => {
  const shop = new Checkout()
  shop.write(".env", "A=1\rIMAGE=nginx\r")
  expect((await timedDeploy(shop, { image: "$IMAGE" }, 1)).text).toContain(".env has CR line ends")
})

describe("an unknown name", () => {
  it.each([
    ["web", "blog_web or site_web"],
    ["site_wbe", "site_web"],
    ["cahce", "site_cache"],
    ["cache.2", "site_cache"],
    ["wroker1", "worker1"],
    ["worker3", "worker1 or worker2"],
    ["wbe", "blog_web or site_web"],
    ["postgres", ""],
  ])("%s gets the suggestion %j", (name, meant) => {
    expect(nameHint(name, ["site_web", "blog_web", "site_cache", "worker1", "worker2"])).toBe(
      meant && `\nDid you mean ${meant}?`,
    )
  })

  it("may be that of a service in another profile", async () => {
    const shop = new Checkout()
    shop.save({ web: { image: "nginx" }, debug: { image: "nginx", profiles: ["tools"] } })
    expect(await shop.deploys(1, "debgu")).toContain("Did you mean debug?")
  })

  it("gets it from why, logs, exec, explain and history", async () => {
    const shop = new Checkout()
    await timedDeploy(shop, sleeper, 0)
    for (const command of ["why web", "logs shop_wbe", "exec web true", "explain web", "history web"])
      expect(await shop.run(...command.split(" "))).toEqual({
        code: 1,
        text: expect.stringContaining("Did you mean shop_web?"),
      })
  })

  it.each([
    ["service logs web", "shop_web"],
    ["service ps web", "shop_web"],
    ["stack logs shpo", "shop"],
    ["stack history shpo", "shop"],
    ["stack rollback shpo", "shop"],
    ["node drain manger1", "manager1"],
    ["node activate manger1", "manager1"],
    ["node update --availability paused manager1", "pause"],
    ["node update --availability Draining manager1", "drain"],
    ["node update --availability actve manager1", "active"],
    ["service scale web=4", "shop_web"],
    ["service update --force web", "shop_web"],
    ["service rollback web", "shop_web"],
    ["deploy wbe", "web"],
  ])("gets a name that the command takes: %s", async (command, meant) => {
    const shop = new Checkout()
    await timedDeploy(shop, sleeper, 0)
    expect(await shop.run(...command.split(" "))).toEqual({
      code: 1,
      text: expect.stringContaining(`\nDid you mean ${meant}?`),
    })
  })
})

it("says how to deploy a project in another folder, and that works", async () => {
  const shop = new Checkout()
  shop.write("site/compose.yaml", "services: { web: { image: nginx } }")
  expect(await shop.deploys(1)).toContain("Run this in your project's folder")
  expect((await shop.run("rehearse", "--real")).text).toContain("Run this in your project's folder")
  expect(await shop.deploys(1, "site/compose.yaml")).toContain("drydock deploy -f site/compose.yaml")
  expect(await shop.deploys(1, "site")).toContain("drydock deploy --project-directory site")
  await shop.deploys(0, "--project-directory", "site")
})
