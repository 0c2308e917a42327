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
    cluster.run("6m")
    const errors = cluster.tasks("shop_web").map(({ Status }) => Status.Err)
    const [command = "", other] = /volume use \/srv\/uploads (\w+)/.exec(errors.join()) ?? []
    expect(shop.hosts("web")).toEqual([])

    await shop.does(command.replace("use", "use --force"))
    shop.settle()
    expect([shop.hosts("web"), shop.tasks("web").length]).toEqual([[other], 2])
  })
})

describe("several services that write to host folders", () => {
  const two = { replicas: 2 }
  const logs = { type: "bind", source: "/srv/logs", target: "/logs" }
  const pinned = (host: string) => ({ placement: { constraints: [`node.hostname==${host}`] } })

  it("each have their own if they are pinned to different nodes", async () => {
    const shop = new Shop({ workers: 2 })
    shop.save({ a: web(long, pinned("worker1")), b: web(long, pinned("worker2")) })
    await shop.deploys(0)
    expect([shop.hosts("a"), shop.hosts("b")]).toEqual([["worker1"], ["worker2"]])
  })

  it("start on one node if one of them mounts the folders of the others", async () => {
    const shop = new Shop({ workers: 2 })
    shop.save({ a: web(long, two), b: web(logs, two), both: web(long, two, { volumes: [long, logs] }) })
    await shop.deploys(0)
    expect(new Set(["a", "b", "both"].flatMap((name) => shop.hosts(name))).size).toBe(1)
  })

  it("name the folder that keeps a later one from starting, and the command that starts it", async () => {
    const shop = new Shop({ workers: 2 })
    const apart = { a: web(long, pinned("worker1")), b: web(logs, pinned("worker2")) }
    shop.save(apart)
    await shop.deploys(0)
    shop.save({ ...apart, both: web(long, two, { volumes: [long, logs] }) })
    await shop.deploys(0, "--detach")
    shop.cluster.run("20s")

    const errors = shop.cluster.tasks("shop_both").map(({ Status }) => Status.Err)
    const [command = "", host] = /volume use \/srv\/\w+ (\w+)/.exec(errors.join()) ?? []
    await shop.does(command)
    shop.cluster.run("20s")
    expect([shop.hosts("both"), shop.tasks("both").length]).toEqual([[host], 2])
  })

  it("all go to the node that their owner accepts after theirs is lost", async () => {
    const shop = new Shop({ workers: 3 })
    const deploy = { ...two, placement: { constraints: ["node.role==worker"] } }
    shop.save({ a: web(long, deploy), b: web(long, deploy) })
    await shop.deploys(0)
    const [home = ""] = shop.hosts("a")
    const next = home === "worker1" ? "worker2" : "worker1"
    shop.cluster.apply({ type: "crash", host: home })
    shop.cluster.run("40s")
    await shop.does(`volume use /srv/uploads ${next}`)
    shop.cluster.run("40s")
    expect([shop.hosts("a"), shop.hosts("b")]).toEqual([[next], [next]])
  })
})
