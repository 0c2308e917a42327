import { expect, test } from "vitest"
import { planFailure } from "../../../sim/actions/requested.ts"
import { Cluster } from "../../../sim/index.ts"

test("a fault targets all containers of a machine, or those selected by name, ID or service", () => {
  const cluster = new Cluster({ seed: "faults", managers: 1, workers: 0 })
  for (const [Name, Replicas] of [["web", 2] as const, ["db", 1] as const])
    cluster.createService({
      Name,
      TaskTemplate: { ContainerSpec: { Image: "nginx" } },
      Mode: { Replicated: { Replicas } },
    })
  cluster.converge()
  const containers = cluster.world.leader()?.engine.containers() ?? []
  const count = (name?: string) => {
    const faults = planFailure(cluster.world, "manager1", "oom", name)
    return "skipped" in faults ? faults.skipped : faults.length
  }
  const [first] = containers
  expect([count(), count("web"), count("db"), count(first?.Name), count(first?.Id.slice(0, 12))]).toEqual([
    3, 2, 1, 1, 1,
  ])
  expect(count("we")).toBe("no container we runs there")
})

test("engine-down marks a node as down, and recover makes it ready again", () => {
  const cluster = new Cluster({ seed: "engine", managers: 1, workers: 1 })
  const fail = (word: string) => {
    const faults = planFailure(cluster.world, "worker1", word)
    if ("skipped" in faults) throw new Error(faults.skipped)
    for (const input of faults) cluster.apply(input)
  }
  const state = () => cluster.node("worker1").Status.State
  cluster.converge()
  fail("engine-down")
  cluster.runUntil(() => state() === "down", { within: 60_000 })
  fail("recover")
  cluster.runUntil(() => state() === "ready", { within: 60_000 })
})
