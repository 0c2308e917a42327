import { describe, expect, it, onTestFinished, vi } from "vitest"
import { RollCallAnswer } from "../../../../nodes/agent/roll-call.ts"
import { Alerts, alertLook_ms, messageOf } from "../../../../nodes/diagnosis/alerts.ts"
import { RollCall } from "../../../../nodes/manager/dispatcher/roll-call.ts"
import { Cluster } from "../../../../sim/cluster/cluster.ts"
import { listContainers } from "../../../../sim/cluster/containers.ts"
import { problemsOf as problemsIn } from "../../../../sim/cluster/problems.ts"
import { onWorker, Shop, server } from "../../../support/shop.ts"
import { expectTrueVerdict, type Upset } from "./scenarios/outcomes/upsets.ts"

const bad: Upset = {
  kind: "project",
  isFirst: false,
  life_s: 3,
  replicas: 1,
  order: "stop-first",
  event: "crash",
  after_ms: 1_000,
  lasts_ms: Number.POSITIVE_INFINITY,
  hasHandover: false,
}

describe.for(["project", "stack"] as const)("the release of a %s", (kind) => {
  it.for<[string, Partial<Upset>]>([
    ["crashes", {}],
    ["is cut off for six seconds", { event: "partition", lasts_ms: 6_000 }],
    ["is frozen while the leader changes", { event: "freeze", hasHandover: true }],
    ["crashes during the first deploy", { isFirst: true }],
  ])("with a bad version is not good if the host %s", ([, upset]) => expectTrueVerdict(1, { ...bad, kind, ...upset }))

  it.for(["label", "node rm"] as const)("with a good version stays after '%s'", (event) =>
    expectTrueVerdict(1, { ...bad, kind, life_s: undefined, event }),
  )
})

it("the check of verdicts fails if the leader takes silence for an answer", async () => {
  const { call } = RollCall.prototype
  const spy = vi.spyOn(RollCall.prototype, "call").mockImplementation(function (this: RollCall, now) {
    Object.assign(this, { hasConfirmed: () => true })
    call.call(this, now)
  })
  onTestFinished(() => spy.mockRestore())
  await expect(expectTrueVerdict(1, bad)).rejects.toThrow("converged")
})

const crashing = "sleep 3; exit 1"

/** A stack whose update has just started its first container. */
function updating(script: string, deploy = {}, options = {}) {
  const cluster = new Cluster({ seed: 1, managers: 1, workers: 1, ...options })
  const release = (command: string) => {
    const web = {
      image: "alpine",
      stop_signal: "SIGKILL",
      command: ["sh", "-c", command],
      deploy: { ...onWorker, ...deploy },
    }
    cluster.deploy({ text: JSON.stringify({ services: { web } }) }, "shop")
  }
  release("sleep 1d")
  cluster.converge()
  release(script)
  cluster.runUntil(() => cluster.running("shop_web").some(({ Spec }) => Spec.ContainerSpec?.Args?.includes(script)))
  return { cluster, state: () => cluster.service("shop_web").UpdateStatus?.State }
}

describe("an update", () => {
  it("is complete one round trip after its monitor period", () => {
    const { cluster, state } = updating("sleep 2d")
    cluster.run(4_900)
    expect(state()).toBe("updating")
    cluster.run(200)
    expect(state()).toBe("completed")
  })

  it("keeps and judges a task whose node returns before a replacement has found another", () => {
    const { cluster, state } = updating("sleep 2d")
    const [task] = cluster.running("shop_web")
    cluster.isolate("worker1")
    cluster.run("25s")
    expect(state()).toBe("updating")
    cluster.heal()
    cluster.converge()
    expect(state()).toBe("completed")
    expect(cluster.running("shop_web").map(({ ID }) => ID)).toEqual([task?.ID])
  })

  it("is not complete while a node sends heartbeats, but does not confirm", () => {
    const { cluster, state } = updating("sleep 2d")
    const spy = vi.spyOn(RollCallAnswer.prototype, "isDue").mockReturnValue(false)
    onTestFinished(() => spy.mockRestore())
    cluster.run("30s")
    expect(state()).toBe("updating")
    spy.mockRestore()
    cluster.run("2s")
    expect(state()).toBe("completed")
  })

  it("is complete in a simulation of Docker's swarm, although the host is silent", () => {
    const { cluster, state } = updating(crashing, {}, { orchestrator: "swarm" })
    cluster.isolate("worker1")
    cluster.run("6s")
    expect(state()).toBe("completed")
  })

  it("fails if its only task is lost, and the restart policy allows no other", () => {
    const { cluster, state } = updating(crashing, { restart_policy: { condition: "none" } })
    cluster.isolate("worker1")
    cluster.run("25s")
    expect(state()).toBe("paused")
  })

  it.for([
    [crashing, "paused"],
    ["sleep 2d", "completed"],
  ] as const)("to '%s' without restarts is %s if only the next leader learns of its task", ([script, end]) => {
    const { cluster, state } = updating(script, { restart_policy: { condition: "none" } }, { managers: 3 })
    cluster.isolate("worker1")
    cluster.run("6s")
    cluster.transferLeadership()
    cluster.run("2s")
    cluster.act({ do: "heal" })
    cluster.run("30s")
    expect(state()).toBe(end)
  })

  it("is not failed by a crash after the monitor period of an earlier replica", () => {
    const { cluster, state } = updating("sleep 2d", { replicas: 2, update_config: { delay: "20s" } })
    cluster.run("6s")
    cluster.failTask(cluster.running("shop_web").find(({ Slot }) => Slot === 1))
    cluster.converge()
    expect(state()).toBe("completed")
  })

  it.for([
    [crashing, "paused"],
    ["sleep 2d", "completed"],
  ] as const)(
    "of a global service to '%s' waits for its only node, also under a new leader, and is then %s",
    ([script, end]) => {
      const { cluster, state } = updating(script, { mode: "global" }, { managers: 3 })
      cluster.drain("worker1")
      cluster.run("20s")
      cluster.transferLeadership()
      cluster.run("20s")
      expect(state()).toBe("updating")
      cluster.activate("worker1")
      cluster.run("20s")
      expect(state()).toBe(end)
    },
  )
})

it("a release on a silent host does not become good when the next one replaces it", async () => {
  const shop = new Shop()
  shop.save({ web: { ...server, command: ["sh", "-c", crashing], deploy: onWorker } })
  await shop.deploys(0, "--detach")
  shop.cluster.runUntil(() => shop.tasks("web").length > 0)
  shop.cluster.act({ do: "isolate", host: "worker1" })
  shop.cluster.run("6s")
  shop.save({ web: server })
  await shop.deploys(0, "--detach")
  expect(await shop.states()).toEqual(["superseded", "deploying"])
})

it("a migration finishes although its node's labels change, and the release is good", async () => {
  const shop = new Shop({ workers: 1 })
  const constraints = ["node.role==worker", "node.labels.tier!=batch"]
  shop.save({
    migrate: { image: "alpine", command: "sleep 4", deploy: { placement: { constraints } } },
    web: { ...server, depends_on: { migrate: { condition: "service_completed_successfully" } } },
  })
  await shop.deploys(0, "--detach")
  shop.cluster.runUntil(() => shop.cluster.tasks("shop_migrate")[0]?.Status.State === "running")
  shop.cluster.act({ do: "label", host: "worker1", labels: { tier: "batch" } })
  shop.cluster.run("30s")
  expect(shop.each("web", "echo up")).toEqual(["up"])
  expect(await shop.states()).toEqual(["good"])
})

it("a crash loop is not over because its host is silent", async () => {
  const shop = new Shop()
  shop.save({ web: { ...server, command: ["sh", "-c", "sleep 8; exit 1"], deploy: onWorker } })
  await shop.deploys()
  shop.cluster.run("1m")
  shop.cluster.runUntil(() => shop.tasks("web").length === 0)
  shop.cluster.runUntil(() => shop.tasks("web").length > 0)
  shop.cluster.run("7s")
  shop.cluster.act({ do: "freeze", host: "worker1" })
  for (let second = 0; second < 15; second++) {
    shop.cluster.run("1s")
    expect(await shop.states()).toEqual(["failed later"])
  }
})

it("a drain's plan does not name the leader that has just crashed", async () => {
  const shop = new Shop({ managers: 3 })
  const { cluster } = shop
  shop.save({ web: { ...server, deploy: { replicas: 12 } } })
  await shop.deploys()
  while (cluster.world.leader()?.name === "manager1") {
    cluster.act({ do: "transfer" })
    cluster.run("10s")
  }
  const host = cluster.world.leader()?.name ?? ""
  cluster.act({ do: "crash", host })
  const plan = await shop.does("node drain --dry-run worker1")
  expect(plan).toContain("on manager1")
  expect(plan).not.toContain(host)
})

describe("problems", () => {
  const problemsOf = ({ cluster }: Shop) => cluster.request({ op: "why", name: "shop_web" }).Problems ?? []

  it.for([
    [60, []],
    [10, ["shop_web has failed", "shop_web keeps failing"]],
  ] as const)("of a worker that exits with 0 after %i s are %j", async ([seconds, expected]) => {
    const shop = new Shop()
    shop.save({ web: { ...server, command: `sleep ${seconds}` } })
    await shop.deploys()
    const causes = new Set()
    for (let step = 0; step < 100; step++) {
      shop.cluster.run("2s")
      for (const { Kind, Cause } of problemsOf(shop)) if (Kind === "task") causes.add(Cause.split(":")[0])
    }
    expect([...causes]).toEqual(expected)
  })

  /** Returns a function that lets time pass, and returns the alerts so far. */
  function listen({ cluster }: Shop): (span_ms: number) => ReadonlyArray<string> {
    const alerts = new Alerts()
    const messages: Array<string> = []
    return (span_ms) => {
      for (const end = cluster.now + span_ms; cluster.now < end; cluster.run(alertLook_ms)) {
        alerts.see(problemsIn(cluster.world, cluster.world.bestStore()), true)
        for (const alert of alerts.take(cluster.now)) {
          messages.push(messageOf(alert, "manager1"))
          alerts.sent(cluster.now, alert, true)
        }
      }
      return messages
    }
  }

  it("do not call a service affected whose container runs while its daemon is down for 46 s", async () => {
    const shop = new Shop({ workers: 1 })
    shop.save({ web: { ...server, deploy: onWorker } })
    await shop.deploys()
    const alertsAfter = listen(shop)
    shop.cluster.world.host("worker1")?.node?.runtime.announceStop(1_000, () => {})
    expect(alertsAfter(46_000)).toEqual([
      "Problem: worker1 is down: it was shut down and did not come back within 30 s. Its containers were left running, without supervision: shop_web (reported by manager1)",
    ])
    const containers = shop.cluster.world.host("worker1")?.engine.containers()
    expect(containers?.map(({ State }) => State.Status)).toEqual(["running"])
  })

  it("do not arise from a slow 'docker restart'", async () => {
    const shop = new Shop({ workers: 1 })
    const command = ["sh", "-c", "trap 'sleep 8; exit 0' TERM; sleep 40; touch /ready; while :; do sleep 1; done"]
    const healthcheck = { test: "test -f /ready", interval: "2s", start_period: "1m" }
    shop.save({
      web: { ...server, stop_signal: "SIGTERM", command, healthcheck, volumes: ["/data"], deploy: onWorker },
    })
    await shop.deploys()
    const containerId = shop.tasks("web")[0]?.Status.ContainerStatus?.ContainerID ?? ""
    const alertsAfter = listen(shop)
    shop.cluster.apply({ type: "engine", host: "worker1", request: { op: "stop", containerId, grace_ms: 10_000 } })
    shop.cluster.runUntil(() => shop.tasks("web").length === 0)
    shop.cluster.apply({ type: "engine", host: "worker1", request: { op: "start", containerId } })
    expect(alertsAfter(120_000)).toEqual([])
    expect(shop.each("web", "ls /ready")).toEqual(["/ready"])
  })
})

it("a stop-first update never runs two copies, however long the grace period is", async () => {
  const shop = new Shop()
  const command = ["sh", "-c", "trap 'sleep 180; exit 0' TERM; while true; do sleep 1; done"]
  const web = { image: "alpine:3", command, restart: "always", stop_grace_period: "5m" }
  shop.save({ web })
  await shop.deploys(0)
  let most = 0
  shop.cluster.world.listen(() => {
    most = Math.max(most, listContainers(shop.cluster.world, "shop_web").length)
  })

  shop.save({ web: { ...web, environment: { VERSION: "2" } } })
  expect(await shop.deploys(0)).not.toContain("two copies")
  expect(most).toBe(1)
})
