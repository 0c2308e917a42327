// docs/reference/host-folders.md, "All writers of a local folder run on one node".

import { describe, expect, it } from "vitest"
import { folder } from "../../../core/files/entry.ts"
import { Shop } from "../../support/shop.ts"

const long = { type: "bind", source: "/srv/uploads", target: "/uploads" }
const web = (mount: unknown, deploy: object = {}, more: object = {}) => ({
  image: "alpine:3",
  command: "sleep 1d",
  init: true,
  restart: "always",
  volumes: [mount],
  deploy,
  ...more,
})

async function deployed(service: object, shop = new Shop()): Promise<Shop> {
  shop.save({ web: service })
  await shop.deploys(0)
  return shop
}

describe("two replicas that write to a host folder", () => {
  const two = { replicas: 2 }
  it.each<readonly [string, number, object]>([
    ["in the short syntax", 1, web("/srv/uploads:/uploads", two)],
    ["in the long syntax", 1, web(long, two)],
    ["that is per-node", 2, web(long, { ...two, labels: { "drydock.volume./uploads": "per-node" } })],
    ["with one for each node", 2, web(long, { ...two, placement: { max_replicas_per_node: 1 } })],
    ["with a host port", 2, web(long, two, { ports: [{ target: 80, published: 80, mode: "host" }] })],
    ["that they only read", 2, web({ ...long, read_only: true }, two)],
  ])("%s run on %i nodes", async (_, count, service) => {
    expect((await deployed(service)).hosts("web")).toHaveLength(count)
  })

  it("spread if the folder is on network storage", async () => {
    const shop = new Shop()
    for (const { engine } of shop.cluster.world.hosts)
      engine.putHostFolder("/srv/uploads", folder(), { Inode: "1", Storage: "network" })
    expect((await deployed(web(long, two), shop)).hosts("web")).toHaveLength(2)
  })

  it("restart on their paused node", async () => {
    const shop = await deployed(web(long, two))
    const hosts = shop.hosts("web")
    await shop.does(`node update --availability pause ${hosts[0]}`)
    await shop.does("service update --force shop_web")
    shop.settle()
    expect([shop.hosts("web"), shop.tasks("web").length]).toEqual([hosts, 2])
  })

  it("wait for their drained node, until their owner accepts another's folder", async () => {
    const shop = await deployed(web(long, two))
    const { cluster } = shop
    await shop.does(`node update --availability drain ${shop.hosts("web")[0]}`)
    cluster.run("1m")
    const errors = cluster.tasks("shop_web").map(({ Status }) => Status.Err)
    const [command = "", other] = /volume use \/srv\/uploads (\w+)/.exec(errors.join()) ?? []
    expect(shop.hosts("web")).toEqual([])

    await shop.does(command.replace("use", "use --force"))
    shop.settle()
    expect([shop.hosts("web"), shop.tasks("web").length]).toEqual([[other], 2])
  })
})
