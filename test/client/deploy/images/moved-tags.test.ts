import { describe, expect, it } from "vitest"
import { Checkout, sleeper } from "../project.ts"
import { app, onWorker, Pushed, tag } from "../pushed.ts"

/** Deploys version 1, and pushes version 2. */
async function withMovedTag(access: "public" | "private", instruction = ""): Promise<Pushed> {
  const shop = new Pushed()
  await shop.startRegistry(access)
  await shop.push("1", instruction)
  const web = { ...app, volumes: ["data:/data"], deploy: onWorker }
  shop.save({ web, worker: { ...app, deploy: onWorker } }, { volumes: { data: {} } })
  await shop.deploys()
  expect(await shop.deploys()).not.toContain("--pull")
  await shop.push("2", instruction)
  return shop
}

const diff = (shop: Pushed) => shop.run("stack", "diff", "-c", "compose.yaml", "shop")

describe("a moved tag of a service with data", () => {
  it("is deployed if it needs a login and declares no volume", async () => {
    const shop = await withMovedTag("private")
    shop.shell("web", "echo row >/data/rows")
    expect(await diff(shop)).toMatchObject({ code: 1 })
    expect(await shop.deploys()).not.toContain("--pull")
    expect(shop.versions()).toBe("2 2")
    expect(shop.shell("web", "cat /data/rows")).toBe("row")
  })

  it("is deployed also after its services were scaled to 0", async () => {
    const shop = await withMovedTag("private")
    await shop.succeeds("service", "scale", "shop_web=0", "shop_worker=0")
    shop.cluster.run("1m")
    await shop.deploys()
    await shop.succeeds("service", "scale", "shop_web=1", "shop_worker=1")
    expect(shop.versions()).toBe("2 2")
  })

  it("is deployed if its services have no digest, and the manager already has the new version", async () => {
    const shop = new Pushed()
    await shop.startRegistry("private")
    await shop.push("1")
    await shop.succeeds("rmi", tag)
    const web = { ...app, volumes: ["data:/data"], deploy: onWorker }
    shop.save({ web, worker: { ...app, deploy: onWorker } }, { volumes: { data: {} } })
    shop.answerLookups(500, "dial tcp: connect: connection refused", "all")
    expect(await shop.deploys()).toContain("each node pulls by tag")

    shop.intercept = undefined
    await shop.push("2")
    await shop.deploys()
    expect(shop.versions()).toBe("2 2")
  })

  it.each([
    ["is public", "public", ""],
    ["declares the volume that the service mounts", "private", "VOLUME /data"],
  ] as const)("is only named if its image %s", async (_, access, instruction) => {
    const shop = await withMovedTag(access, instruction)
    const notice = expect.stringMatching(/app:latest has moved.*--pull web worker\n/)
    expect(await diff(shop)).toEqual({ code: 0, text: notice })
    expect(await shop.deploys(0, "--quiet")).toEqual(notice)
    expect(shop.versions()).toBe("1 1")

    await shop.deploys(0, "--pull", "web", "worker")
    expect(shop.versions()).toBe("2 2")
    expect(await shop.deploys()).not.toContain("--pull")
  })

  it("is only named while no node that has the image answers", async () => {
    const shop = await withMovedTag("private", "VOLUME /data")
    await shop.succeeds("image", "prune", "--all", "--force")
    shop.cluster.act({ do: "crash", host: "worker1" })
    expect(await diff(shop)).toEqual({ code: 0, text: expect.stringMatching(/no node can tell.*--pull/) })
  })

  // What Docker 28.5 answers for such registries.
  it.each([
    [500, 'Head "http://r/v2/app/manifests/1": no basic auth credentials', "2 2"],
    [401, 'Head "http://r/v2/app/manifests/1": unauthorized', "2 2"],
    [403, "errors:\ndenied: requested access to the resource is denied\nunauthorized\n", "2 2"],
    [429, "toomanyrequests: You have reached your unauthenticated pull rate limit", "1 1"],
    [500, "received unexpected HTTP status: 503 Service Unavailable", "1 1"],
  ])("counts as private only after a refusal: %i %j gives the versions %s", async (status, message, versions) => {
    const shop = await withMovedTag("public")
    shop.answerLookups(status, message, "anonymous")
    await shop.deploys()
    expect(shop.versions()).toBe(versions)
  })

  it("stays, and fails nothing, while its registry does not answer", async () => {
    const shop = await withMovedTag("private")
    shop.answerLookups(500, "dial tcp: connect: connection refused", "all")
    expect(await diff(shop)).toMatchObject({ code: 0 })
    expect(await shop.deploys()).toContain("the version that is deployed stays")
    expect(shop.versions()).toBe("1 1")
  })
})

it("a registry that never answers takes nothing from --timeout, also for a service without data", async () => {
  const shop = new Checkout()
  shop.save({ web: { ...sleeper, restart: "always" } })
  await shop.deploys()

  shop.save({ web: { ...sleeper, restart: "always", environment: { VERSION: 2 } } })
  shop.intercept = (request, send) => {
    if (!request.url.includes("/distribution/")) return send()
    shop.cluster.run("20s")
    return new Promise(() => {})
  }
  expect(await shop.deploys(0, "--timeout", "15s")).toContain("the version that is deployed stays")
  expect(shop.shell("web", "echo $VERSION")).toBe("2")
})

describe("a tag that moves while its project is down", () => {
  async function takenDown(mount: string, ...flags: ReadonlyArray<string>): Promise<Pushed> {
    const shop = new Pushed()
    await shop.startRegistry("public")
    await shop.push("1")
    const deploy = { placement: { constraints: ["node.hostname==worker1"] } }
    shop.save({ web: { ...app, volumes: [mount], deploy }, worker: { ...app, deploy } }, { volumes: { data: {} } })
    await shop.deploys()
    await shop.succeeds("compose", "down", "--yes", ...flags)
    await shop.push("2")
    return shop
  }

  it.each(["data:", "./data:", "/srv/data:", ""])("does not upgrade a database on %s/var/lib/mysql", async (source) => {
    const shop = await takenDown(`${source}/var/lib/mysql`)
    expect(await shop.deploys()).toContain("To update it, deploy with: --pull web worker")
    expect(shop.versions()).toBe("1 1")
    await shop.deploys(0, "--pull")
    expect(shop.versions()).toBe("2 2")
  })

  it("is deployed to a database whose data was deleted", async () => {
    const shop = await takenDown("data:/var/lib/mysql", "--volumes")
    expect(await shop.deploys()).not.toContain("has moved")
    expect(shop.versions()).toBe("2 2")
  })

  it("is deployed to any other service, and announced once", async () => {
    const shop = await takenDown("data:/uploads")
    expect(await shop.deploys()).toContain("has moved, so a new version starts on the data of web")
    expect(shop.versions()).toBe("2 2")
    expect(await shop.deploys()).not.toContain("has moved")
  })
})
