// docs/reference/volumes.md, "Reserved capacity beside the data", for a stack's service with data in a host folder.

import { describe, expect, it } from "vitest"
import { Cluster } from "../../../../sim/index.ts"

const reserving = (memory: string) => ({ resources: { reservations: { memory } } })

const postgres = {
  image: "postgres:17-alpine",
  environment: { POSTGRES_PASSWORD: "example" },
  volumes: ["/srv/db:/var/lib/postgresql/data"],
}

/** "db" and two replicas of "web" run on manager1, which has 8 GiB. Its worker is empty. */
function shop(service: object = postgres) {
  const cluster = new Cluster({ seed: 1, managers: 1, workers: 1 })
  function deploy(memory: string): void {
    const db = { ...service, deploy: reserving(memory) }
    const web = { image: "nginx:alpine", deploy: { ...reserving("2G"), replicas: 2 } }
    cluster.deploy({ text: JSON.stringify({ services: { db, web } }) }, "shop")
    cluster.run("1m")
  }
  const hostsOf = (key: string) => cluster.containers(`shop_${key}`).map(({ host }) => host)
  cluster.pause("worker1")
  deploy("2G")
  cluster.activate("worker1")
  return { cluster, deploy, hostsOf }
}

describe("an update that reserves more for a database in a host folder", () => {
  it("keeps the old task and says why if the node is too small, and restarts that after a crash", () => {
    const { cluster, deploy, hostsOf } = shop()
    const [old] = cluster.running("shop_db")
    deploy("12G")
    expect(cluster.running("shop_db").map(({ ID }) => ID)).toEqual([old?.ID])
    expect(cluster.tasks("shop_db").find(({ Status }) => Status.State === "rejected")?.Status.Err).toContain(
      "manager1 has the task's data, but cannot hold the new task (insufficient resources on 1 node)",
    )

    cluster.failTask(old)
    cluster.run("1m")
    expect(hostsOf("db")).toEqual(["manager1"])
  })

  it("gets its capacity from others", () => {
    const { cluster, deploy, hostsOf } = shop()
    deploy("6G")
    expect([hostsOf("db"), hostsOf("web").sort(), cluster.service("shop_db").UpdateStatus?.State]).toEqual([
      ["manager1"],
      ["manager1", "worker1"],
      "completed",
    ])
  })
})

it("others are evicted for an application that reserves more, so that it stays with its host folder", () => {
  const { deploy, hostsOf } = shop({ image: "nginx:alpine", volumes: ["/srv/uploads:/uploads"] })
  deploy("6G")
  expect([hostsOf("db"), hostsOf("web").sort()]).toEqual([["manager1"], ["manager1", "worker1"]])
})
