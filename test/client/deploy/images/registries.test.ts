import { describe, expect, it } from "vitest"
import type { RegistryCondition } from "../../../../sim/docker/engine/images/registry-condition.ts"
import { app, onWorker, Pushed, tag } from "../pushed.ts"

const db = { ...app, volumes: ["data:/var/lib/mysql"] }
const volumes = { data: {} }

class Shop extends Pushed {
  static async with(access: "public" | "private", workers = 1): Promise<Shop> {
    const shop = new Shop({ workers })
    await shop.startRegistry(access)
    await shop.push("1")
    await shop.succeeds("tag", tag, `${tag}-1`)
    return shop
  }

  /** The registry gets version 2, and the manager's engine keeps version 1. */
  async moveTag(): Promise<void> {
    await this.push("2")
    await this.succeeds("tag", tag, `${tag}-2`)
    await this.succeeds("tag", `${tag}-1`, tag)
  }

  async writeData(source = "shop_data", flag = "--rm"): Promise<void> {
    await this.succeeds("run", "-d", flag, "-v", `${source}:/var/lib/mysql`, tag, "touch", "/var/lib/mysql/rows")
    this.cluster.run("5s")
  }

  registryIs(condition: RegistryCondition, hosts = this.cluster.world.hosts.map(({ name }) => name)): void {
    for (const host of hosts) this.cluster.act({ do: "registry", host, reachable: true, condition })
  }

  get version(): string {
    return this.shell("db", "echo $VERSION")
  }

  get workersWithImage(): ReadonlyArray<string> {
    return this.cluster.world.hosts.slice(1).flatMap(({ name, engine }) => (engine.image(tag) ? name : []))
  }

  get pulls(): ReadonlyArray<string> {
    return this.cluster.world.hosts.flatMap(({ engine }) => engine.pulling)
  }
}

describe("a database that first starts on existing data", () => {
  it.each([
    ["shop_data", "data"],
    ["/srv/db", "/srv/db"],
  ])("in %s keeps the version of its node's tag", async (source, name) => {
    const shop = await Shop.with("public")
    await shop.writeData(source)
    await shop.moveTag()
    shop.save({ db: { ...db, volumes: [`${name}:/var/lib/mysql`] } }, { volumes })
    expect(await shop.deploys()).toMatch(/--pull db.*keeps the version of the tag \S+ on manager1/s)
    await shop.deploys()
    expect(shop.version).toBe("1")
  })

  it("keeps it also after a deploy with a mistyped tag", async () => {
    const shop = await Shop.with("public")
    await shop.writeData()
    await shop.moveTag()
    shop.save({ db: { ...db, image: `${tag}t` } }, { volumes })
    await shop.run("deploy", "--timeout", "30s")
    shop.save({ db }, { volumes })
    await shop.deploys()
    expect(shop.version).toBe("1")
  })

  it("prefers the image of a container that had the data", async () => {
    const shop = await Shop.with("public")
    await shop.writeData("shop_data", "--name=old")
    await shop.push("2")
    shop.save({ db }, { volumes })
    expect(await shop.deploys()).toContain("of the container old on manager1")
    expect(shop.version).toBe("1")
  })

  it.each([
    ["--pull", "shop_data", db, ["--pull"]],
    ["pull_policy: always", "shop_data", { ...db, pull_policy: "always" }, []],
    ["only other data on its node", "other", db, []],
  ])("gets the new version with %s", async (_, source, service, flags) => {
    const shop = await Shop.with("public")
    await shop.writeData(source)
    await shop.moveTag()
    shop.save({ db: service }, { volumes })
    expect(await shop.deploys(0, ...flags)).not.toContain("keeps the version")
    expect(shop.version).toBe("2")
  })

  it("takes the version of a seed from the container that had its folder on this machine", async () => {
    const shop = await Shop.with("public")
    shop.parts = { host: "unix:///simulated.sock" }
    shop.write("db/rows", "row")
    await shop.writeData(`${shop.folder}/db`, "--name=old")
    await shop.push("2")
    shop.save({ db: { ...db, volumes: ["./db:/var/lib/mysql"] } })
    expect(await shop.deploys(0, "--path", "./db=seed")).toContain("of the container old on this machine")
    expect(shop.version).toBe("1")
  })

  it("does not take the node's tag for seeded data", async () => {
    const shop = await Shop.with("public")
    await shop.moveTag()
    shop.write("db/rows", "row")
    shop.save({ db: { ...db, volumes: ["./db:/var/lib/mysql"] } })
    expect(await shop.deploys(0, "--path", "./db=seed")).toContain("unknown, because its data is seeded")
    expect(shop.version).toBe("2")
  })

  it.each([
    ["imported", { LastImport: {} }],
    ["moved", { LastMove: { Result: "moved", From: "worker1" } }],
  ])("does not take the node's tag for %s data", async (word, record) => {
    const shop = await Shop.with("public")
    await shop.writeData()
    shop.save({ db }, { volumes })
    const Volumes = [{ Name: "shop_data", Policy: "stay", Services: [], Copies: [], Status: "", ...record }]
    shop.intercept = async ({ url }, send) => (url.includes("/drydock/volumes") ? Response.json({ Volumes }) : send())
    expect(await shop.deploys(0, "--dry-run")).toContain(`unknown, because its data was ${word}`)
  })

  it("is named if its node no longer has the image", async () => {
    const shop = await Shop.with("public")
    await shop.writeData()
    await shop.succeeds("rmi", "-f", tag)
    shop.save({ db }, { volumes })
    expect(await shop.deploys()).toContain("unknown, because manager1 has no")
  })
})

describe("while a registry does not answer", () => {
  async function copied(access: "public" | "private", service: object): Promise<Shop> {
    const shop = await Shop.with(access)
    await shop.moveTag()
    shop.save({ db: service }, { volumes })
    shop.registryIs("throttled")
    expect(await shop.deploys()).toContain("the registry did not answer: toomanyrequests")
    shop.registryIs("working")
    return shop
  }

  it.each([db, { ...app, volumes: ["data:/uploads"] }])(
    "the builder's copy starts on $volumes, and stays until --pull",
    async (service) => {
      const shop = await copied("public", service)
      const before = shop.objects()
      shop.write("config.json", "{}")
      expect(await shop.deploys()).toContain("--pull db")
      await shop.succeeds("tag", `${tag}-2`, tag)
      shop.registryIs("failing")
      expect(await shop.deploys()).toContain("To ship it, write pull_policy: never")
      expect([shop.version, shop.objects()]).toEqual(["1", before])
      shop.registryIs("working")
      await shop.deploys(0, "--pull")
      expect(shop.version).toBe("2")
    },
  )

  it.each([
    ["has no data", "public", app],
    ["has the user's own image", "private", db],
    ["has pull_policy: always", "public", { ...db, pull_policy: "always" }],
  ] as const)("a service that %s gets the copy only until the next deploy", async (_, access, service) => {
    const shop = await copied(access, service)
    await shop.deploys()
    expect(shop.version).toBe("2")
  })

  it("the user's own application with uploads follows the builder's copy", async () => {
    const shop = await copied("private", { ...app, volumes: ["data:/uploads"] })
    await shop.push("3")
    shop.registryIs("failing")
    await shop.deploys()
    expect(shop.version).toBe("3")
  })

  it("an application with a VOLUME follows a builder whose store gives every image a digest", async () => {
    const shop = await copied("public", { ...app, volumes: ["data:/uploads"] })
    await shop.push("3", "VOLUME /uploads")
    shop.registryIs("failing")
    shop.intercept = async ({ url }, send) => {
      const response = await send()
      if (!response.ok || !/\/images\/.+\/json/.test(url)) return response
      return Response.json({ ...Object(await response.json()), Descriptor: {} })
    }
    await shop.deploys()
    expect(shop.version).toBe("3")
  })

  it("a database without a digest keeps its version through a change, a job of its tag and a reboot", async () => {
    const shop = await Shop.with("public")
    await shop.succeeds("rmi", tag)
    shop.answerLookups(429, "toomanyrequests", "all")
    shop.save({ db: { ...db, deploy: onWorker } }, { volumes })
    expect(await shop.deploys()).toContain("each node pulls by tag")
    shop.intercept = (_, send) => send()
    await shop.push("2")
    await shop.succeeds("node", "update", "--availability", "pause", "manager1")
    const backup = { image: tag, command: "true", triggers: { schedule: [{ cron: "* * * * *" }] } }
    shop.save({ db: { ...db, deploy: onWorker, environment: ["A=b"] } }, { volumes, jobs: { backup } })
    await shop.deploys()
    shop.cluster.run("2m")
    shop.cluster.act({ do: "crash", host: "worker1" })
    shop.cluster.run("1m")
    shop.cluster.act({ do: "start", host: "worker1" })
    shop.cluster.run("1m")
    expect(shop.version).toBe("1")
    await shop.deploys(0, "--pull")
    expect(shop.version).toBe("2")
  })

  it("a database can change to a tag that names another version after a word", async () => {
    const shop = await Shop.with("public")
    shop.answerLookups(503, "unavailable", "all")
    for (const version of ["16", "17"]) {
      const image = tag.replace("latest", `pg${version}`)
      await shop.push(version)
      await shop.succeeds("tag", tag, image)
      await shop.succeeds("push", image)
      await shop.succeeds("rmi", image)
      shop.save({ db: { ...db, image } }, { volumes })
      await shop.deploys()
      expect(shop.version).toBe(version)
    }
  })

  it("the copy's version outlasts down", async () => {
    const shop = await copied("public", db)
    await shop.succeeds("compose", "down", "--yes")
    expect(await shop.deploys()).toContain("that the cluster remembers")
    expect(shop.version).toBe("1")
  })

  it("an image that was built by hand is updated", async () => {
    const shop = await copied("public", db)
    shop.write("app/Dockerfile", `FROM ${tag}-1\nENV VERSION=3\n`)
    await shop.succeeds("build", "-t", tag, `${shop.folder}/app`)
    shop.registryIs("failing")
    await shop.deploys()
    expect(shop.version).toBe("3")
  })

  it.each([[[]], [["--pull"]]])("an older copy does not downgrade a database after down, with %j", async (flags) => {
    const shop = await Shop.with("public")
    await shop.moveTag()
    shop.save({ db: { ...db, deploy: onWorker } }, { volumes })
    await shop.deploys()
    await shop.succeeds("compose", "down", "--yes")
    shop.registryIs("throttled")
    await shop.deploys(0, ...flags)
    expect(shop.version).toBe("2")
  })

  it("a database cannot change to a looser tag", async () => {
    const shop = await Shop.with("public")
    await shop.moveTag()
    const image = tag.replace("latest", "2")
    await shop.succeeds("tag", `${tag}-2`, image)
    await shop.succeeds("push", image)
    shop.save({ db: { ...db, image } }, { volumes })
    await shop.deploys()
    shop.save({ db }, { volumes })
    shop.registryIs("failing")
    expect(await shop.deploys(1)).toContain("may be older than")
  })
})

describe("a scheduled job's image", () => {
  const backup = { image: tag, command: "true", triggers: { schedule: [{ cron: "*/10 * * * *" }] } }
  const web = { image: "nginx", restart: "always" }

  it("is pulled to a node that can get it, where the job then runs without a login", async () => {
    const shop = await Shop.with("private", 3)
    await shop.succeeds("node", "update", "--availability", "pause", "manager1")
    shop.save({ web }, { jobs: { backup } })
    await shop.deploys(0, "--dry-run")
    expect(shop.workersWithImage).toEqual([])
    shop.save({}, { jobs: { backup } })
    shop.registryIs("failing", ["worker1", "worker3"])
    expect(await shop.deploys()).not.toContain("could not pull")
    shop.registryIs("working")
    shop.save({}, { jobs: { backup: { ...backup, environment: ["A=b"] } } })
    await shop.deploys()
    expect(shop.workersWithImage).toEqual(["worker2"])
    shop.registryIs("expired")
    shop.cluster.run("30m")
    expect(shop.started("backup")).toHaveLength(3)
  })

  it("gets only what is left of the deploy's timeout", async () => {
    const shop = await Shop.with("public")
    shop.save({}, { jobs: { backup } })
    let isLate = false
    shop.intercept = async ({ url, method }, send) => {
      if (method === "POST" && url.includes("/drydock/pulls/")) return new Promise(() => {})
      const response = await send()
      if (!isLate && shop.cluster.world.bestStore()?.find("services", "name", "shop_backup").length) {
        isLate = true
        shop.cluster.run("10m")
      }
      return response
    }
    expect(await shop.deploys(0, "--detach")).toContain("has not finished in time")
  })

  it("is pulled to the node with its data, and a failure is a warning", async () => {
    const shop = await Shop.with("private", 3)
    const deploy = { placement: { constraints: ["node.hostname==worker3"] } }
    const data = { volumes: ["data:/data"] }
    shop.save({ web: { ...web, ...data, deploy } }, { volumes, jobs: { backup: { ...backup, ...data } } })
    shop.registryIs("expired")
    await shop.succeeds("rmi", tag)
    expect(await shop.deploys()).toMatch(/Warning: could not pull the image of the job backup.*probably expired/)
    shop.registryIs("working")
    await shop.deploys()
    expect(shop.workersWithImage).toEqual(["worker3"])
  })
})

describe("a drain", () => {
  async function running() {
    const shop = await Shop.with("private", 3)
    shop.save({ db: { ...app, deploy: onWorker } })
    await shop.deploys()
    const [node = ""] = shop.workersWithImage
    return { shop, node, others: ["worker1", "worker2", "worker3"].filter((name) => name !== node) }
  }

  it.each([0, 1])("moves a task to the only node that can pull its image: %i", async (index) => {
    const { shop, node, others } = await running()
    await shop.succeeds("node", "drain", "--dry-run", node)
    expect(shop.workersWithImage).toEqual([node])
    shop.registryIs("failing", others.toSpliced(index, 1))
    await shop.succeeds("node", "drain", node)
    expect((await shop.run("service", "ps", "shop_db")).text).not.toContain("Rejected")
  })

  it("asks in a terminal if no node can pull, and warns a script", async () => {
    const { shop, node } = await running()
    shop.registryIs("expired")
    shop.input = { text: "n\n", isTerminal: true }
    expect((await shop.run("node", "drain", node)).text).toMatch(
      /probably expired.*1 would find no node.*Nothing was changed/s,
    )
    expect(shop.version).toBe("1")
    shop.input = undefined
    expect((await shop.run("node", "drain", node)).text).toMatch(/Warning: no other node can pull.*Draining/s)
    expect((await shop.run("why", "shop_db")).text).toMatch(
      /probably expired: run 'docker login'\s+then: run 'drydock deploy'/,
    )
  })

  it("does not warn if another node is too old to pull first", async () => {
    const { shop, node } = await running()
    let pulls = 0
    shop.intercept = async ({ url, method }, send) =>
      method === "POST" && url.includes("/drydock/pulls/")
        ? Response.json({ message: "failed" }, { status: ++pulls === 1 ? 502 : 501 })
        : send()
    expect((await shop.run("node", "drain", node)).text).toContain("0 will find no node")
  })

  it("blames only the service whose pull has stalled", async () => {
    const shop = new Shop({ workers: 1 })
    await shop.succeeds("node", "update", "--availability", "pause", "manager1")
    shop.save({ a: { image: "nginx", restart: "always" }, b: { image: "nginx", restart: "always" } })
    await shop.deploys()
    await shop.succeeds("node", "update", "--availability", "active", "manager1")
    let pulls = 0
    shop.intercept = ({ url }, send) =>
      url.includes("/drydock/pulls/") && ++pulls === 1 ? new Promise(() => {}) : send()
    expect((await shop.run("node", "drain", "--timeout", "5s", "worker1")).text).toContain("1 will find no node")
  })

  it("pulls nothing first with --force", async () => {
    const { shop, node } = await running()
    shop.registryIs("expired")
    expect((await shop.run("node", "drain", "--force", node)).text).toContain("0 will find no node")
  })
})

describe("a pull", () => {
  async function pulling(): Promise<Shop> {
    const shop = new Shop({ workers: 0 })
    shop.registryIs("slow")
    await shop.succeeds("service", "create", "-d", "--name", "web", "-p", "mode=host,published=80,target=80", "nginx")
    shop.cluster.run("30s")
    expect(shop.pulls).toHaveLength(1)
    return shop
  }

  it.each(["rm web", "scale -d web=0", "update -d --image redis web"])("ends after service %s", async (command) => {
    const shop = await pulling()
    await shop.succeeds("service", ...command.split(" "))
    shop.cluster.run("15s")
    expect(shop.pulls.join()).not.toContain("nginx")
  })

  it("goes on for a move, and ends when that is cancelled", async () => {
    const shop = new Shop({ workers: 1 })
    await shop.succeeds("node", "update", "--availability", "pause", "worker1")
    shop.save({ db: { image: "nginx", restart: "always", volumes: ["data:/data"] } }, { volumes })
    await shop.deploys()
    await shop.succeeds("node", "update", "--availability", "active", "worker1")
    shop.registryIs("stalled")
    await shop.succeeds("volume", "move", "--detach", "shop_data", "worker1")
    shop.cluster.run("30s")
    expect(shop.pulls).toHaveLength(1)
    await shop.succeeds("volume", "move", "--cancel", "shop_data")
    shop.cluster.run("15s")
    expect(shop.pulls).toEqual([])
  })

  it("goes on for the task's replacement", async () => {
    const shop = await pulling()
    await shop.succeeds("service", "update", "-d", "--env-add", "A=b", "web")
    shop.cluster.run("45s")
    expect(shop.cluster.running("web")).toHaveLength(1)
  })
})

it("a deploy warns of the client's proxies, and neither passes nor prints them", async () => {
  const shop = new Shop()
  shop.parts = { host: "ssh://manager1" }
  shop.write("config.json", JSON.stringify({ proxies: { default: { httpProxy: "http://office.invalid" } } }))
  shop.save({ db: { image: "nginx" } })
  const text = await shop.deploys()
  expect(text).toContain("do not get the proxies")
  expect(text + shop.shell("db", "env")).not.toContain("office.invalid")
})
