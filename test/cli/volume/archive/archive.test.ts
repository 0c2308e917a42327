import { existsSync, readdirSync, readFileSync, writeFileSync } from "node:fs"
import { join } from "node:path"
import { gzipSync } from "node:zlib"
import { describe, expect, it } from "vitest"
import { file } from "../../../../core/files/entry.ts"
import { pathKey } from "../../../../core/model/data/project-files.ts"
import { pack } from "../../../../core/tar/tar.ts"
import { Checkout, sleeper } from "../../../client/deploy/project.ts"
import { onWorker, Shop } from "../../../support/shop.ts"

class ArchivedShop extends Shop {
  constructor(...volumes: ReadonlyArray<string>) {
    super({ workers: 3 })
    this.save({ db: { ...sleeper, volumes, deploy: onWorker } }, { volumes: { data: {}, more: {} } })
  }

  /** What the service finds, once things have settled. */
  sees(command = "cat /data/log"): string {
    this.cluster.run(30_000)
    return this.shell("db", command)
  }

  get home(): string {
    return this.hosts("db").join()
  }

  async loseHome(home = this.home): Promise<void> {
    this.cluster.act({ do: "crash", host: home })
    this.cluster.run(30_000)
    await this.does(`node rm --force ${home}`)
  }

  /** The file "log" in every volume of every host. */
  logs(): ReadonlyArray<string> {
    const entries = this.cluster.world.hosts.flatMap(({ engine }) =>
      engine.volumes().map(({ Name }) => engine.volumeFiles(Name).entries.get("log")),
    )
    return entries.flatMap((entry) => (entry?.type === "file" ? entry.data.trim() : [])).sort()
  }
}

/** data.tar has "first", and the volume has "second". */
async function exported(...more: ReadonlyArray<string>): Promise<ArchivedShop> {
  const shop = new ArchivedShop("data:/data", ...more)
  await shop.deploys()
  shop.shell("db", "echo first >/data/log; chown 70:71 /data; chmod 700 /data")
  await shop.does("volume export -o data.tar shop_data")
  shop.shell("db", "echo second >/data/log")
  return shop
}

describe("volume export and import", () => {
  it("bring back the files and the root's owner, and set the newer files aside", async () => {
    const shop = await exported()
    expect(await shop.does("volume import -i data.tar shop_data")).toContain("now in the volume shop_data.aside-")
    expect(shop.sees("cat /data/log; stat -c '%u %g %a' /data")).toBe("first\n70 71 700")
    expect(shop.logs()).toEqual(["first", "second"])
    expect(await shop.does("why shop_db")).toContain("its volume shop_data was being imported")
  })

  it("leave a volume whose node `volume rm` names, unlike that of the data in use", async () => {
    const shop = await exported()
    const { home } = shop
    const [aside] = /shop_data\.aside-[\w-]+/.exec(await shop.does("volume import -i data.tar shop_data")) ?? []
    expect(await shop.does(`volume rm ${aside}`, 1)).toContain(`no such volume\n${aside} is on ${home}.`)
    for (const name of ["shop_data", "unknown"]) expect(await shop.does(`volume rm ${name}`, 1)).not.toContain("is on")
    expect(shop.logs()).toEqual(["first", "second"])
  })

  it("take an export that was compressed with gzip", async () => {
    const shop = await exported()
    writeFileSync(join(shop.folder, "data.tgz"), gzipSync(readFileSync(join(shop.folder, "data.tar"))))
    await shop.does("volume import -i data.tgz shop_data")
    expect(shop.sees()).toBe("first")
  })

  it("follow a move, and never export the copy that it has left", async () => {
    const shop = await exported()
    await shop.does("volume move shop_data")
    shop.sees("echo third >/data/log")
    expect(await shop.does("volume export shop_data")).toContain("third")
    await shop.loseHome()
    expect(await shop.does("volume export -o data.tar shop_data", 1)).toContain("cannot be exported")
    expect(readFileSync(join(shop.folder, "data.tar"), "latin1")).toContain("first")
  })

  it("export a diverged copy if its node is named", async () => {
    const shop = await exported()
    const { home } = shop
    await shop.does(`volume use --force --empty shop_data ${home === "worker1" ? "worker2" : "worker1"}`)
    shop.sees("echo third >/data/log")
    await shop.loseHome()
    expect(await shop.does("volume export shop_data", 1)).toContain("drydock volume export --node NODE shop_data")
    expect(await shop.does(`volume export --node ${home} shop_data`)).toContain("second")
  })

  it("put a service's volumes on one node after the loss of their home", async () => {
    const shop = await exported("more:/more")
    await shop.loseHome()
    await shop.does("volume import --node worker3 -i data.tar shop_data")
    shop.cluster.run(30_000)
    expect(shop.home).toBe("")
    await shop.does("volume import -i data.tar shop_more")
    expect(shop.sees("cat /data/log /more/log")).toBe("first\nfirst")
  })

  it("fill a volume before its service exists", async () => {
    const shop = new ArchivedShop("data:/data")
    writeFileSync(join(shop.folder, "own.tar"), pack([["log", file("mine")]]))
    await shop.does("volume import -i own.tar shop_data")
    await shop.deploys()
    expect(shop.sees()).toBe("mine")
    expect(shop.started("db")).toHaveLength(1)
  })

  it("change nothing for a damaged archive, or a node that the service cannot use", async () => {
    const shop = await exported()
    shop.write("bad.tar", readFileSync(join(shop.folder, "data.tar"), "latin1").replace("first", "fir5t"))
    expect(await shop.does("volume import -i bad.tar shop_data", 1)).toContain("its checksum is wrong")
    expect(await shop.does("volume import --node manager1 -i data.tar shop_data", 1)).toContain("exclude manager1")
    expect([shop.sees(), shop.logs(), shop.started("db").length]).toEqual(["second", ["second"], 1])
  })

  it("start the service on its old data again if a standalone container is in the way", async () => {
    const shop = await exported()
    await shop.does("service update --detach --constraint-rm node.role==worker shop_db")
    await shop.does("run --label drydock.volume=per-node --detach --name other -v shop_data:/data alpine sleep 1d")
    expect(await shop.does("volume import --node manager1 -i data.tar shop_data", 1)).toContain(
      "in use by the container other",
    )
    expect([shop.sees(), shop.logs()]).toEqual(["second", ["second"]])
  })

  it("say what to check if a container is in the way of a volume that no service has", async () => {
    const shop = await exported()
    await shop.does("run --detach -v other:/data alpine sleep 1d")
    expect(await shop.does("volume import --node manager1 -i data.tar other", 1)).toContain("no running container")
  })

  it("read the archive that 0.6.0 wrote", async () => {
    const shop = await exported()
    await shop.run("volume", "import", "-i", join(process.cwd(), "test/releases/0.6.0/volume.tar"), "shop_data")
    expect(shop.sees()).toBe("first")
  })

  it("leave no file of an export that breaks off", async () => {
    const shop = await exported()
    const before = readdirSync(shop.folder)
    shop.intercept = async (_, send) => new Response((await (await send()).arrayBuffer()).slice(0, -512))
    expect(await shop.does("volume export -o cut.tar shop_data", 1)).toContain("broke off")
    expect(readdirSync(shop.folder)).toEqual(before)
  })
})

describe("after the loss of a home", () => {
  it("volume use --empty sets a node's surviving copy aside", async () => {
    const shop = await exported()
    const first = shop.home
    await shop.does("volume move shop_data")
    shop.sees("echo third >/data/log")
    await shop.loseHome()
    expect(await shop.does(`volume use --force --empty shop_data ${first}`)).toContain("shop_data.aside-")
    expect([shop.sees("ls /data"), shop.home, shop.logs()]).toEqual(["", first, ["second", "third"]])
  })

  async function seededAndLost(): Promise<ArchivedShop> {
    const shop = new ArchivedShop("./data:/data")
    shop.write("data/log", "old seed")
    await shop.deploys(0, "--path", "data=seed")
    await shop.loseHome()
    return shop
  }

  it("volume use --empty does not bring back an old seed", async () => {
    const shop = await seededAndLost()
    await shop.does(`volume use --force --empty shop_${pathKey("./data")} worker3`)
    expect([shop.sees("ls /data"), shop.home]).toEqual(["", "worker3"])
  })

  it("a new deploy of the stack takes a new seed", async () => {
    const shop = await seededAndLost()
    await shop.does("stack rm shop")
    shop.cluster.run(30_000)
    shop.write("data/log", "new seed")
    await shop.deploys(0, "--path", "data=seed")
    expect(shop.sees()).toBe("new seed")
  })
})

describe("swarm backup", () => {
  /** Restores on a host that has never had the images. */
  async function expectBothReleases(backup: string): Promise<void> {
    const other = new Checkout({ seed: "other", workers: 0 })
    await other.run("swarm", "leave", "--force")
    expect(await other.run("swarm", "restore", backup)).toMatchObject({ code: 0 })
    for (const { ID, Spec } of other.cluster.nodes())
      if (Spec.Role === "worker") expect(await other.run("node", "rm", ID)).toMatchObject({ code: 0 })
    other.cluster.run(90_000)
    expect(other.shell("web", "cat /site/page")).toBe("two")
    expect(await other.run("stack", "rollback", "shop")).toMatchObject({ code: 0 })
    other.cluster.run(30_000)
    expect(other.shell("web", "cat /site/page")).toBe("one")
  }

  async function twoReleases(managers: number): Promise<Checkout> {
    const shop = new Checkout({ managers, workers: 0 })
    shop.save({ web: { ...sleeper, volumes: ["./site:/site:ro"] } })
    for (const page of ["one", "two"]) {
      shop.write("site/page", page)
      await shop.deploys()
    }
    return shop
  }

  it("has the layers of all kept releases, also those that its own manager has lost", async () => {
    const shop = await twoReleases(3)
    shop.cluster.world.host("manager1")?.chunks.clear()
    expect((await shop.run("swarm", "backup", "--no-encrypt", "file")).text).toContain("the layers of 2 shipped images")
    await expectBothReleases(join(shop.folder, "file"))
  })

  it("is restored with a notice of how long the other nodes have to return", async () => {
    const shop = await twoReleases(3)
    await shop.run("swarm", "backup", "--no-encrypt", "file")
    const other = new Checkout({ seed: "other", workers: 0 })
    await other.run("swarm", "leave", "--force")
    const { text } = await other.run("swarm", "restore", join(shop.folder, "file"))
    expect(text).toContain("The other nodes have 5 minutes to reconnect")
  })

  it("saves the rest if no manager has an image, and fails only while a service runs it", async () => {
    const shop = await twoReleases(1)
    shop.cluster.world.host("manager1")?.chunks.clear()
    expect(await shop.run("swarm", "backup", "file")).toEqual({
      code: 1,
      text: expect.stringMatching(
        /You need this passphrase.*the backup lacks drydock.invalid.shop.*which a service runs/s,
      ),
    })
    expect(existsSync(join(shop.folder, "file"))).toBe(true)

    expect(await shop.run("service", "scale", "shop_web=0")).toMatchObject({ code: 0 })
    expect(await shop.run("swarm", "backup", "file")).toEqual({
      code: 0,
      text: expect.stringContaining("Warning: it lacks drydock.invalid/shop/"),
    })
  })

  it("of 0.6.0 restores with its layers", () =>
    expectBothReleases(join(process.cwd(), "test/releases/0.6.0/swarm.backup")))
})
