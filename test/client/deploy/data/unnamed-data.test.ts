import { describe, expect, it } from "vitest"
import { modelOf } from "../../../../cli/watch/app/model.ts"
import { resourceRows } from "../../../../cli/watch/app/resource-rows.ts"
import { Shop, server } from "../../../support/shop.ts"
import { sleeper } from "../project.ts"

const redis = { image: "redis:alpine", restart: "always" }
const pre_start = [{ command: ["sh", "-c", "echo 2 >>/data/schema"] }]

async function deployed(app: object, more: object = {}): Promise<Shop> {
  const shop = new Shop({ workers: 0 }, { servesMachines: true })
  shop.save({ app }, more)
  await shop.deploys()
  return shop
}

describe("a pre_start job", () => {
  it.each([
    ["the file", { ...server, volumes: ["/data"] }],
    ["the image", redis],
  ])("gets a warning about an anonymous volume of %s, whose advice keeps the data", async (_, app) => {
    const shop = await deployed(app)
    shop.shell("app", "echo 1 >/data/schema")
    shop.save({ app: { ...app, pre_start } })
    const [, name] = /pre_start of app gets an empty volume in \/data.*'name: (\S+)'/.exec(await shop.deploys()) ?? []

    shop.save({ app: { ...app, pre_start, volumes: ["data:/data"] } }, { volumes: { data: { name } } })
    expect(await shop.deploys()).not.toContain("pre_start")
    expect(shop.each("app", "cat /data/schema")).toEqual(["1 2"])
  })

  it("gets that warning at the first deploy, before any node has the image", async () => {
    const shop = new Shop()
    shop.save({ app: { ...redis, pre_start } })
    expect(await shop.deploys()).toContain("pre_start of app gets an empty volume in /data")
  })

  it.each(["data", "./data", "/srv/data"])("shares %s with its service, without a warning", async (source) => {
    const shop = new Shop({ workers: 2 })
    shop.save({ app: { ...server, pre_start, volumes: [`${source}:/data`] } }, { volumes: { data: {} } })
    expect(await shop.deploys()).not.toContain("pre_start")
    expect(shop.each("app", "cat /data/schema")).toEqual(["2"])
  })
})

describe("the volume that an image declares", () => {
  it("is listed with its service on the screen, also while that is stopped", async () => {
    const shop = await deployed(redis)
    const users = () => resourceRows("volumes", [], modelOf(shop.status(), false)).map(({ usedBy }) => usedBy)
    expect(users()).toEqual([["shop_app"]])
    await shop.does("compose stop --yes")
    expect(users()).toEqual([["shop_app"]])
  })

  it("is saved by the command that the deploy advises", async () => {
    const shop = new Shop({ workers: 1 }, { servesMachines: true })
    shop.save({ app: redis })
    expect(await shop.deploys()).toContain("Back up data with 'drydock backup'")
    expect(await shop.does("backup --no-encrypt saved")).toContain("Saved volume shop_app.1_data-")
  })

  it("is named in the error of an export by its path", async () => {
    const shop = await deployed(redis)
    const [, name] =
      /\/data of shop_app is in the volume (\S+)/.exec(await shop.does("volume export -o a.tar /data", 1)) ?? []
    await shop.does(`volume export -o a.tar ${name}`)
  })
})

it("why reports that the volume of an idle job is gone", async () => {
  const dump = { ...sleeper, command: "touch /dumps/monday", volumes: ["dumps:/dumps"], triggers: { manual: true } }
  const shop = await deployed(server, { jobs: { dump }, volumes: { dumps: {} } })
  await shop.does("compose run dump")
  await shop.does("why")
  await shop.does("container prune --force")
  shop.cluster.apply({ type: "engine", host: "manager1", request: { op: "remove-volume", name: "shop_dumps" } })
  shop.cluster.run("1m")
  const cause = "shop_dump cannot start without volume shop_dumps, which is missing on manager1"
  expect(await shop.does("why", 1)).toContain(cause)
  expect(await shop.does("why shop_dump")).toContain(cause)
})
