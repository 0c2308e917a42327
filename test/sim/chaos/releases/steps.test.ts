import fc from "fast-check"
import { expect, it } from "vitest"
import { type ClusterScheduleOptions, type ClusterStep, clusterSchedules } from "../../../../sim/chaos/index.ts"
import { envOf } from "../../../../sim/docker/engine/containers/container.ts"
import { Cluster } from "../../../../sim/index.ts"
import { deploy, lostAnswer, play, rollBack } from "./schedules.ts"

function versionsAfter(...steps: ReadonlyArray<ClusterStep>): string {
  const { failure, run } = play(...steps)
  expect(failure).toBeUndefined()
  const versions = run.cluster.containers().map(({ host, id, service }) => {
    const container = run.cluster.world.host(host)?.engine.container(id)
    return `${service} ${container && envOf(container).get("CHAOS_VERSION")}`
  })
  return [...new Set(versions)].sort().join(", ")
}

const sample = (options: ClusterScheduleOptions) => fc.sample(clusterSchedules(fc, options), { seed: 1, numRuns: 200 })

it.each([
  ["remove", "remove-service"],
  ["deploy", "deploy-stack"],
  ["rollback-stack", "rollback-stack"],
] as const)("the kind %s is drawn only if it is listed", (kind, step) => {
  const drawn = (options: ClusterScheduleOptions) =>
    sample(options).flatMap(({ steps }) => steps.map((step) => step.do))
  expect(drawn({ workers: 2 })).not.toContain(step)
  expect(new Set(drawn({ faults: [kind] }))).toEqual(new Set([step, "read", "write"]))
})

it("many schedules lose the answer to a forwarded request, within their number of steps", () => {
  const schedules = sample({ workers: 2, faults: ["partition", "deploy"] })
  const losing = schedules.filter(({ steps }) => steps.some((step, i) => "at" in step && steps[i - 1]?.do === "cut"))
  expect(losing.length).toBeGreaterThan(40)
  expect(Math.max(...schedules.map(({ steps }) => steps.length))).toBe(12)
})

it("a request whose answer is lost is acknowledged in the end", () => {
  const { failure, run } = play(...lostAnswer)
  expect(failure).toBeUndefined()
  expect(run.requests.map(({ outcome }) => outcome)).toEqual(["acknowledged", "acknowledged"])
})

it("a rollback returns to the version before, without the service that came later", () => {
  expect(versionsAfter({ ...deploy(1), without: "#1" }, deploy(2), rollBack)).toBe("shop_api 1, shop_web 1")
})

it("a broken version is undone", () => {
  expect(versionsAfter(deploy(1), { ...deploy(2), broken: "shop_web", undo: true })).toBe(
    "shop_api 1, shop_metrics 1, shop_web 1",
  )
})

it("an operator may resume a paused update with the same spec", () => {
  const again = { do: "scale", service: "shop_api", replicas: 2, wait_ms: 1_000 } as const
  expect(play({ ...deploy(1), broken: "shop_api" }, again).failure).toBeUndefined()
})

it("a refused rollback is listed with its reason", () => {
  expect(play(rollBack).steps.join("\n")).toContain("rollback-stack is refused: stack shop has no earlier release")
})

it("a misspelt stack or service is an error", () => {
  expect(() => play({ ...rollBack, stack: "shpo" })).toThrow("names the stack shpo")
  expect(() => play({ ...deploy(1), broken: "web" })).toThrow("names the service web")
})

it("a new leader whose clock is an hour ahead does not execute a forwarded write again", () => {
  const cluster = new Cluster({ seed: 1, managers: 3, workers: 0 })
  const leader = cluster.leader() ?? ""
  const followers = cluster.world.managers.map(({ name }) => name).filter((name) => name !== leader)
  const [asker = "", successor = ""] = followers
  cluster.act({ do: "clock", host: successor, step_ms: 3_600_000 })
  for (const host of [leader, successor]) cluster.act({ do: "cut", host, other: asker, oneWay: true })

  // Without a name, each execution would create another service.
  const spec = { Name: "", TaskTemplate: { ContainerSpec: { Image: "nginx" } } }
  cluster.apply({ type: "request", host: asker, request: { op: "service.create", spec } })
  cluster.run(100)
  cluster.act({ do: "transfer" })
  cluster.runUntil(() => cluster.leader() === successor)
  cluster.run(200)
  cluster.heal()
  cluster.run(10_000)
  expect(cluster.world.bestStore()?.count("services")).toBe(1)
})
