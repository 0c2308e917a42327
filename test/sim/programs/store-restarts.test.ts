import { describe, expect, it } from "vitest"
import { Cluster } from "../../../sim/index.ts"

function start(store: object, client: string) {
  const cluster = new Cluster({ seed: 1, managers: 1, workers: 0 })
  cluster.deploy({ text: JSON.stringify({ services: { store }, volumes: { data: {} } }) }, "shop")
  const recover = (): void => {
    cluster.run("30s")
    cluster.converge()
  }
  recover()
  const task = () => cluster.running("shop_store")[0]
  const ask = (text: string): string => cluster.exec(task(), `${client} "${text}"`).stdout.trim().replace(/\s+/g, " ")
  return { cluster, task, ask, recover }
}

const ends = {
  SIGTERM: ({ cluster }) => cluster.act({ do: "force-update", service: "shop_store" }),
  SIGKILL: ({ cluster, task }) => cluster.oomKill(task()),
  "a power cut": ({ cluster }) => [cluster.crash("manager1"), cluster.start("manager1")],
  "a shutdown": ({ cluster }) => [cluster.stop("manager1"), cluster.run("1m"), cluster.start("manager1")],
} satisfies Record<string, (running: ReturnType<typeof start>) => unknown>

// MySQL 9.6 and MariaDB 10.11 keep the same rows after these signals.
describe.each([
  ["mysql:8.4", "mysql"],
  ["mariadb:11", "mariadb"],
])("%s", (image, client) => {
  const environment = { MYSQL_ROOT_PASSWORD: "pw", MYSQL_DATABASE: "shop" }
  const startMysql = () => start({ image, environment, volumes: ["data:/var/lib/mysql"] }, `${client} -ppw -N shop -e`)
  const tables = { disk: "engine=InnoDB", cache: "ENGINE = MEMORY", heap: "auto_increment=50 engine heap" }

  it.each(["SIGTERM", "SIGKILL"] as const)("empties only its tables in memory after %s", (end) => {
    const running = startMysql()
    for (const [name, options] of Object.entries(tables)) {
      running.ask(`create table ${name} (id int auto_increment primary key, v int) ${options}`)
      running.ask(`insert into ${name} (v) values (1), (2)`)
    }
    expect(running.ask("select id from cache; select id from heap")).toBe("1 2 50 51")

    ends[end](running)
    running.recover()

    for (const name of Object.keys(tables)) running.ask(`insert into ${name} (v) values (3)`)
    const rows = Object.keys(tables).map((name) => running.ask(`select id, v from ${name}`))
    expect(rows).toEqual(["1 1 2 2 3 3", "1 3", "1 3"])
  })

  it("keeps its tables in memory while only its engine hangs", () => {
    const { cluster, ask, recover } = startMysql()
    ask("create table cache (v int) engine=memory; insert into cache values (1)")

    cluster.act({ do: "engine-hangs", host: "manager1" })
    cluster.run("2s")
    cluster.act({ do: "recover-engine", host: "manager1" })
    recover()

    expect(ask("select v from cache")).toBe("1")
  })
})

describe("postgres", () => {
  const store = {
    image: "postgres:17",
    environment: { POSTGRES_PASSWORD: "pw" },
    volumes: ["data:/var/lib/postgresql/data"],
  }

  // PostgreSQL 15 gives the same numbers after these signals.
  it.each([
    ["SIGTERM", "1 2 3"],
    ["a shutdown", "1 2 3"],
    ["SIGKILL", "1 2 34"],
    ["a power cut", "1 2 34"],
  ] as const)("after %s keeps its rows, and numbers them %s", (end, ids) => {
    const running = start(store, "psql -U postgres -Atc")
    running.ask("create table orders (id serial, v int); insert into orders (v) values (1), (2)")

    ends[end](running)
    running.recover()

    running.ask("insert into orders (v) values (3)")
    expect(running.ask("select id from orders")).toBe(ids)
  })
})

it.each(["SIGTERM", "SIGKILL"] as const)("memcached is empty after %s", (end) => {
  const running = start({ image: "memcached:1.6-alpine" }, "sh -c")
  const send = (text: string): string => running.ask(`printf '${text}\\r\\nquit\\r\\n' | nc localhost 11211`)
  expect(send("set a 0 0 1\\r\\nx")).toBe("STORED")

  ends[end](running)
  running.recover()

  expect(send("get a")).toBe("END")
})
