import { expect, it } from "vitest"
import { Cluster } from "../../../../sim/index.ts"

it.each([
  ["drydock", 0],
  ["swarm", 1],
] as const)(
  "as %s, a removed stack lists %i tasks of a node that is down, and that node keeps its own",
  (orchestrator, count) => {
    const cluster = new Cluster({ seed: 1, managers: 1, workers: 1, orchestrator })
    const web = { image: "nginx:1.27", deploy: { placement: { constraints: ["node.role == worker"] } } }
    cluster.deploy({ text: JSON.stringify({ services: { web } }) }, "shop")
    cluster.converge()
    cluster.crash("worker1")
    cluster.run("1m")
    const label = ["com.docker.stack.namespace=shop"]
    const onNodes = (more = {}) =>
      cluster.request({ op: "task.list", filters: { label, ...more } }).filter(({ NodeID }) => NodeID)
    expect(onNodes()).toHaveLength(1)

    cluster.request({ op: "service.remove", name: "shop_web" })
    cluster.run("10s")
    expect(onNodes()).toHaveLength(count)
    expect(onNodes({ node: ["worker1"] })).toHaveLength(1)
    expect(onNodes({ "desired-state": ["remove"] })).toHaveLength(1)
  },
)
