import { describe, expect, test } from "vitest"
import { seconds } from "../../../../core/instant.ts"
import { Cluster } from "../../../../sim/index.ts"

function clusterWithService(seed: string, replicas: number): Cluster {
  const cluster = new Cluster({ seed, managers: 1, workers: 3 })
  cluster.createService({
    Name: "web",
    TaskTemplate: {
      ContainerSpec: { Image: "nginx" },
      Placement: { Constraints: ["node.role == worker"] },
      RestartPolicy: { Delay: 0 },
    },
    Mode: { Replicated: { Replicas: replicas } },
  })
  cluster.converge()
  return cluster
}

const places = (cluster: Cluster): ReadonlyArray<string> =>
  cluster.running("web").map((task) => cluster.hostOf(task) ?? "")

describe("when the engine of a node stops while its host goes on", () => {
  test("the node is disconnected at once, its tasks are replaced elsewhere, and it gets tasks again when the engine returns", () => {
    const cluster = clusterWithService("engine stops", 3)
    cluster.stopEngine("worker1")
    cluster.run(seconds(1))
    expect(cluster.node("worker1").Status).toMatchObject({
      State: "disconnected",
      Message: expect.stringContaining("the engine does not answer: connect ECONNREFUSED"),
    })
    cluster.scale("web", 6)
    cluster.run(seconds(20))
    expect(cluster.node("worker1").Status.State).toBe("down")
    expect(places(cluster)).toHaveLength(6)
    expect(places(cluster)).not.toContain("worker1")
    cluster.startEngine("worker1")
    cluster.run(seconds(2))
    expect(cluster.node("worker1").Status.State).toBe("ready")
    cluster.scale("web", 9)
    cluster.converge()
    expect(places(cluster)).toContain("worker1")
    expect(
      cluster.world
        .host("worker1")
        ?.engine.containers()
        .filter(({ State }) => State.Status === "running"),
    ).toHaveLength(3)
  })

  test("tasks that run without it stay where they are, if it is back in time", () => {
    const cluster = clusterWithService("live restore", 3)
    const before = cluster.running("web").map(({ ID }) => ID)
    const host = cluster.world.host("worker2")
    host?.injectEngineFault({ kind: "down", runs: true })
    cluster.run(seconds(10))
    expect(cluster.node("worker2").Status.State).toBe("disconnected")
    host?.injectEngineFault({ kind: "up" })
    cluster.run(seconds(30))
    expect(cluster.running("web").map(({ ID }) => ID)).toEqual(before)
  })

  test("a task that has not begun there goes elsewhere at once", () => {
    const cluster = clusterWithService("not begun", 3)
    cluster.world.host("worker1")?.injectEngineFault({ kind: "slow", factor: 100 })
    cluster.scale("web", 6)
    cluster.runUntil(() => cluster.tasks("web").filter(({ Status }) => Status.State === "running").length === 5)
    cluster.world.host("worker1")?.injectEngineFault({ kind: "down", runs: true })
    cluster.run(seconds(5))
    expect(cluster.node("worker1").Status.State).toBe("disconnected")
    expect(places(cluster)).toHaveLength(6)
    expect(places(cluster).filter((name) => name === "worker1")).toHaveLength(1)
  })

  test("a node that starts without its engine still connects, and reports that the engine is down", () => {
    const cluster = clusterWithService("no engine at first", 3)
    cluster.crash("worker3")
    cluster.run(seconds(20))
    cluster.start("worker3")
    cluster.stopEngine("worker3")
    cluster.run(seconds(5))
    expect(cluster.node("worker3").Status.Message).toMatch(/^the engine does not answer/)
    cluster.startEngine("worker3")
    cluster.run(seconds(10))
    expect(cluster.node("worker3").Status.State).toBe("ready")
  })
})
