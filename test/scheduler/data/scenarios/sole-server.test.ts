// docs/reference/second-writers.md, "A database that is scaled up".

import { describe, expect, it } from "vitest"
import { Cluster } from "../../../../sim/index.ts"

const target = "/var/lib/postgresql/data"
const postgres = (volumes: ReadonlyArray<string>, deploy: object = {}) => ({
  image: "postgres:17-alpine",
  environment: { POSTGRES_PASSWORD: "example" },
  volumes,
  deploy,
})

function deployed(db: object) {
  const cluster = new Cluster({ seed: 1, managers: 1, workers: 2 })
  const volumes = { data: {}, each: { name: "data-{{.Task.Slot}}" } }
  cluster.deploy({ text: JSON.stringify({ services: { db }, volumes }) }, "shop")
  cluster.run("30s")
  const scale = (...counts: ReadonlyArray<number>) => {
    for (const count of counts) {
      cluster.scale("shop_db", count)
      cluster.run("30s")
    }
    return cluster.containers("shop_db").length
  }
  return { cluster, scale }
}

describe.each([
  ["a named volume", [`data:${target}`]],
  ["a host folder", [`/srv/db:${target}`]],
  ["an unnamed volume", [target]],
  ["the volume of its image", []],
])("a database with its data in %s", (_, volumes) => {
  it("gets no second server when it is scaled up, also by way of 0, and says why", () => {
    const { cluster, scale } = deployed(postgres(volumes))
    expect([scale(3), scale(0, 2)]).toEqual([1, 1])
    expect(JSON.stringify(cluster.request({ op: "why", name: "shop_db" }).Problems)).toContain(
      "drydock service scale shop_db=1",
    )
  })

  it("keeps its rows if it is scaled while its node is away", () => {
    const { cluster, scale } = deployed(postgres(volumes))
    const sql = (text: string) =>
      cluster.exec(cluster.running("shop_db")[0], ["psql", "-U", "postgres", "-Atc", text]).stdout
    sql("create table orders (id int); insert into orders values (7)")
    const home = cluster.containers("shop_db")[0]?.host ?? ""
    cluster.crash(home)
    expect(scale(1, 2, 1)).toBe(0)
    cluster.start(home)
    cluster.run("1m")
    expect(sql("select id from orders")).toBe("7\n")
  })

  it.each<readonly [string, object]>([
    ["was created with several replicas", { replicas: 2 }],
    ["has one replica for each node", { placement: { max_replicas_per_node: 1 } }],
    ["is per-node", { labels: { "drydock.volume": "per-node" } }],
    ["may share its folder", { labels: { "drydock.share": "true" } }],
  ])("grows to three servers if it %s, also after a time with one", (_, deploy) => {
    const { scale } = deployed(postgres(volumes, deploy))
    expect([scale(3), scale(1, 3)]).toEqual([3, 3])
  })

  it("gets its further servers once it has max_replicas_per_node", () => {
    const { cluster, scale } = deployed(postgres(volumes))
    scale(3)
    cluster.updateService("shop_db", (spec) => ({
      ...spec,
      TaskTemplate: { ...spec.TaskTemplate, Placement: { MaxReplicas: 1 } },
    }))
    cluster.run("1m")
    expect(cluster.containers("shop_db")).toHaveLength(3)
  })
})

it.each<readonly [string, object]>([
  ["Redis", { image: "redis:7", volumes: ["/srv/cache:/data"] }],
  ["a database with a volume for each slot", postgres([`each:${target}`])],
  ["a database on a tmpfs", { ...postgres([]), volumes: [{ type: "tmpfs", target }] }],
])("%s can be scaled up", (_, db) => {
  expect(deployed(db).scale(3)).toBe(3)
})
