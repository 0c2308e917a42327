import { describe, expect, it } from "vitest"
import { Cluster } from "../../../../sim/index.ts"

const web = (replicas: number) => ({ text: `services: { web: { image: nginx, deploy: { replicas: ${replicas} } } }` })

const events = {
  crashes: (cluster: Cluster) => cluster.crash(cluster.leader()),
  freezes: (cluster: Cluster) => cluster.freeze(cluster.leader()),
  "is cut off": (cluster: Cluster) => cluster.isolate(cluster.leader()),
  "shuts down": (cluster: Cluster) => cluster.stop(cluster.leader()),
}

function hasNewLeader(cluster: Cluster, old: string | undefined): boolean {
  const leader = cluster.leader()
  return leader !== undefined && leader !== old
}

describe.each([1, 2, 3])("with seed %i", (seed) => {
  it.each(Object.entries(events))(
    "a deploy after the leader %s uses all other nodes, and does not wait for it",
    (_, event) => {
      const cluster = new Cluster({ seed, managers: 3, workers: 3 })
      cluster.run("10s")
      const old = cluster.leader()
      event(cluster)
      cluster.runUntil(() => hasNewLeader(cluster, old))
      const elected = cluster.now

      cluster.deploy(web(5), "s")
      cluster.runUntil(() => cluster.tasks("s_web").filter(({ NodeID }) => NodeID).length === 5)
      expect(cluster.now - elected).toBeLessThan(3_000)
      expect(new Set(cluster.tasks("s_web").map((task) => cluster.hostOf(task))).size).toBe(5)
    },
  )

  it("a scaling during a handover also uses the former leader", () => {
    const cluster = new Cluster({ seed, managers: 3, workers: 3 })
    cluster.deploy(web(0), "s")
    cluster.transferLeadership()
    cluster.scale("s_web", 12)
    cluster.converge()
    const hosts = cluster.containers("s_web").map(({ host }) => host)
    expect(cluster.world.hosts.map(({ name }) => hosts.filter((host) => host === name).length)).toEqual([
      2, 2, 2, 2, 2, 2,
    ])
  })
})

describe("a drain right after an election", () => {
  const file = `services:
  db: { image: alpine, command: sleep 1d, volumes: ["data:/data"], deploy: { labels: { drydock.volume: follow } } }
volumes: { data: }`

  /** Its new leader has marked all nodes as unknown, and `late` cannot register yet. */
  function electing(late: string) {
    const cluster = new Cluster({ seed: 1, managers: 3, workers: 1 })
    for (const name of ["manager2", "manager3", "worker1"]) cluster.pause(name)
    cluster.deploy({ text: file }, "s")
    cluster.converge()
    for (const name of ["manager2", "manager3", "worker1"]) cluster.activate(name)
    cluster.deploy(
      { text: web(3).text.replace("deploy: {", "deploy: { placement: { constraints: [node.role==manager] },") },
      "w",
    )
    cluster.converge()

    cluster.freeze(late)
    cluster.transferLeadership()
    cluster.runUntil(() => cluster.nodes().some(({ Status }) => Status.State === "unknown"))
    return cluster
  }

  it("has a plan that names the volume, although its target has yet to register", () => {
    const cluster = electing("worker1")
    cluster.run("1s")
    cluster.drain("manager2")
    cluster.drain("manager3")
    const { ID: name, Version, Spec } = cluster.node("manager1")
    const drain = { op: "node.update", name, version: Version.Index, spec: { ...Spec, Availability: "drain" } } as const
    expect(cluster.request({ op: "plan", requests: [drain] }).Moves).toEqual([
      { Volume: "s_data", From: "manager1", To: "worker1" },
    ])
  })

  it("moves the volume to the least busy node, although others have registered earlier", () => {
    const cluster = electing("worker1")
    cluster.drain("manager1")
    cluster.run("2s")
    cluster.thaw("worker1")
    cluster.converge()
    expect(cluster.containers("s_db").map(({ host }) => host)).toEqual(["worker1"])
  })
})
