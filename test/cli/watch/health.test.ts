import { describe, expect, it } from "vitest"
import { render } from "../../../cli/watch/app/render.ts"
import { opening } from "../../../cli/watch/app/state.ts"
import { clusterViewOf } from "../../../cli/watch/cluster-view.ts"
import { asciiGlyphs } from "../../../cli/watch/glyphs.ts"
import { plainText } from "../../../cli/watch/text.ts"
import { statusOf } from "../../../sim/cluster/status.ts"
import { Cluster } from "../../../sim/index.ts"
import { press } from "./app/screen.ts"

function running(workers = 2) {
  const cluster = new Cluster({ seed: 1, managers: 3, workers })
  cluster.deploy({ text: "services: { web: { image: nginx, deploy: { mode: global } } }" }, "a")
  cluster.converge()
  const { world, journal } = cluster
  const status = () => statusOf(world, journal, world.mostUpToDateManager(), { speed: 1, hostOf: () => undefined })
  const screen = (columns = 80, rows = 24, view: "cluster" | "raft" = "cluster", keys: ReadonlyArray<string> = []) =>
    render(press(opening({ size: { columns, rows }, unicode: false, status: status(), view }), keys)).map(plainText)
  return { cluster, screen, view: () => clusterViewOf(status(), asciiGlyphs) }
}

const followers = (cluster: Cluster): ReadonlyArray<string> =>
  ["manager1", "manager2", "manager3"].filter((name) => name !== cluster.leader())

describe("the line of health of a running simulation", () => {
  it.each<[string, (cluster: Cluster) => void]>([
    ["all tasks run", () => {}],
    ["all tasks run", (cluster) => cluster.drain("worker1")],
    ["1 service degraded, 1 node crashed", (cluster) => cluster.crash("worker1")],
    ["1 service degraded, 1 node cut off", (cluster) => cluster.isolate("worker1")],
    ["quorum lost: 1 of 3 managers reachable", (cluster) => followers(cluster).map((name) => cluster.crash(name))],
    ["quorum lost: 1 of 3 managers reachable", (cluster) => followers(cluster).map((name) => cluster.isolate(name))],
    ["quorum lost: 0 of 3 managers reachable", (cluster) => [1, 2, 3].map((n) => cluster.crash(`manager${n}`))],
  ])("says %s (%#)", (text, strike) => {
    const { cluster, screen, view } = running()
    strike(cluster)
    cluster.run("3s")
    expect(view().health.text).toBe(text)
    expect(screen()[0]).toContain(text)
    expect(screen().join("\n")).toContain("manager3")
  })

  it.each(["crash", "isolate"] as const)("marks no leader between a %s of the leader and the election", (fault) => {
    const { cluster, view } = running()
    cluster[fault](cluster.leader() ?? "")
    expect(view().health.text).toBe("no leader: waiting for an election")
    expect(view().nodes.filter(({ leader }) => leader)).toEqual([])
  })
})

describe("a service that does not work is degraded or down at every moment, comes first, and has its reason", () => {
  it.each([
    ['command: sh -c "exit 3"', /exited with code 3|non-zero exit \(3\)/],
    ['command: sh -c "sleep 4; exit 3"', /exited with code 3|non-zero exit \(3\)/],
    ["command: 'true'", /exited with code 0/],
    ['command: sh -c "exit 3", deploy: { restart_policy: { condition: none } }', /not restarted: .*3/],
    ["deploy: { placement: { constraints: [node.labels.gpu == yes] } }", /constraint node.labels.gpu==yes/],
    [
      "command: sleep 1d, init: true, healthcheck: { test: 'false', interval: 1s, retries: 1 }",
      /failed its health check/,
    ],
  ])("%s", (keys, reason) => {
    const { cluster, screen, view } = running()
    cluster.deploy({ text: `services: { bad: { image: busybox, ${keys} } }` }, "z")
    cluster.run("60s")
    // A program that crashes runs for a while in between.
    const state = (): string => (view().services.find(({ name }) => name === "z_bad")?.done ? "degraded" : "down")
    for (let second = 0; second < 12; second++) {
      cluster.run("1s")
      expect(view().health.text).toBe(`1 service ${state()}`)
    }
    const lines = screen(160, 50)
    expect(lines[lines.findIndex((line) => line.includes("SERVICES")) + 1]).toMatch(new RegExp(`z_bad .* ${state()}`))
    expect(view().services.find(({ name }) => name === "z_bad")?.condition.reason).toMatch(reason)
  })
})

describe("the first view", () => {
  it("counts a service as up while one of its replicas serves", () => {
    const { cluster, screen } = running()
    const deploy = "deploy: { replicas: 9, placement: { max_replicas_per_node: 1 } }"
    cluster.deploy({ text: `services: { app: { image: nginx, ${deploy} } }` }, "b")
    cluster.run("30s")
    expect(screen(160, 50).join("\n")).toMatch(/Services: 2 of 2 up[\s\S]*b_app +5\/9 +degraded/)
  })

  it("gives crashed, cut off, drained and paused nodes their own symbols and words, without colour or Unicode", () => {
    const { cluster, screen } = running(5)
    cluster.crash("worker1")
    cluster.isolate("worker2")
    cluster.drain("worker3")
    const { Version, Spec } = cluster.node("worker4")
    cluster.request({
      op: "node.update",
      name: "worker4",
      version: Version.Index,
      spec: { ...Spec, Availability: "pause" },
    })
    cluster.run("1s")
    const rows = screen(100, 30).flatMap((line) =>
      [/(\S) worker\d +worker +(.+?) {2}/.exec(line)?.slice(1).join(" ")].filter(Boolean),
    )
    expect(rows).toEqual(["x crashed", "/ cut off", "o drained", "= paused", "+ ready"])
  })

  it("lists the latest events with their causes, also once the quorum is lost", () => {
    const { cluster, screen } = running()
    cluster.deploy(
      { text: "services: { db: { image: redis, deploy: { placement: { constraints: [node.role == worker] } } } }" },
      "b",
    )
    cluster.converge()
    const host = cluster.node(cluster.tasks("b_db")[0]?.NodeID ?? "").Description.Hostname
    cluster.crash(host)
    cluster.run("40s")
    for (const name of followers(cluster)) cluster.crash(name)
    cluster.run("5s")
    expect(screen(160, 50).join("\n")).toMatch(
      new RegExp(`b_db.1 moved to worker\\d because ${host} missed its heartbeats.*${host} crashed`, "s"),
    )
  })

  it("says that a health check fails, with its output, although the container exits with 0", () => {
    const { cluster, screen } = running()
    const check = 'healthcheck: { test: "echo no database; false", interval: 2s, retries: 2 }'
    cluster.deploy({ text: `services: { app: { image: nginx, ${check} } }` }, "b")
    cluster.run("30s")
    expect(screen(160, 50).join("\n")).toMatch(/b_app .*failed its health check.*no database[\s\S]*b_app +0\/1 +down/)
    expect(screen(160, 50, "cluster", ["right", "enter"]).join("\n")).toMatch(/! b_app.1 .*complete .*no database/)
  })

  it("shows a node with a problem on the first screen of a large cluster", () => {
    const { cluster, screen } = running(30)
    cluster.crash("worker27")
    expect(screen().join("\n")).toMatch(/x worker27 +worker +crashed/)
  })

  it.each([
    [80, 24],
    [160, 50],
  ])("has no empty line at %ix%i", (columns, rows) => {
    const lines = running(3).screen(columns, rows)
    expect(lines).toHaveLength(rows - 1)
    expect(lines.filter((line) => line === "")).toEqual([])
  })
})

it("the Raft view says what the entries of a running simulation did", () => {
  const { cluster, screen } = running()
  cluster.drain("worker1")
  cluster.run("1s")
  const text = screen(160, 70, "raft").join("\n")
  expect(text).toMatch(/worker1 was drained, stop a_web on worker1/)
  expect(text).toContain("a_web running on worker2")
  expect(text).not.toMatch(/\dB\b/)
})
