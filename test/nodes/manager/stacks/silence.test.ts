import { describe, expect, it, onTestFinished, vi } from "vitest"
import { RollCallAnswer } from "../../../../nodes/agent/roll-call.ts"
import { messageOf } from "../../../../nodes/diagnosis/alerts.ts"
import { RollCall } from "../../../../nodes/manager/dispatcher/roll-call.ts"
import { Cluster } from "../../../../sim/cluster/cluster.ts"
import { expectTrueVerdict, type Upset } from "../../../cli/outcomes/upsets.ts"
import { onWorker, Shop, server } from "../../../support/shop.ts"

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

  it("do not call a service affected whose container a stopped daemon has left running", () => {
    const problem = {
      Level: "failure",
      Cause: "the daemon of worker1 was shut down",
      Services: ["db"],
      MayStillServe: true,
    }
    expect(messageOf({ state: "firing", problem: problem as never }, "manager1")).toBe(
      "Problem: the daemon of worker1 was shut down. Its containers were left running, without supervision: db (reported by manager1)",
    )
  })
})

it.for<[string, object, boolean]>([
  ["a long grace period", {}, true],
  ["a read-only mount", { volumes: ["/etc:/host:ro"] }, true],
  ["a grace period of one minute", { stop_grace_period: "1m" }, false],
  ["a volume", { volumes: ["data:/data"] }, false],
  ["a host port", { ports: [{ target: 80, published: 80, mode: "host" }] }, false],
  ["start-first", { deploy: { update_config: { order: "start-first" } } }, false],
])("the plan knows whether copies overlap unasked with %s", async ([, keys, warns]) => {
  const shop = new Shop()
  const web = { ...server, stop_grace_period: "5m", deploy: { update_config: { order: "stop-first" } }, ...keys }
  shop.save({ web }, { volumes: { data: {} } })
  expect((await shop.deploys(0, "--dry-run")).includes("two copies of a replica can run at once")).toBe(warns)
})
