import { describe, expect, it } from "vitest"
import { Cluster, RequestError, TimeoutError } from "../../../sim/index.ts"

function settled(managers = 1) {
  const cluster = new Cluster({ seed: 1, managers, workers: 2 })
  cluster.deploy({ text: "services: { web: { image: 'nginx:1.27', deploy: { replicas: 2 } } }" }, "s")
  cluster.converge()
  return cluster
}

/** Overwrites every value within an object. */
function scribble(value: unknown): void {
  if (typeof value !== "object" || value === null) return
  for (const [key, member] of Object.entries(value)) {
    scribble(member)
    Reflect.set(value, key, "scribbled")
  }
}

describe("objects", () => {
  it("that the cluster returns are copies", () => {
    const cluster = settled()
    const everything = () => [
      cluster.nodes(),
      cluster.node("worker1"),
      cluster.services(),
      cluster.service("s_web"),
      cluster.tasks(),
      cluster.running(),
      cluster.events,
      cluster.request({ op: "service.list", filters: {}, status: false }),
      cluster.request({ op: "task.list", filters: {} }),
    ]
    const before = JSON.stringify(everything())
    scribble(everything())
    expect(JSON.stringify(everything())).toBe(before)
  })

  it("that the cluster takes are copied", () => {
    const cluster = settled()
    const spec = { Name: "own", Labels: { a: "b" }, TaskTemplate: { ContainerSpec: { Image: "redis", Env: ["A=b"] } } }
    cluster.createService(spec)
    scribble(spec)
    expect(JSON.stringify(cluster.service("own"))).not.toContain("scribbled")
  })

  it("can be changed in place in the callback of an update", () => {
    const cluster = settled()
    cluster.updateService("s_web", (spec) => {
      Object.assign(spec.TaskTemplate.ContainerSpec ?? {}, { Image: "nginx:nosuch" })
      return spec
    })
    expect(() => cluster.converge()).toThrow("its update is paused")
    expect(cluster.running("s_web").map(({ Spec }) => Spec.ContainerSpec?.Image)).toEqual(["nginx:1.27", "nginx:1.27"])
  })
})

it("nodes have the manager status that the Engine API reports", () => {
  const cluster = settled(3)
  const dead = ["manager1", "manager2"].find((name) => name !== cluster.leader())
  cluster.crash(dead)
  cluster.run("5s")
  for (const node of cluster.nodes().filter(({ ManagerStatus }) => ManagerStatus)) {
    const { RaftID: _, ...ManagerStatus } = node.ManagerStatus ?? {}
    expect(cluster.request({ op: "node.inspect", name: node.ID })).toHaveProperty("ManagerStatus", ManagerStatus)
  }
  expect(cluster.node(cluster.leader()).ManagerStatus?.Leader).toBe(true)
  expect(cluster.node(dead).ManagerStatus?.Reachability).toBe("unreachable")
})

it("a duration can be written as in a compose file", () => {
  const cluster = settled()
  const { now } = cluster
  cluster.run("1m30s")
  expect(cluster.now - now).toBe(90_000)
  expect(() => cluster.runUntil(() => false, { within: "1s" })).toThrow(TimeoutError)
  expect(cluster.now - now).toBeLessThanOrEqual(91_000)
})

it("a one-way cut leaves the other direction open", () => {
  const cluster = settled()
  cluster.cut("worker1", "worker2", { oneWay: true })
  const { network } = cluster.world
  expect([network.connected("worker1", "worker2"), network.connected("worker2", "worker1")]).toEqual([false, true])
})

it("deploy returns Docker's warnings", () => {
  const warnings = settled().deploy({ text: "services: { db: { image: redis, restart: always } }" }, "t")
  expect(warnings).toEqual(["Ignoring unsupported options: restart"])
})

describe("a mistake is refused in a sentence:", () => {
  const cluster = settled()
  const [task] = cluster.running("s_web")
  const spec = { Name: "x", TaskTemplate: { ContainerSpec: { Image: "redis" } } }
  it.each<[keyof Cluster, ReadonlyArray<unknown>, string]>([
    ["runUntil", [async () => false], "must not be async"],
    ["runUntil", [() => []], "an array, which is always true"],
    ["runUntil", [true], "takes a function, not true"],
    ["runUntil", [() => false, { within: "soon" }], 'a duration such as "30s", not "soon"'],
    ["runUntil", [() => false, { within: Number.NaN }], "not NaN"],
    ["runUntil", [() => false, 500], "takes its options as an object"],
    ["converge", [{ timeout: 5 }], "unknown option timeout of converge"],
    ["run", ["5"], 'not "5"'],
    ["run", [Number.POSITIVE_INFINITY], "would never return"],
    ["cut", ["worker1", "worker2", { oneway: true }], "did you mean oneWay?"],
    ["cut", ["worker1", "worker1"], "two different hosts"],
    ["crash", [undefined], "expected the name of a host, not undefined"],
    ["isolate", [task], "expected the name of a host"],
    ["drain", [undefined], "expected the name of a host"],
    ["failTask", [undefined], "expected a task"],
    ["failTask", [{ ...task, Status: { State: "failed" } }], "does not run"],
    ["exec", ["s_web", "ls"], "expected a task"],
    ["hostOf", ["s_web"], "expected a task"],
    ["updateService", ["s_web", () => undefined], "must return the new spec"],
    ["updateService", ["s_web", async (given: unknown) => given], "not a promise"],
    ["createService", [{ ...spec, Mode: { Replicated: { replicas: 3 } } }], "no field Mode.Replicated.replicas"],
    ["join", ["worker1", "master"], "manager or worker"],
    ["promote", ["worker1", "worker2"], 'promote takes one node, but also got "worker2"'],
    ["removeService", ["a", "b"], "removeService takes one service"],
    ["deploy", [{ text: "services: {}" }, "s", {}, { assume: true }], "deploy takes one object of options"],
    ["converge", [{}, { within: "1s" }], "converge takes one object of options"],
    ["running", ["a", "b"], "running takes one service"],
    ["addHost", ["big", { cores: 8 }], "unknown option cores"],
    ["deploy", [{ text: "services: {}" }], "the name of a stack"],
    ["deploy", [{ text: "services: {}" }, "s", { environment: {} }], "unknown option environment"],
  ])("%s (%#)", (method, args, message) => {
    expect(() => Reflect.apply(cluster[method] as () => void, cluster, args)).toThrow(message)
  })

  it("a value of the wrong type in a spec, as the Engine API refuses it", () => {
    const wrong = JSON.parse(JSON.stringify({ ...spec, Mode: { Replicated: { Replicas: "3" } } }))
    expect(() => cluster.createService(wrong)).toThrow(RequestError)
  })
})
