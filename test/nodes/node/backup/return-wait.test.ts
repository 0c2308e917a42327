import * as Result from "effect/Result"
import { describe, expect, it } from "vitest"
import { minutes, seconds } from "../../../../core/instant.ts"
import { complete } from "../../../../core/work.ts"
import { networkRecords } from "../../../../nodes/manager/dispatcher/network-records.ts"
import { createBackup } from "../../../../nodes/node/backup/create.ts"
import { encodeHeader } from "../../../../nodes/node/backup/format.ts"
import { sentence } from "../../../../nodes/protocol/history.ts"
import { Cluster } from "../../../../sim/index.ts"
import { backUp } from "../../../scheduler/volumes/volume-cluster.ts"

const file = `services:
  billing:
    image: nginx
    deploy: { placement: { constraints: [node.hostname != manager1] } }`

const recoveries: Readonly<Record<string, (cluster: Cluster) => () => void>> = {
  "restored the backup of": (cluster) => {
    const restore = backUp(cluster)
    return () => restore(seconds(1))
  },
  "forced a new cluster": (cluster) => () => void cluster.init("manager1", { forceNewCluster: true }),
}

describe.each(Object.entries(recoveries))("after a manager has %s", (words, prepare) => {
  /** A cluster 45 s after the recovery, in which the node of the only task is cut off from the manager. */
  function recovered() {
    const cluster = new Cluster({ seed: 1, managers: 1, workers: 2 })
    cluster.deploy({ text: file }, "shop")
    cluster.converge()
    const [task] = cluster.tasks("shop_billing")
    const silent = cluster.nodes().find(({ ID }) => ID === task?.NodeID)?.Description.Hostname ?? ""
    prepare(cluster)()
    cluster.isolate(silent)
    cluster.run(seconds(45))

    const copies = (): number => cluster.containers("shop_billing").length
    const getsTraffic = (): boolean =>
      networkRecords(
        cluster.world.bestStore() ?? expect.unreachable(),
        cluster.world.bestStore()?.get("tasks", task?.ID ?? "")?.NetworksAttachments?.[0]?.NetworkID ??
          expect.unreachable(),
      ).some((record) => record.kind === "endpoint" && record.taskId === task?.ID && (record.isActive || record.lost))
    return { cluster, silent, task, copies, getsTraffic }
  }

  it("a silent node keeps its task without traffic, and gets that back when it returns", () => {
    const { cluster, task, copies, getsTraffic } = recovered()
    cluster.run(minutes(3))
    expect([copies(), getsTraffic()]).toEqual([1, false])

    cluster.heal()
    cluster.run(minutes(5))
    expect([copies(), getsTraffic()]).toEqual([1, true])
    expect(cluster.tasks("shop_billing").map(({ ID }) => ID)).toEqual([task?.ID])
  })

  it("the task is replaced after five minutes", () => {
    const { cluster, copies, getsTraffic } = recovered()
    cluster.run(seconds(280))
    expect([copies(), getsTraffic()]).toEqual([2, false])
  })

  it("the wait outlasts a restart of the manager", () => {
    const { cluster, copies } = recovered()
    cluster.crash("manager1")
    cluster.start("manager1")
    cluster.run(minutes(2))
    expect(copies()).toBe(1)
  })

  it.each(["drain", "removeNode"] as const)("%s ends the wait at once", (end) => {
    const { cluster, silent, copies } = recovered()
    cluster[end](silent)
    cluster.run(seconds(15))
    expect(copies()).toBe(2)
  })

  it("a node that has returned is down after the usual time", () => {
    const { cluster, silent, copies } = recovered()
    cluster.heal()
    cluster.run(seconds(30))
    cluster.isolate(silent)
    cluster.run(seconds(40))
    expect(copies()).toBe(2)
  })

  it("the history says so", () => {
    const { Events } = recovered().cluster.request({ op: "history", limit: 100 })
    expect(Events.map((one) => sentence(one)).join("\n")).toContain(`manager1 ${words}`)
  })
})

describe("after a restore at another address", () => {
  function restored() {
    const cluster = new Cluster({ seed: 1, managers: 1, workers: 1 })
    cluster.deploy({ text: file }, "shop")
    cluster.converge()
    const { header, snapshot } = Result.getOrThrow(complete(createBackup(cluster.world.bestStore(), 0)))
    const backup = Buffer.concat([encodeHeader(header), snapshot]).toString("base64")
    const worker = cluster.tasks("shop_billing")[0]?.NodeID ?? expect.unreachable()
    cluster.crash("manager1")
    cluster.addHost("new1")
    cluster.apply({ type: "restore", host: "new1", request: { listenAddr: "", advertiseAddr: "" }, backup })
    cluster.run(seconds(45))
    return { cluster, worker, copies: (): number => cluster.containers("shop_billing").length }
  }

  it("a task that runs on gets a second copy only after five minutes", () => {
    const { cluster, copies } = restored()
    cluster.run(minutes(3))
    expect(copies()).toBe(1)
    cluster.run(minutes(2))
    expect(copies()).toBe(2)
  })

  it("the task of a lost node is replaced as soon as that node is removed, which needs no force", () => {
    const { cluster, worker, copies } = restored()
    cluster.crash("worker1")
    cluster.request({ op: "node.remove", name: worker, force: false })
    cluster.run(seconds(15))
    expect(copies()).toBe(1)
  })
})
