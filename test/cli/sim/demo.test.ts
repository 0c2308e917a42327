import { expect, it } from "vitest"
import { withDatabaseOnWorker } from "../../../cli/sim/demo.ts"
import { deploySpecs, readStack } from "../../../sim/cluster/stack.ts"
import { Cluster } from "../../../sim/index.ts"

it("the demo's database keeps its data when the leader crashes, and when its node is drained", () => {
  const cluster = new Cluster({ seed: 1, managers: 3, workers: 3 })
  const { specs } = readStack({ path: "examples/voting-app.yml" }, "shop")
  deploySpecs(withDatabaseOnWorker(specs, 3), (request) => cluster.request(request))
  cluster.converge()
  const [task = expect.unreachable()] = cluster.running("shop_db")
  cluster.exec(task, "echo cats > /var/lib/postgresql/data/vote")
  cluster.crash(cluster.leader() ?? "")
  cluster.converge()
  cluster.drain(cluster.hostOf(task) ?? "")
  cluster.converge()
  const [moved] = cluster.running("shop_db")
  expect(moved?.NodeID).not.toBe(task.NodeID)
  expect(cluster.exec(moved, "cat /var/lib/postgresql/data/vote").stdout).toBe("cats\n")
})
