import { describe, expect, it } from "vitest"
import { Checkout, sleeper } from "../project.ts"

const server = { ...sleeper, restart: "always" }
const volumes = { uploads: {}, other: {} }
const writing = (mount: string) => ({ ...server, volumes: [mount] })

/** Ways in which a release gives web a place for uploads. */
const withUploads: ReadonlyArray<readonly [string, object]> = [
  ["a named volume", writing("uploads:/data")],
  ["a path of the project", writing("./uploads:/data")],
  ["an anonymous volume", writing("/data")],
  ["a folder of the node", writing("/srv/uploads:/data")],
  ["a volume of its new image", { ...server, image: "redis:alpine" }],
]

async function deployed(...releases: ReadonlyArray<object>): Promise<Checkout> {
  const shop = new Checkout({ workers: 0 })
  shop.write("uploads/logo", "logo")
  shop.track("uploads")
  for (const services of releases) {
    shop.save(services, { volumes })
    await shop.deploys()
  }
  return shop
}

function upload(shop: Checkout): void {
  shop.shell("web", "echo photo >/data/photo")
  shop.cluster.run("20s")
}

describe("an automatic rollback past a release that failed later", () => {
  const crashingLate = { ...server, command: "sh -c 'sleep 60; exit 1'" }

  async function failAgain(shop: Checkout, web: object, exitCode: number): Promise<string> {
    shop.cluster.run("4m")
    shop.save({ web, worker: { ...server, command: "false" } }, { volumes })
    return shop.deploys(exitCode)
  }

  it.each(withUploads)("stops before it unmounts %s", async (_, web) => {
    const shop = await deployed({ web: server, worker: server }, { web, worker: crashingLate })
    upload(shop)
    expect(await failAgain(shop, web, 2)).toContain("would also change the volumes of shop_web")
    shop.cluster.run("30s")
    expect(shop.shell("web", "cat /data/photo")).toBe("photo")
  })

  it.each(["/tmp", "/app/vendor", "/app/node_modules"])(
    "stops before it unmounts a named volume at %s",
    async (path) => {
      const web = writing(`uploads:${path}`)
      const before = { ...writing(`other:${path}`), deploy: { labels: { "drydock.volume": "per-node" } } }
      const shop = await deployed({ web: before, worker: server }, { web: { ...before, ...web }, worker: crashingLate })
      expect(await failAgain(shop, { ...before, ...web }, 2)).toContain("would also change the volumes of shop_web")
    },
  )

  it("goes on if nobody has written to the path that it unmounts", async () => {
    const web = writing("./uploads:/data")
    const shop = await deployed({ web: server, worker: server }, { web, worker: crashingLate })
    await failAgain(shop, web, 4)
  })

  it.each([
    ["a written path that was read-only", writing("./uploads:/data:ro"), writing("./uploads:/data")],
    ["a volume that both images declare", { ...server, image: "redis:7" }, { ...server, image: "redis:alpine" }],
  ])("goes on, and keeps %s", async (_, before, web) => {
    const shop = await deployed({ web: before, worker: server }, { web, worker: crashingLate })
    upload(shop)
    await failAgain(shop, web, 4)
    expect(shop.shell("web", "cat /data/photo")).toBe("photo")
  })
})

describe("a rollback", () => {
  async function expectQuestion(shop: Checkout): Promise<void> {
    upload(shop)
    const { code, text } = await shop.run("stack", "rollback", "shop")
    expect([code, text]).toEqual([1, expect.stringContaining("web would no longer see its present data in /data")])
    expect(shop.shell("web", "cat /data/photo")).toBe("photo")
  }

  it.each(withUploads)("asks before it unmounts %s", async (_, web) => {
    await expectQuestion(await deployed({ web: server }, { web }))
  })

  it("asks before it unmounts a folder of the node at /tmp", async () => {
    const shop = await deployed({ web: server }, { web: writing("/srv/uploads:/tmp") })
    expect((await shop.run("stack", "rollback", "shop")).text).toContain("--change-volumes")
  })

  it("judges an image by the volumes that it has had, however old they are", async () => {
    const redis = { web: { ...server, image: "redis:alpine" } }
    const shop = await deployed(redis)
    shop.save({ web: server })
    await shop.deploys()
    shop.save({ web: { ...server, image: "busybox" } })
    await shop.deploys()
    expect((await shop.run("stack", "rollback", "shop")).code).toBe(0)

    shop.save(redis)
    await shop.deploys()
    await expectQuestion(shop)
  })
})

describe("a deploy", () => {
  it.each(withUploads.slice(0, 3))("asks before it unmounts %s", async (_, web) => {
    const shop = await deployed({ web })
    upload(shop)
    shop.save({ web: server }, { volumes })
    const [, answer = ""] = /--path (\S+=detach)/.exec(await shop.deploys(1)) ?? []
    expect(shop.shell("web", "cat /data/photo")).toBe("photo")
    await shop.deploys(0, "--path", answer)
  })

  it("asks before a pulled image drops a volume, and its advice keeps the data", async () => {
    const shop = await deployed({ web: { ...server, image: "redis:7" } }, { web: { ...server, image: "redis:alpine" } })
    upload(shop)
    shop.save({ web: server })
    expect(await shop.deploys(1)).toContain("web would lose its data in /data")
    expect(await shop.deploys(1, "--dry-run")).toContain("add /data to its volumes")
    shop.save({ web: writing("/data") })
    await shop.deploys()
    expect(shop.shell("web", "cat /data/photo")).toBe("photo")
  })

  it("asks once before a built image drops a volume", async () => {
    const shop = new Checkout({ workers: 1 })
    shop.save({ web: { ...server, image: undefined, build: "." } })
    shop.write("Dockerfile", "FROM alpine\nVOLUME /data/\n")
    await shop.deploys()
    upload(shop)
    shop.write("Dockerfile", "FROM alpine\nENV A=1\n")
    const [, answer = ""] = /--path (\S+=detach)/.exec(await shop.deploys(1)) ?? []
    expect(shop.shell("web", "cat /data/photo")).toBe("photo")
    await shop.deploys(0, "--path", answer)
    shop.write("Dockerfile", "FROM alpine\nENV A=2\n")
    await shop.deploys()
  })

  it.each(withUploads.filter(([kind]) => /anonymous|image/.test(kind)))(
    "drops %s without a question if it is empty, and keeps the volume",
    async (_, web) => {
      const shop = await deployed({ web })
      const before = (await shop.run("volume", "ls", "-q")).text
      shop.save({ web: server }, { volumes })
      expect(await shop.deploys()).not.toContain("stay")
      shop.cluster.run("10m")
      expect(before).toContain("shop_web")
      expect((await shop.run("volume", "ls", "-q")).text).toBe(before)
    },
  )

  it("names the volume that was empty if its task writes there before it stops", async () => {
    const command = ["sh", "-c", "trap 'echo saved >/data/state; exit' TERM; while sleep 1; do :; done"]
    const shop = await deployed({ web: { ...writing("/data"), command, stop_signal: "SIGTERM" } })
    shop.save({ web: server })
    expect((await shop.deploys()).match(/.*before it stop.*/g)?.join("\n")).toMatch(
      /^Warning: web wrote to \/data before it stopped. Those files stay in the volume \S+ on \w+$/,
    )
  })

  it("asks about an empty volume if its node cannot answer", async () => {
    const shop = await deployed({ web: writing("/data") })
    shop.intercept = async ({ url }, send) =>
      /\/nodes\/\w+\/volumes\//.test(url) ? Response.json({ message: "page not found" }, { status: 404 }) : send()
    shop.save({ web: server })
    expect(await shop.deploys(1)).toContain("web would lose its data in /data")
  })

  it("asks when the other writer of a volume is pruned", async () => {
    const web = writing("uploads:/data")
    const shop = await deployed({ web, worker: web })
    shop.save({ web: server }, { volumes })
    expect(await shop.deploys(1, "--prune")).toContain("--path shop_uploads=detach")
    await shop.deploys()
  })

  it("asks before an empty folder replaces shipped files", async () => {
    const shop = await deployed({ web: writing("./uploads:/data:ro") })
    shop.save({ web: writing("./missing:/data") })
    expect(await shop.deploys(1)).toContain("./missing has no files, and would replace what web has in /data")
  })
})

it("stack deploy warns when a service gets another volume, and goes on", async () => {
  const shop = new Checkout({ workers: 0 })
  const file = (mount: string) => JSON.stringify({ services: { web: writing(mount) }, volumes })
  await shop.deploy(file("uploads:/data"))
  expect(await shop.deploy(file("other:/data"))).toEqual({
    code: 0,
    text: expect.stringContaining(
      "Warning: shop_web would no longer see its present data in /data, which stays in shop_uploads",
    ),
  })
  expect((await shop.deploy(file("other:/data"))).text).not.toContain("Warning")
})
