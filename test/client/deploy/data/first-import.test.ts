import { describe, expect, it } from "vitest"
import type { Reader } from "../../../../core/store/reader.ts"
import { cutImports, knownCutImport } from "../../../../scheduler/data/first-imports.ts"
import { Shop, server } from "../../../support/shop.ts"

const scripts = "./init:/docker-entrypoint-initdb.d:ro"
const named = "data:/var/lib/postgresql/data"
const incomplete = "the first import of shop_db is incomplete"
const doubted = "the first import of shop_db may be incomplete"

function importing(pause_s: number, volumes = [scripts, named], test = "pg_isready -h 127.0.0.1"): Shop {
  const shop = new Shop({ workers: 0 }, { servesMachines: true })
  const insert = "psql -U postgres -c 'create table if not exists t(a int); insert into t values (1)'"
  shop.write("init/import.sh", `${insert}\nsleep ${pause_s}\n${insert}\n`)
  const healthcheck = { test, interval: "10s", retries: 2 }
  const db = { image: "postgres:17", restart: "always", environment: { POSTGRES_PASSWORD: "x" }, volumes, healthcheck }
  shop.save({ db }, { volumes: { data: {} } })
  return shop
}

/** The store with its cut imports as 0.15.0 has recorded them. */
function withOldMarks(store: Reader): Reader {
  const clusters = [...store.all("clusters")].map((cluster) => ({
    ...cluster,
    CutImports: cluster.CutImports?.map(({ Data, NodeID }) => ({ Data, NodeID })),
  }))
  const all = (table: Parameters<Reader["all"]>[0]) => (table === "clusters" ? clusters : store.all(table))
  return Object.assign(Object.create(null), { all, get: store.get.bind(store), find: store.find.bind(store) })
}

const rowsOf = (shop: Shop): string => shop.shell("db", "psql -U postgres -tAc 'select count(*) from t'")

describe("a database's first import", () => {
  it.each([
    ["a named volume", [scripts, named]],
    ["its image's volume", [scripts]],
  ])("into %s outlasts its health check, which the deploy shows", async (_, volumes) => {
    const shop = importing(60, volumes)
    const text = await shop.deploys()
    expect(text).toMatch(/first import.*no response/)
    expect(text).not.toContain(incomplete)
    expect(rowsOf(shop)).toBe("2")
  })

  it("is stopped after an hour, and is then known to be cut", async () => {
    const shop = importing(4_000)
    await shop.deploys(0, "--detach")
    shop.cluster.run("59m")
    expect(shop.started("db")).toHaveLength(1)
    shop.cluster.run("3m")
    expect(rowsOf(shop)).toBe("1")
    expect((await shop.run("why")).text).toContain(incomplete)
  })

  it("fails the next deploy if it was stopped, although its task is gone", async () => {
    const shop = importing(600)
    await shop.deploys(0, "--detach")
    shop.cluster.run("1m")
    await shop.does("service scale shop_db=0")
    await shop.does("service scale shop_db=1")
    expect(await shop.deploys(2)).toContain(incomplete)
  })

  it("is doubted by the command that removes its stack, and fails the deploy that creates it again", async () => {
    const shop = importing(600)
    await shop.deploys(0, "--detach")
    shop.cluster.run("15s")
    expect(await shop.does("stack rm shop")).toContain(doubted)
    shop.cluster.run("1m")
    expect(await shop.deploys(2)).toContain(incomplete)
  })

  it("is reported if it fails after its health check has passed, and the plan names -h", async () => {
    const shop = importing(0, undefined, "pg_isready")
    shop.write("init/import.sh", "sleep 60; exit 3")
    expect(await shop.deploys(0, "--detach")).toContain("add -h 127.0.0.1")
    shop.cluster.run("3m")
    expect((await shop.run("why")).text).toContain(incomplete)
  })

  it("is not doubted after a crash if its health check has waited for its end", async () => {
    const shop = importing(0)
    expect(await shop.deploys()).not.toContain("add -h")
    const containerId = shop.started("db")[0]?.Id ?? ""
    shop.cluster.apply({ type: "engine", host: "manager1", request: { op: "kill", containerId, signal: "SIGKILL" } })
    shop.cluster.run("1m")
    expect((await shop.run("why")).text).not.toContain(incomplete)
  })

  it("spares no database without scripts", async () => {
    const shop = importing(0, [named], "false")
    await shop.deploys(0, "--detach")
    shop.cluster.run("1m")
    expect(shop.started("db").length).toBeGreaterThan(1)
    expect((await shop.run("why")).text).not.toContain(incomplete)
  })

  it("spares no database that has been healthy, or that starts on its data", async () => {
    const broken = "/var/lib/postgresql/data/broken"
    const shop = importing(0, undefined, `test ! -e ${broken}`)
    await shop.deploys()
    shop.shell("db", `touch ${broken}`)
    shop.cluster.run("3m")
    expect(shop.started("db").length).toBeGreaterThan(2)
  })
})

describe("a failed init script", () => {
  const broken = "create table t (a int);\ninsert into missing values (1);\n"
  const db = {
    image: "postgres:17",
    restart: "always",
    environment: { POSTGRES_PASSWORD: "x" },
    volumes: [scripts, named],
  }

  function failing(keys: object = {}): Shop {
    const shop = new Shop({ workers: 1 }, { servesMachines: true })
    shop.write("init/schema.sql", broken)
    shop.save({ db: { ...db, ...keys } }, { volumes: { data: {} } })
    return shop
  }

  it.each<[string, object]>([
    ["without a health check", {}],
    ["with a health check over its socket", { healthcheck: { test: "pg_isready", interval: "1s" } }],
    ["with a health check over TCP", { healthcheck: { test: "pg_isready -h 127.0.0.1", interval: "1s" } }],
    ["in its image's volume", { volumes: [scripts] }],
    ["with a volume above its data folder", { volumes: [scripts, "data:/var/lib/postgresql"] }],
  ])("of a database %s fails its release and its repetition, until the data is accepted", async (_, keys) => {
    const shop = failing(keys)
    expect(await shop.deploys(2)).toContain(incomplete)
    expect(await shop.states()).toEqual(["failed"])
    expect(() => shop.cluster.converge()).toThrow(incomplete)

    const text = await shop.deploys(2)
    await shop.does(/(?<=drydock )volume use \S+ \w+/.exec(text)?.[0] ?? "")

    expect(await shop.deploys()).not.toContain("first import")
    shop.cluster.converge()
  })

  it.each<[string, object, string]>([
    ["the official image", {}, incomplete],
    ["another publisher's image", { Image: "kartoza/postgis:17" }, doubted],
    ["a wrapped entrypoint", { Command: ["/wrapper.sh"] }, doubted],
  ])("that 0.15.0 has recorded for %s (%j) says that %s", async (_, keys, cause) => {
    const shop = failing()
    await shop.deploys(2)
    const store = shop.cluster.world.bestStore() ?? expect.unreachable()
    const reader = withOldMarks(store)
    const [found = expect.unreachable()] = store.find("services", "name", "shop_db")
    const ContainerSpec = { Image: "postgres:17", ...keys }
    const service = { ...found, Spec: { Name: "shop_db", TaskTemplate: { ContainerSpec } } }

    expect(cutImports(reader, service, shop.cluster.now)).toMatchObject([
      { cause: expect.stringContaining(cause), advice: expect.stringContaining("volume use shop_data") },
    ])
    expect(knownCutImport(reader, service) !== undefined).toBe(cause === incomplete)
    expect(knownCutImport(store, service)).toBeDefined()
  })

  it("fails every release of a stack that has never had a good one", async () => {
    const shop = failing()
    await shop.deploys(2)
    shop.save({ db, web: server }, { volumes: { data: {} } })
    expect(await shop.deploys(2)).toContain(incomplete)
  })

  it("fails no later release that leaves the database alone, but one that changes it, also after a move", async () => {
    const shop = failing()
    shop.write("init/schema.sql", "")
    shop.write("init/late.sh", "sleep 60; exit 3\n")
    await shop.deploys()
    shop.cluster.run("3m")
    shop.save({ db, web: server }, { volumes: { data: {} } })
    await shop.deploys()

    await shop.does(`volume move shop_data ${shop.hosts("db")[0] === "worker1" ? "manager1" : "worker1"}`)
    shop.save({ db: { ...db, labels: { a: "b" } }, web: server }, { volumes: { data: {} } })

    expect(await shop.deploys(4)).toContain(incomplete)
  })

  it.each([
    ["a correct script", [scripts, named]],
    ["no scripts", [named]],
  ])("is forgotten once the volume is empty, and the database has %s", async (_, volumes) => {
    const shop = failing()
    await shop.deploys(2)
    await shop.does("compose down --volumes --yes")
    shop.write("init/schema.sql", "create table t (a int);\n")
    shop.save({ db: { ...db, volumes } }, { volumes: { data: {} } })
    expect(await shop.deploys()).not.toContain("first import")
  })

  it("is not suspected once a database that lacked its password has imported", async () => {
    const shop = failing({ environment: {} })
    shop.write("init/schema.sql", "create table t (a int);\n")
    await shop.deploys(2)
    shop.save({ db }, { volumes: { data: {} } })
    expect(await shop.deploys()).not.toContain(doubted)
  })

  it("of a stack fails its deploy too", async () => {
    const shop = failing()
    const configs = [{ source: "schema", target: "/docker-entrypoint-initdb.d/schema.sql" }]
    const stack = {
      services: { db: { ...db, volumes: [named], configs } },
      volumes: { data: {} },
      configs: { schema: { file: "init/schema.sql" } },
    }
    shop.write("stack.yml", JSON.stringify(stack))
    expect(await shop.does("stack deploy -c stack.yml shop", 2)).toContain(incomplete)
  })

  it("is known after a power cut during the import, but not after one that follows it", async () => {
    for (const [pause_s, code] of [
      [600, 4],
      [0, 0],
    ] as const) {
      const shop = failing()
      shop.write("init/schema.sql", "")
      shop.write("init/wait.sh", `sleep ${pause_s}\n`)
      await shop.deploys(0, "--detach")
      shop.cluster.run("1m")
      const [host = ""] = shop.hosts("db")
      shop.cluster.apply({ type: "crash", host })
      shop.cluster.apply({ type: "start", host })
      shop.cluster.run("2m")
      shop.save({ db: { ...db, labels: { a: "b" } } }, { volumes: { data: {} } })
      await shop.deploys(code)
    }
  })
})

it("a project may disable a health check that has a test, as under compose", async () => {
  const shop = new Shop({ workers: 0 })
  shop.save({ db: { image: "redis:7", restart: "always", healthcheck: { test: "false", disable: true } } })
  await shop.deploys()
  const format = "{{.Spec.TaskTemplate.ContainerSpec.Healthcheck.Test}}"
  expect(await shop.does(`service inspect --format ${format} shop_db`)).toBe("[NONE]\n")
})
