import { mkdtempSync, rmSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import * as Result from "effect/Result"
import fc from "fast-check"
import { afterAll, afterEach, describe, expect, it, vi } from "vitest"
import { replayFile } from "../../../cli/watch/replay.ts"
import { Cluster, type ClusterOptions, TimeoutError } from "../../../sim/index.ts"
import { randomRuns } from "../../support/runs.ts"

const checked = "{ image: nginx, deploy: { replicas: 2 }, healthcheck: { test: 'true', interval: 1s, timeout: 1s } }"

function settled(service = checked, options: Partial<ClusterOptions> = {}) {
  const cluster = new Cluster({ seed: 1, managers: 3, workers: 2, ...options })
  cluster.deploy({ text: `services: { a: ${service} }` }, "s")
  cluster.converge()
  return cluster
}

const followers = (cluster: Cluster) => ["manager1", "manager2", "manager3"].filter((name) => name !== cluster.leader())
const ids = (cluster: Cluster) => cluster.running("s_a").map(({ ID }) => ID)

function timeOfWrite(cluster: Cluster): number {
  const { now } = cluster
  cluster.request({ op: "config.create", spec: { Name: `c${now}`, Data: "eA==" } }, { at: cluster.leader() ?? "" })
  return cluster.now - now
}

describe("a frozen leader", () => {
  it("is replaced, believes that it leads until it is thawed, and then follows", () => {
    const cluster = settled()
    const old = cluster.leader()
    cluster.freeze(old)
    expect(cluster.raft().canCommit).toBe(false)
    cluster.run("3s")
    expect(cluster.raft().members.filter(({ role }) => role === "leader")).toHaveLength(2)
    cluster.createConfig("meanwhile", "x")
    cluster.thaw(old)
    cluster.converge()
    const { members, leader, elections } = cluster.raft()
    expect(members.find(({ name }) => name === old)).toMatchObject({ role: "follower", leader })
    expect(elections.map((election) => election.leader)).toEqual([old, leader])
  })
})

it.each(["1h", "-1h"] as const)("a step of every clock by %s replaces no task, and shows in timestamps", (step) => {
  const cluster = settled()
  const before = ids(cluster)
  for (const { name } of cluster.world.hosts) cluster.stepClock(name, step)
  cluster.run("1m")
  expect(ids(cluster)).toEqual(before)
  cluster.scale("s_a", 3)
  const { now } = cluster
  cluster.converge()
  expect(cluster.now - now).toBeLessThan(10_000)
  expect(Date.parse(cluster.service("s_a").UpdatedAt) - now).toBeCloseTo(step === "1h" ? 3_600_000 : -3_600_000, -2)
})

describe("a disk", () => {
  it("that is slow on both followers delays every write", () => {
    const cluster = settled()
    for (const name of followers(cluster)) cluster.setDisk(name, { fsync: "200ms" })
    expect(timeOfWrite(cluster)).toBeGreaterThan(200)
  })

  it("that is full on both followers stops writes until it is repaired", () => {
    const cluster = settled()
    for (const name of followers(cluster)) cluster.setDisk(name, { full: true })
    expect(cluster.raft().canCommit).toBe(false)
    expect(() => cluster.createConfig("lost", "x")).toThrow()
    expect(() => cluster.converge()).toThrow(TimeoutError)
    cluster.recover()
    cluster.converge()
    expect(cluster.createConfig("kept", "x")).not.toBe("")
  })
})

describe("a link", () => {
  it("with latency delays writes until it is healed", () => {
    const cluster = settled()
    const [first, second] = followers(cluster)
    for (const name of [first, second]) cluster.setLink(cluster.leader(), name, { latency: "100ms" })
    expect(timeOfWrite(cluster)).toBeGreaterThanOrEqual(200)
    cluster.healLink(cluster.leader(), first)
    cluster.run("1s")
    expect(timeOfWrite(cluster)).toBeLessThan(50)
  })

  it("with loss loses messages until the network is healed", () => {
    const cluster = settled()
    const { counts } = cluster.world.network
    cluster.setLink("manager1", "manager2", { loss: 0.5 })
    cluster.setLink("manager1", "manager3", { loss: 0.5 })
    cluster.run("5s")
    const { lost } = counts
    cluster.heal()
    cluster.run("5s")
    expect([lost > 0, counts.lost]).toEqual([true, lost])
  })

  it("of an isolated host can be healed alone", () => {
    const cluster = settled()
    cluster.isolate("worker1")
    cluster.healLink("worker1", "manager2")
    const { network } = cluster.world
    expect(["manager1", "manager2"].map((name) => network.connected("worker1", name))).toEqual([false, true])
  })
})

it("a partition leaves the leadership to the majority", () => {
  const cluster = settled()
  const majority = followers(cluster)
  cluster.partition([cluster.leader(), "worker1"], [...majority, "worker2"])
  cluster.converge()
  expect(majority).toContain(cluster.leader())
  expect(cluster.node("worker1").Status.State).toBe("down")
})

describe("a task", () => {
  it.each<[string, (cluster: Cluster, task: ReturnType<Cluster["running"]>[0] | undefined) => void, RegExp]>([
    ["exits", (cluster, task) => cluster.failTask(task, { exitCode: 7 }), /non-zero exit \(7\)/],
    ["runs out of memory", (cluster, task) => cluster.oomKill(task), /non-zero exit \(137\)/],
    ["hangs", (cluster, task) => cluster.hangTask(task), /^$|unhealthy/],
    ["becomes unhealthy", (cluster, task) => cluster.markUnhealthy(task), /^$|unhealthy/],
  ])("that %s is replaced", (_, strike, error) => {
    const cluster = settled()
    const [task] = cluster.running("s_a")
    strike(cluster, task)
    cluster.converge()
    expect(ids(cluster)).not.toContain(task?.ID)
    expect(cluster.tasks("s_a").find(({ ID }) => ID === task?.ID)?.Status.Err ?? "").toMatch(error)
  })

  it("that hangs gets no new connections once it is unhealthy, however long it takes to stop", () => {
    const ignoresStop = "image: busybox, command: sh -c 'echo hi >index.html; httpd -f; true', stop_grace_period: 1m"
    const cluster = settled(checked.replace("image: nginx", `${ignoresStop}, ports: ["80:80"]`))
    const [task] = cluster.running("s_a")
    cluster.hangTask(task)
    cluster.run("10s")

    const traffic = cluster.traffic("http://localhost/", { rate: 2 })
    cluster.run("30s")
    expect(traffic.stop()).toMatchObject({ failed: 0, good: expect.toSatisfy((count) => count > 50) })
    expect(ids(cluster)).toContain(task?.ID)
  })

  it("that hangs without a health check is never replaced, and converge says so", () => {
    const cluster = settled("{ image: nginx }")
    const [task] = cluster.running("s_a")
    expect(cluster.exec(task, "curl -s localhost").exitCode).toBe(0)
    cluster.hangTask(task)
    expect(() => cluster.converge()).toThrow(/^s_a\.1 on \w+ hangs, but the managers list it as running/)
  })

  it("has its logs and its use of CPU and memory", () => {
    const cluster = settled("{ image: alpine, command: sh -c 'echo ahoy; echo oh >&2; while true; do true; done' }")
    const [task] = cluster.running("s_a")
    expect(cluster.logs("s_a")).toMatchObject([
      { task: "s_a.1", stream: "stdout", text: "ahoy" },
      { stream: "stderr", text: "oh" },
    ])
    expect(cluster.logs(task)).toEqual(cluster.logs("s_a"))
    expect(cluster.stats(task).cpu_ms).toBeGreaterThan(4_000)
    expect(cluster.stats(task).memoryBytes).toBeGreaterThan(0)
  })
})

describe("an engine", () => {
  const one = { managers: 1, workers: 0 }

  it("that cannot reach a registry rejects a new image until it can again", () => {
    const cluster = settled("{ image: nginx }", one)
    cluster.setRegistry("manager1", { reachable: false })
    cluster.createService({ Name: "db", TaskTemplate: { ContainerSpec: { Image: "redis" } } })
    expect(() => cluster.converge()).toThrow(/^db: 0 of 1 tasks running/)
    cluster.recover()
    cluster.converge()
  })

  it("fails the next start, and is slow when told so", () => {
    const cluster = settled("{ image: nginx }", one)
    cluster.failNext("manager1", "start")
    cluster.scale("s_a", 2)
    cluster.converge()
    expect(cluster.tasks("s_a").filter(({ Status }) => Status.Err?.includes("injected failure of start"))).toHaveLength(
      1,
    )
    cluster.slowEngine("manager1", 100)
    cluster.scale("s_a", 3)
    expect(cluster.converge()).toBeGreaterThan(3_000)
  })

  it("that hangs keeps its containers", () => {
    const cluster = settled("{ image: nginx }", one)
    const before = ids(cluster)
    cluster.hangEngine("manager1")
    cluster.run("3s")
    cluster.startEngine("manager1")
    cluster.converge()
    expect(ids(cluster)).toEqual(before)
  })
})

describe("a failure", () => {
  const folder = mkdtempSync(join(tmpdir(), "drydock-library-"))
  afterEach(() => vi.unstubAllEnvs())
  afterAll(() => rmSync(folder, { recursive: true }))

  it("starts with what is wrong, lists the steps, and names a recording that replays to that moment", async () => {
    vi.stubEnv("DRYDOCK_RECORDINGS", folder)
    const pinned = "{ image: nginx, deploy: { placement: { constraints: [node.hostname==worker1] } } }"
    const cluster = settled(pinned, { size: { NanoCPUs: 2e9 }, raftLimits: { snapshotInterval_entries: 5 } })
    cluster.drain("worker2")
    cluster.freeze("worker1")
    const message = String(Result.getOrThrow(Result.flip(Result.try(() => cluster.converge({ within: "30s" })))))
    expect(message).toMatch(
      /^TimeoutError: s_a: 0 of 1 tasks running.*steps:.*node update worker2 \(worker, drain\).*worker1 frozen/s,
    )
    const [, path = "", at] = /npx drydock watch --replay (\S+) --at (\d+)ms$/.exec(message) ?? []
    const { end, started } = await replayFile(path)
    expect([end.at, started + Number(at)]).toEqual([cluster.now, cluster.now])
  })

  const hosts = ["manager1", "manager2", "manager3", "worker1"]
  const host = fc.constantFrom(...hosts)
  const faults: Record<string, (cluster: Cluster, a: string, b: string) => void> = {
    crash: (cluster, a) => cluster.crash(a),
    start: (cluster, a) => cluster.start(a),
    freeze: (cluster, a) => cluster.world.host(a)?.running && cluster.freeze(a),
    thaw: (cluster, a) => cluster.thaw(a),
    full: (cluster, a) => a.startsWith("manager") && cluster.setDisk(a, { full: true }),
    torn: (cluster, a) => a.startsWith("manager") && cluster.setDisk(a, { torn: true, fsync: 80 }),
    clock: (cluster, a, b) => cluster.stepClock(a, a < b ? "10m" : "-10m"),
    link: (cluster, a, b) => a !== b && cluster.setLink(a, b, { latency: 300, loss: 0.3, oneWay: true }),
    write: (cluster, host) => {
      const spec = { Name: `c${cluster.now}`, Data: "eA==" }
      cluster.apply({ type: "request", host, request: { op: "config.create", spec } })
    },
  }

  it("is never left after recover, whatever the faults were, and their recording replays", async () => {
    const step = fc.record({ fault: fc.constantFrom(...Object.keys(faults)), a: host, b: host, wait: fc.nat(2_000) })
    await fc.assert(
      fc.asyncProperty(fc.array(step, { minLength: 4, maxLength: 20 }), async (steps) => {
        const cluster = settled(checked, { workers: 1 })
        for (const { fault, a, b, wait } of steps) {
          faults[fault]?.(cluster, a, b)
          cluster.run(wait)
        }
        cluster.recover()
        cluster.converge()
        const { end } = await replayFile(cluster.saveRecording(join(folder, "run.jsonl")).path)
        expect(end.at).toBe(cluster.now)
      }),
      { numRuns: randomRuns(60) },
    )
  })
})

it("a leader finishes its shutdown when it is also asked to transfer leadership", () => {
  const cluster = new Cluster({ seed: 1, managers: 3, workers: 0 })
  const leader = cluster.leader() ?? ""
  cluster.apply({ type: "stop", host: leader })
  cluster.apply({ type: "transfer-leadership", host: leader })
  cluster.run("5s")
  expect(cluster.world.host(leader)?.running).toBe(false)
})

it("tasks still count as running while no manager is up, and while the managers restart", () => {
  const cluster = settled("{ image: nginx, deploy: { placement: { constraints: [node.role==worker] } } }")
  for (const name of ["manager1", "manager2", "manager3"]) cluster.crash(name)
  expect(cluster.running("s_a")).toHaveLength(1)
  cluster.recover()
  expect(() => cluster.runUntil(() => cluster.running("s_a").length === 0, { within: "10s" })).toThrow(TimeoutError)
})

describe("a call that would be half ignored is refused, and leaves the cluster usable:", () => {
  const cluster = settled()
  const [task] = cluster.running("s_a")
  it.each<[string, ReadonlyArray<unknown>, string]>([
    ["heal", ["manager1"], "heal takes no host"],
    ["crash", ["worker1", "worker2"], "crash takes one host"],
    ["exec", [task, "id", { user: "nobody" }], "exec takes a task and a command"],
    ["logs", ["s_a", { tail: 1 }], "logs takes a service or a task"],
    ["transferLeadership", ["manager3"], "takes no host"],
    ["converged", ["s_a"], "converged takes its options as an object"],
    ["cut", ["worker1", "worker2", { oneWay: "false" }], "oneWay is true or false"],
    ["setDisk", ["worker1", { full: true }], "worker1 is not a manager"],
    ["partition", [["worker1"], []], "two or more lists"],
    ["labelNode", ["worker1", { ssd: true }], "label ssd must be a string"],
    ["addHost", [], "the name of a host must be a string"],
    ["createService", [{ Name: "x" }], "needs a TaskTemplate"],
    ["createSecret", ["x"], "the data must be a string"],
    ["request", [{ op: "nosuch" }], "no request with the op"],
    ["request", [{ op: "service.list" }], "needs filters"],
    ["updateSwarm", [(spec: object) => ({ ...spec, Nosuch: 1 })], "has no field Nosuch"],
    ["deploy", [{ text: "", path: "a.yml" }, "s"], "not both"],
  ])("%s %j", (method, args, why) => {
    expect(() => Reflect.apply(Reflect.get(cluster, method), cluster, args)).toThrow(why)
    expect(cluster.converge()).toBe(0)
  })
})

describe("a step that cannot work", () => {
  const cluster = settled("{ image: nginx }")

  it("is refused if it marks a task without a health check as unhealthy", () => {
    expect(() => cluster.act({ do: "unhealthy", service: "s_a" })).toThrow("the task has no health check")
    expect(() => cluster.markUnhealthy(cluster.running("s_a")[0])).toThrow("the task has no health check")
  })

  it("names its wrong field even if the value is not JSON", () => {
    const crash = (host: unknown) => () => Reflect.apply(cluster.act, cluster, [{ do: "crash", host }])
    const circle: Array<unknown> = []
    circle.push(circle)
    expect(crash(circle)).toThrow("the host of the action must be a string, not an object")
    expect(crash({ id: 1n })).toThrow('the host of the action must be a string, not {"id":"1n"}')
  })
})
