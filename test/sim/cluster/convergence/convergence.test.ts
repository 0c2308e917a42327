import fc from "fast-check"
import { describe, expect, it } from "vitest"
import { Cluster, ConvergenceError, TimeoutError } from "../../../../sim/index.ts"
import { randomRuns } from "../../../support/runs.ts"

const onePerWorker = "placement: { max_replicas_per_node: 1, constraints: [node.role==worker] }"
const web = `{ image: "nginx:1.27", deploy: { replicas: 2, ${onePerWorker} } }`

function deployed(service: string, { managers = 1, workers = 2 } = {}) {
  const cluster = new Cluster({ seed: 1, managers, workers })
  cluster.deploy({ text: `services: { a: ${service} }` }, "s")
  return cluster
}

function settled(service = web, size = {}) {
  const cluster = deployed(service, size)
  cluster.converge()
  return cluster
}

const containers = (cluster: Cluster) =>
  cluster.world.hosts.flatMap((host) => host.engine.containers().filter(({ State }) => State.Status === "running"))

const faults: Record<string, (cluster: Cluster, host: string) => void> = {
  crashes: (cluster, host) => cluster.crash(host),
  "shuts down": (cluster, host) => cluster.stop(host),
  "is isolated": (cluster, host) => cluster.isolate(host),
  "is cut off from the leader": (cluster, host) => cluster.cut(host, cluster.leader()),
  "cannot send to the leader": (cluster, host) => cluster.cut(host, cluster.leader(), { oneWay: true }),
  "cannot hear the leader": (cluster, host) => cluster.cut(cluster.leader(), host, { oneWay: true }),
  "loses its engine": (cluster, host) => cluster.stopEngine(host),
  "is removed": (cluster, host) => cluster.removeHost(host),
  "leaves the swarm": (cluster, host) => cluster.leave(host),
  "is drained": (cluster, host) => cluster.drain(host),
}

describe.each(Object.entries(faults))("when a worker %s", (_, strike) => {
  it("converge waits until its task runs elsewhere", () => {
    const cluster = settled(web, { workers: 3 })
    const victim = cluster.hostOf(cluster.running("s_a")[0]) ?? ""
    strike(cluster, victim)
    expect(cluster.converged()).toBe(false)
    expect(cluster.converge()).toBeGreaterThan(0)
    expect(cluster.running("s_a").map((task) => cluster.hostOf(task) === victim)).toEqual([false, false])
  })

  it("converge fails if its task has no other place, and says why", () => {
    const cluster = settled()
    strike(cluster, "worker1")
    expect(() => cluster.converge()).toThrow(/s_a: 1 of 2 tasks running; .*worker1/)
  })
})

it("a worker that gets no messages from the leader stays down, and returns once it does", () => {
  const cluster = settled()
  cluster.cut(cluster.leader(), "worker1", { oneWay: true })
  cluster.run("1m")
  for (let second = 0; second < 60; second++) {
    cluster.run("1s")
    expect(cluster.node("worker1").Status.State).toBe("down")
  }
  cluster.heal()
  cluster.converge()
  expect(cluster.node("worker1").Status.State).toBe("ready")
})

describe("converge waits", () => {
  it("for the replacement of a task that failed", () => {
    const cluster = settled()
    const [task] = cluster.running("s_a")
    cluster.failTask(task)
    expect(cluster.running("s_a")).toHaveLength(1)
    cluster.converge()
    expect(cluster.running("s_a").map(({ ID }) => ID === task?.ID)).toEqual([false, false])
  })

  it("for the tasks of a host that restarted before the managers missed it", () => {
    const cluster = settled()
    cluster.stop("worker1")
    cluster.start("worker1")
    expect(cluster.converge()).toBeGreaterThan(0)
    expect(containers(cluster)).toHaveLength(2)
  })

  it("until the containers of a removed stack, or of removed replicas, have stopped", () => {
    const cluster = settled('{ image: alpine, command: "sleep 1d", deploy: { replicas: 3 } }')
    cluster.scale("s_a", 1)
    cluster.converge()
    expect(containers(cluster)).toHaveLength(1)
    cluster.removeStack("s")
    cluster.converge()
    expect(containers(cluster)).toEqual([])
  })

  it("until a host that was cut off has come back and stopped its old task", () => {
    const cluster = settled(web, { workers: 3 })
    const victim = cluster.hostOf(cluster.running("s_a")[0])
    cluster.isolate(victim)
    cluster.converge()
    expect(containers(cluster)).toHaveLength(3)
    cluster.heal()
    cluster.converge()
    expect([containers(cluster).length, cluster.node(victim).Status.State]).toEqual([2, "ready"])
  })

  it("for a new leader when the old one is cut off", () => {
    const cluster = settled(web, { managers: 3 })
    const old = cluster.leader()
    cluster.isolate(old)
    cluster.converge()
    expect(cluster.leader()).not.toBe(old)
  })

  it("for a promotion", () => {
    const cluster = settled("{ image: nginx }")
    cluster.promote("worker1")
    cluster.converge()
    expect(cluster.node("worker1").ManagerStatus?.Reachability).toBe("reachable")
  })

  it("no longer when the cluster is stable, and does not count the verification", () => {
    const cluster = deployed(web)
    const begun = cluster.now
    const took = cluster.converge({ within: "4s" })
    expect(cluster.now - begun - took).toBeGreaterThan(4_800)
    const { now } = cluster
    expect([cluster.converged(), cluster.converge(), cluster.now]).toEqual([true, 0, now])
  })
})

describe("converge succeeds", () => {
  it.each([
    ["a job that is complete", "{ mode: replicated-job, replicas: 3 }", 3],
    ["a global job that is complete", "{ mode: global-job }", 3],
    ["a task that exited with 0 and is not restarted", "{ restart_policy: { condition: none } }", 1],
    ["a task that is restarted only on failure", "{ restart_policy: { condition: on-failure } }", 1],
    ["a global service that has done its work", "{ mode: global, restart_policy: { condition: none } }", 3],
  ])("for %s", (_, deploy, count) => {
    const cluster = settled(`{ image: alpine, command: "sleep 2", deploy: ${deploy} }`)
    expect(cluster.tasks("s_a").map(({ Status }) => Status.State)).toEqual(Array(count).fill("complete"))
  })

  it("for a global service without the node that is down", () => {
    const cluster = settled("{ image: nginx, deploy: { mode: global } }")
    cluster.crash("worker1")
    cluster.converge()
    expect(cluster.running("s_a")).toHaveLength(2)
  })

  it("after a rollback that was asked for", () => {
    const cluster = settled()
    cluster.deploy({ text: `services: { a: ${web.replace("1.27", "1.26")} }` }, "s")
    cluster.converge()
    const { ID, Version, Spec } = cluster.service("s_a")
    cluster.request({ op: "service.update", name: ID, version: Version.Index, spec: Spec, rollback: true })
    cluster.converge()
    expect(cluster.service("s_a").UpdateStatus?.State).toBe("rollback_completed")
  })
})

describe("converge fails, and says why,", () => {
  it.each([
    ["exits at every start", "{ image: alpine, command: sh -c 'exit 3' }", /non-zero exit \(3\)/],
    ["exits after three seconds", "{ image: alpine, command: sh -c 'sleep 3; exit 1' }", /s_a/],
    ["exits with 0 and is restarted for ever", "{ image: alpine, command: echo done }", /s_a/],
    [
      "exits within its monitoring period",
      "{ image: alpine, command: sh -c 'sleep 20; exit 1', deploy: { update_config: { monitor: 30s } } }",
      /s_a/,
    ],
    ["has no image", "{ image: nosuch/image }", /rejected: .*nosuch\/image/],
    [
      "fails its health check",
      "{ image: 'nginx:1.27', healthcheck: { test: 'wget -qO- localhost', interval: 2s, retries: 2 } }",
      /failed its health check on \w+: .*wget/,
    ],
    [
      "fits no node",
      "{ image: nginx, deploy: { mode: global, placement: { constraints: [node.labels.a==b] } } }",
      /no node/,
    ],
  ])("for a service that %s", (_, service, why) => {
    for (const within of [31_000, 33_500, 36_000]) {
      const cluster = deployed(service)
      expect(() => cluster.converge({ within })).toThrow(why)
      expect(() => cluster.runUntil(() => cluster.converged(), { within })).toThrow(TimeoutError)
    }
  })

  it.each(["{ mode: replicated-job, restart_policy: { max_attempts: 1 } }", "{ restart_policy: { condition: none } }"])(
    "at once when a failed task is not restarted: %s",
    (deploy) => {
      const cluster = deployed(`{ image: alpine, command: sh -c 'exit 3', deploy: ${deploy} }`)
      expect(() => cluster.converge({ within: Number.POSITIVE_INFINITY })).toThrow(ConvergenceError)
    },
  )

  it.each(["{ condition: on-failure }", "{ condition: none }", "{ max_attempts: 2 }"])(
    "for a server that exits with 0 when it is stopped as unhealthy: %s",
    (policy) => {
      const check = "healthcheck: { test: 'false', interval: 2s }"
      const cluster = deployed(`{ image: nginx, ${check}, deploy: { restart_policy: ${policy} } }`)
      expect(() => cluster.converge()).toThrow(/s_a: 0 of 1 tasks running.*failed its health check/)
    },
  )

  it("for a task that should always run, and has used up its attempts with exit code 0", () => {
    const cluster = deployed("{ image: alpine, deploy: { restart_policy: { max_attempts: 2 } } }")
    expect(() => cluster.converge()).toThrow("allows no further attempt")
  })

  it("for a slow crash loop, once the history shows it", () => {
    const cluster = deployed("{ image: alpine, command: sh -c 'sleep 30; exit 1' }")
    cluster.run("90s")
    expect(() => cluster.runUntil(() => cluster.converged())).toThrow(TimeoutError)
    expect(() => cluster.converge()).toThrow(/s_a: .*exited with code 1/)
  })

  it.each([{ loss: 0.999 }, { latency: "1h" }])("when a worker's link is as good as cut: %o", (link) => {
    const cluster = settled()
    cluster.setLink("worker1", "manager1", link)
    expect(() => cluster.converge()).toThrow("s_a: 1 of 2 tasks running")
  })

  it("when a cut separates a health check from the service that it calls", () => {
    const on = (host: string) => `deploy: { placement: { constraints: [node.hostname==${host}] } }`
    const check = "healthcheck: { test: 'nc -z -w 1 db 6379', interval: 10s, retries: 2 }"
    const cluster = settled(
      `{ image: nginx:alpine, ${check}, ${on("worker1")} }, db: { image: redis, ${on("worker2")} }`,
    )
    cluster.cut("worker1", "worker2")
    expect(() => cluster.converge()).toThrow(/s_a.*failed its health check/)
  })

  it("when the quorum is lost", () => {
    const cluster = settled(web, { managers: 3 })
    for (const name of ["manager1", "manager2", "manager3"]) if (name !== cluster.leader()) cluster.crash(name)
    expect(cluster.converged()).toBe(false)
    expect(() => cluster.converge()).toThrow("quorum lost: 1 of 3 managers reachable")
  })

  const release = (tag: string, action: string) => ({
    text: `services: { a: { image: "nginx:${tag}", deploy: { replicas: 2, update_config: { failure_action: ${action} } } } }`,
  })

  it("when an update is paused", () => {
    const cluster = settled("{ image: nginx }")
    cluster.deploy(release("nosuch", "pause"), "s")
    expect(() => cluster.converge()).toThrow(/s_a: its update is paused; .*nosuch/)
  })

  it("once for each update that was rolled back, unless the test expects that", () => {
    const cluster = settled("{ image: nginx }")
    cluster.deploy(release("nosuch", "rollback"), "s")
    cluster.runUntil(() => cluster.converged({ allowRollback: true }))
    expect(cluster.converged()).toBe(false)
    expect(() => cluster.converge()).toThrow("s_a: its update failed and was rolled back")
    cluster.converge()
    cluster.deploy(release("nosuch2", "rollback"), "s")
    cluster.converge({ allowRollback: true })
    expect(cluster.service("s_a").UpdateStatus?.State).toBe("rollback_completed")
  })
})

it("whatever the faults, a cluster that has converged stays as it is", () => {
  const hosts = ["manager1", "manager2", "manager3", "worker1", "worker2", "worker3"]
  const kinds = ["crash", "stop", "start", "isolate", "heal", "stopEngine", "startEngine", "drain", "activate"] as const
  const step = fc.record({ kind: fc.constantFrom(...kinds), host: fc.constantFrom(...hosts), wait: fc.nat(20_000) })
  let converged = 0
  fc.assert(
    fc.property(fc.array(step, { minLength: 1, maxLength: 4 }), (steps) => {
      const cluster = settled(web, { managers: 3, workers: 3 })
      try {
        for (const { kind, host, wait } of steps) {
          cluster.run(wait)
          if (!kind.endsWith("Engine") || cluster.world.host(host)?.running)
            cluster[kind](...((kind === "heal" ? [] : [host]) as [never]))
        }
        cluster.converge()
      } catch (error) {
        if (error instanceof TimeoutError || (error instanceof Error && error.name === "RequestError")) return
        throw error
      }
      converged++
      const state = () => [
        cluster.running("s_a").map(({ ID }) => ID),
        cluster.nodes().map(({ Status }) => Status.State),
      ]
      const before = state()
      expect(before[0]).toHaveLength(2)
      cluster.run("1m")
      expect(state()).toEqual(before)
    }),
    { numRuns: randomRuns(150) },
  )
  expect(converged).toBeGreaterThan(0)
})
