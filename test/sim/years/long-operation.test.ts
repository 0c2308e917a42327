import { describe, expect, it } from "vitest"
import { Cluster } from "../../../sim/index.ts"

describe("a node that is down", () => {
  it.each(["crash", "hangEngine"] as const)("frees its addresses 24 hours after a %s, whoever leads", (fault) => {
    const cluster = new Cluster({ seed: 1, managers: 3, workers: 2 })
    const text = `
services: {web: {image: nginx, deploy: {replicas: 8, placement: {constraints: [node.role == worker]}}}}
networks: {default: {ipam: {config: [{subnet: 10.9.0.0/28}]}}}`
    cluster.deploy({ text }, "app")
    cluster.converge()
    const onWorker2 = () => cluster.containers("app_web").filter(({ host }) => host === "worker2")
    cluster[fault]("worker1")
    for (const span of ["12h", "11h50m"]) {
      cluster.skip(span)
      cluster.labelNode("worker1", { span })
      cluster.transferLeadership()
    }
    cluster.run("1m")
    expect(onWorker2().length).toBeLessThan(8)
    cluster.skip("15m")
    expect(onWorker2()).toHaveLength(8)
  })
})

describe.each(["replicated-job", "global-job"])("a %s", (mode) => {
  function job(command: string, { limit = 5, policy = "{}" } = {}) {
    const cluster = new Cluster({ seed: 1, managers: 1, workers: 0 })
    const counts = { starts: 0, containers: 0 }
    cluster.world.listen((_, { Type, Action }) => {
      if (Type !== "container") return
      if (Action === "start") counts.starts++
      if (Action === "create") counts.containers++
      if (Action === "destroy") counts.containers--
    })
    cluster.updateSwarm((spec) => ({ ...spec, Orchestration: { TaskHistoryRetentionLimit: limit } }))
    const deploy = `{mode: ${mode}, restart_policy: ${policy}}`
    cluster.deploy({ text: `services: {job: {image: busybox, command: ["${command}"], deploy: ${deploy}}}` }, "app")
    cluster.run("3m")
    return { cluster, counts }
  }

  it("that keeps failing keeps five tasks and containers", () => {
    const { cluster, counts } = job("false")
    expect(counts.starts).toBeGreaterThan(20)
    expect(cluster.tasks()).toHaveLength(5)
    expect(counts.containers).toBeLessThanOrEqual(5)
  })

  it("that is run again and again keeps its last five runs", () => {
    const { cluster, counts } = job("true")
    for (let ForceUpdate = 1; ForceUpdate < 10; ForceUpdate++) {
      cluster.updateService("app_job", (spec) => ({ ...spec, TaskTemplate: { ...spec.TaskTemplate, ForceUpdate } }))
      cluster.converge()
    }
    expect(counts).toEqual({ starts: 10, containers: 5 })
  })

  it.each([
    ["true", "{}", 1],
    ["false", "{condition: none}", 1],
    ["false", "{max_attempts: 7}", 8],
  ])(
    "of `%s` with the policy %s starts %i times, also without a history and after a reboot",
    (command, policy, starts) => {
      const { cluster, counts } = job(command, { limit: 0, policy })
      cluster.crash("manager1")
      cluster.start("manager1")
      cluster.run("1m")
      expect(counts.starts).toBe(starts)
    },
  )
})

describe("a request that arrives again after it was answered", () => {
  function repeating(): Cluster {
    const cluster = new Cluster({ seed: 1, managers: 3, workers: 0 })
    for (let i = 0; i < 3; i++)
      cluster.act({ do: "messages", message: "request", effect: "duplicate", count: 10, late_ms: 20_000 })
    return cluster
  }

  it.each(["worker", "manager"] as const)("adds no second %s", (role) => {
    const cluster = repeating()
    cluster.addHost("new")
    cluster.join("new", role)
    cluster.run("1m")
    expect(cluster.nodes()).toHaveLength(4)
  })

  it("adds no node after the first was removed", () => {
    const cluster = repeating()
    cluster.addHost("new")
    cluster.join("new", "worker")
    cluster.request({ op: "node.remove", name: "new", force: true })
    cluster.run("1m")
    expect(cluster.nodes()).toHaveLength(3)
  })

  it("does not bring back what was removed since, whether it had succeeded or was refused", () => {
    const cluster = repeating()
    const at = cluster.leader() === "manager1" ? "manager2" : "manager1"
    const spec = { Name: "web", TaskTemplate: { ContainerSpec: { Image: "nginx" } } }
    cluster.request({ op: "service.create", spec }, { at })
    expect(() => cluster.request({ op: "service.create", spec }, { at })).toThrow("already exists")
    cluster.removeService("web")
    cluster.run("1m")
    expect(cluster.services()).toEqual([])
  })
})
