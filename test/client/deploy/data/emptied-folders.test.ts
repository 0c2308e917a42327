// What starts on a host folder that had files, and is empty now.

import { describe, expect, it } from "vitest"
import { folder } from "../../../../core/files/entry.ts"
import { Shop, server } from "../../../support/shop.ts"

const onWorker = { placement: { constraints: ["node.hostname==worker1"] } }
const script = { command: ["sh", "-c", "rm -f /data/old.rdb; exec redis-server"] }

class Site extends Shop {
  constructor() {
    super({ workers: 1 }, { servesMachines: true })
  }

  /** Redis on a folder with a dump. `restarts`: its container has started on that dump. */
  async withRedis(more: object, restarts = true): Promise<this> {
    this.save({ db: { image: "redis:7", restart: "always", volumes: ["/srv/db:/data"], deploy: onWorker, ...more } })
    await this.deploys()
    this.shell("db", "echo 1 >/data/dump.rdb")
    this.cluster.run("30s")
    if (restarts) this.killsDatabase()
    return this
  }

  killsDatabase(): void {
    const containerId = this.cluster.running("shop_db")[0]?.Status.ContainerStatus?.ContainerID ?? ""
    this.cluster.apply({ type: "engine", host: "worker1", request: { op: "kill", containerId, signal: "SIGKILL" } })
    this.cluster.run("1m")
  }

  reboots(meanwhile = () => {}): void {
    this.cluster.apply({ type: "crash", host: "worker1" })
    meanwhile()
    this.cluster.run("1m")
    this.cluster.apply({ type: "start", host: "worker1" })
    this.cluster.run("2m")
  }

  replacesFolder = (facts?: { Inode: string; Storage: "local" }) =>
    this.cluster.world.host("worker1")?.engine.putHostFolder("/srv/db", folder(), facts)
}

describe("a database whose folder has become empty", () => {
  it("starts with a warning, again and again, if it has a script and had started on files", async () => {
    const site = await new Site().withRedis(script)
    site.shell("db", "rm /data/dump.rdb")
    for (const restart of [() => site.killsDatabase(), () => site.killsDatabase(), () => site.reboots()]) {
      restart()
      expect(site.hosts("db")).toEqual(["worker1"])
      expect((await site.run("why")).text).toContain("/srv/db on worker1 had files before")
    }
  })

  it.each([
    ["it has only its server with flags", { command: "redis-server --save 60 1" }, true],
    ["its container had started without files", script, false],
  ])("waits if %s", async (_, more, restarts) => {
    const site = await new Site().withRedis(more, restarts)
    site.shell("db", "rm /data/dump.rdb")
    site.killsDatabase()
    expect(site.hosts("db")).toEqual([])
  })

  it("waits if it is another folder, as the mount point of a missing disk is", async () => {
    const site = await new Site().withRedis(script)
    site.shell("db", "rm /data/dump.rdb")
    site.killsDatabase()
    site.reboots(() => site.replacesFolder({ Inode: "2", Storage: "local" }))
    expect(site.hosts("db")).toEqual([])
  })

  it("waits if it was emptied while no container ran", async () => {
    const site = await new Site().withRedis(script)
    site.reboots(() => site.replacesFolder())
    expect(site.hosts("db")).toEqual([])
  })

  it("waits again once it has had files again", async () => {
    const site = await new Site().withRedis(script)
    site.shell("db", "rm /data/dump.rdb")
    site.killsDatabase()
    site.shell("db", "echo 2 >/data/dump.rdb")
    site.cluster.run("30s")
    site.shell("db", "rm /data/dump.rdb")
    site.killsDatabase()
    expect(site.hosts("db")).toEqual([])
  })
})

it("another service gets its warning after a reboot during which its node was down", async () => {
  const site = new Site()
  await site.does("node update --availability drain manager1")
  site.save({ db: { ...server, volumes: ["/srv/db:/uploads"] } })
  await site.deploys()
  site.shell("db", "echo picture >/uploads/first")
  site.cluster.run("30s")
  site.reboots(() => site.replacesFolder())
  expect(site.hosts("db")).toEqual(["worker1"])
  expect((await site.run("why")).text).toContain("/srv/db on worker1 had files before")
})
