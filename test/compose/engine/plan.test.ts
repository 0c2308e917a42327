import * as fc from "fast-check"
import { describe, expect, it } from "vitest"
import { mustBuild, mustPull } from "../../../compose/engine/images.ts"
import { labels } from "../../../compose/engine/labels.ts"
import type { PlannedOperation } from "../../../compose/engine/operation.ts"
import { planDown, planStop } from "../../../compose/engine/plan.ts"
import { planUp, type UpOptions } from "../../../compose/engine/plan-up.ts"
import { mapServices } from "../../../compose/engine/project.ts"
import { orphansOf, type ProjectContainer, type ProjectState } from "../../../compose/engine/state.ts"
import type { Service } from "../../../compose/spec/types.ts"
import { projectOf } from "../project.ts"

const shop = projectOf(`
services:
  web: { image: nginx, depends_on: { db: { condition: service_healthy }, migrate: { condition: service_completed_successfully } } }
  migrate: { image: shop/web, depends_on: [db] }
  db: { image: postgres, volumes: ["data:/data"] }
volumes: { data: }
`)

const empty: ProjectState = { containers: [], networks: new Map(), volumes: new Map(), images: new Map() }
const options: UpOptions = {
  recreate: () => "changed",
  hashesOf: () => ["same", "former"],
  networkHashesOf: () => ["same"],
}
const image = { id: "image", platform: "linux/amd64", age_ms: 25 * 3_600_000, volumes: [] }
const network = (hash: string) =>
  new Map([["shop_default", { labels: { [labels.project]: "shop", [labels.configHash]: hash } }]])
const container = (service: string, more: Partial<ProjectContainer> = {}): ProjectContainer => ({
  id: `id-${service}`,
  name: `shop-${service}-1`,
  service,
  number: 1,
  configHash: "same",
  imageId: "image",
  isRunning: true,
  isOneOff: false,
  networks: ["shop_default"],
  mounts: service === "db" ? [{ Name: "shop_data" }] : [],
  ...more,
})
const everything: ProjectState = {
  containers: [container("web"), container("db"), container("migrate", { isRunning: true })],
  networks: network("same"),
  volumes: new Map([["shop_data", { labels: {} }]]),
  images: new Map(["nginx", "postgres", "shop/web"].map((name) => [name, image])),
}
const keysOf = (plan: ReadonlyArray<PlannedOperation>) => plan.map(({ key }) => key)
/** What is done, without what is only said or waited for. */
const changesOf = (plan: ReadonlyArray<PlannedOperation>) =>
  plan.filter(({ operation: { op } }) => op !== "keep" && op !== "wait").map(({ key }) => key)

/** Every operation in an order in which all that it needs is done before. */
function order(plan: ReadonlyArray<PlannedOperation>): ReadonlyArray<string> {
  const done: Array<string> = []
  for (let left = [...plan]; left.length > 0; ) {
    const next = left.filter(({ needs }) => needs.every((key) => done.includes(key)))
    if (next.length === 0) throw new Error(`these need each other: ${keysOf(left).join(", ")}`)
    done.push(...keysOf(next))
    left = left.filter(({ key }) => !done.includes(key))
  }
  return done
}

describe("the plan of compose up", () => {
  it("creates everything, and starts each service once its dependencies are ready", () => {
    const done = order(planUp(shop, empty, options))
    const at = (key: string) => done.indexOf(key)
    expect(done).toContain("network default")
    expect(at("volume data")).toBeLessThan(at("create shop-db-1"))
    expect(at("wait db healthy")).toBeGreaterThan(at("start shop-db-1"))
    expect(at("start shop-web-1")).toBeGreaterThan(at("wait db healthy"))
    expect(at("start shop-web-1")).toBeGreaterThan(at("wait migrate completed"))
  })

  it.each([
    ["index", undefined, true],
    ["amd", undefined, true],
    ["arm", undefined, false],
    ["arm", "linux/arm64", true],
    ["amd", "linux/arm64", false],
  ])("knows an image by its ID and by its manifest: %s on the platform %s is kept: %s", (imageId, platform, isKept) => {
    const project = projectOf(JSON.stringify({ services: { web: { image: "nginx", platform } } }))
    const manifests = [
      { id: "arm", platform: "linux/arm64/v8" },
      { id: "amd", platform: "linux/amd64" },
    ]
    const images = new Map([["nginx", { ...image, id: "index", manifests }]])
    const state = { ...everything, images, containers: [container("web", { imageId })] }
    expect(changesOf(planUp(project, state, options))).toEqual(isKept ? [] : ["create shop-web-1", "start shop-web-1"])
  })

  it("leaves alone what already matches the file", () => {
    expect(changesOf(planUp(shop, everything, options))).toEqual([])
  })

  it("stops dependants with restart: true before their dependency is recreated, and starts them after it", () => {
    const both = projectOf(`
services:
  web: { image: nginx, depends_on: { db: { condition: service_started, restart: true } } }
  db: { image: postgres }
`)
    const containers = [container("web"), container("db", { configHash: "old" })]
    const done = order(planUp(both, { ...everything, containers }, options))
    const acts = ["stop shop-web-1", "create shop-db-1", "start shop-db-1", "start shop-web-1"]
    expect(done.filter((key) => !key.startsWith("network"))).toEqual(acts)
  })

  it("recreates a changed network while its containers are stopped", () => {
    const state = { ...everything, networks: network("old") }
    const done = order(planUp(shop, state, options))
    const at = (key: string) => done.indexOf(key)
    expect(at("remove network default")).toBeGreaterThan(at("stop shop-web-1"))
    expect(at("network default")).toBeGreaterThan(at("remove network default"))
    expect(at("start shop-db-1")).toBeGreaterThan(at("network default"))
  })

  it.each<[string, Partial<ProjectContainer>, Partial<UpOptions> & { scale?: number }, ReadonlyArray<string>]>([
    ["a changed configuration", { configHash: "old" }, {}, ["create shop-web-1", "start shop-web-1"]],
    ["another image", { imageId: "old" }, {}, ["create shop-web-1", "start shop-web-1"]],
    ["the former hash from docker compose 2", { configHash: "former", version: "2.40.3" }, {}, []],
    ["the former hash from Drydock 0.13", { configHash: "former", version: "0.13.0" }, {}, []],
    [
      "the former hash from a later release",
      { configHash: "former", version: "0.14.0" },
      {},
      ["create shop-web-1", "start shop-web-1"],
    ],
    ["a changed one that is to stay", { configHash: "old" }, { recreate: () => "never" }, []],
    ["one that has left its network", { networks: [] }, {}, ["create shop-web-1", "start shop-web-1"]],
    [
      "one whose replacement was interrupted",
      { name: "0123456789ab_shop-web-1" },
      {},
      ["create shop-web-1", "start shop-web-1"],
    ],
    ["a stopped one", { isRunning: false }, {}, ["start shop-web-1"]],
    [
      "one that is to be made anew",
      {},
      { recreate: (key) => (key === "web" ? "always" : "changed") },
      ["create shop-web-1", "start shop-web-1"],
    ],
    ["one too many", {}, { scale: 0 }, ["stop shop-web-1", "remove shop-web-1"]],
    ["one too few", {}, { scale: 2 }, ["create shop-web-2", "start shop-web-2"]],
  ])("changes only what must be: %s", (_, change, more, keys) => {
    const containers = everything.containers.map((one) => (one.service === "web" ? { ...one, ...change } : one))
    const scaled = mapServices(shop, (service, key) =>
      key === "web" ? { ...service, scale: more.scale ?? 1 } : service,
    )
    const plan = planUp(scaled, { ...everything, containers }, { ...options, ...more })
    expect(changesOf(plan)).toEqual(keys)
  })

  it("replaces all that share a namespace with a replaced container, each after the one that it refers to", () => {
    const chain = projectOf(
      "services: { a: { image: x, pid: 'service:b' }, b: { image: x, pid: 'service:c' }, c: { image: x } }",
    )
    const hashesOf = ({ pid = "same" }: Service) => [pid]
    const sharing = [container("a", { configHash: "container:id-b" }), container("b", { configHash: "container:id-c" })]
    const created = (configHash: string) =>
      order(
        planUp(
          chain,
          { ...everything, containers: [...sharing, container("c", { configHash })] },
          { ...options, hashesOf },
        ),
      ).filter((key) => key.startsWith("create"))
    expect(created("same")).toEqual([])
    expect(created("old")).toEqual(["create shop-c-1", "create shop-b-1", "create shop-a-1"])
  })

  it("can always be carried out, and then nothing is left to do", () => {
    const service = fc.constantFrom("a", "b", "c", "d")
    const services = fc.dictionary(
      service,
      fc.record({ needs: fc.uniqueArray(service), scale: fc.integer({ min: 0, max: 3 }) }),
      { minKeys: 1 },
    )
    fc.assert(
      fc.property(services, fc.subarray(["a", "b", "c", "d"]), (given, running) => {
        const names = Object.keys(given).sort()
        // Only on those before it, so that there is no circle.
        const lines = names.map((name, i) => {
          const { needs = [], scale = 1 } = given[name] ?? {}
          return `  ${name}: { image: ${name}, scale: ${scale}, depends_on: [${needs.filter((other) => names.indexOf(other) >= 0 && names.indexOf(other) < i)}] }`
        })
        const project = projectOf(`services:\n${lines.join("\n")}`)
        const before = running.map((name) => container(name))
        const state = { ...empty, containers: before }
        const plan = planUp(project, state, { ...options, orphans: orphansOf(project, state) })
        const containers = new Map(before.map((one) => [one.name, one]))
        for (const key of order(plan)) {
          const operation = plan.find((one) => one.key === key)?.operation
          if (operation?.op === "create container")
            containers.set(operation.name, container(operation.service, { ...operation, isRunning: false }))
          if (operation?.op === "start")
            containers.set(operation.name, { ...(containers.get(operation.name) ?? container("")), isRunning: true })
          if (operation?.op === "remove") containers.delete(operation.name)
        }
        const images = new Map(names.map((name) => [name, image]))
        const after = {
          ...empty,
          containers: [...containers.values()],
          networks: network("same"),
          images,
        }
        expect(changesOf(planUp(project, after, { ...options, orphans: orphansOf(project, after) }))).toEqual([])
      }),
    )
  })
})

it("compose down stops dependants before their dependencies, and keeps volumes unless asked to remove them", () => {
  const done = order(planDown(shop, everything, { services: [], volumes: false }))
  expect(done.indexOf("stop shop-db-1")).toBeGreaterThan(done.indexOf("remove shop-web-1"))
  expect(done.at(-1)).toBe("network shop_default")
  expect(keysOf(planDown(shop, everything, { services: [], volumes: true }))).toContain("volume shop_data")
})

it("compose stop keeps its order across a service that has no container", () => {
  const chain = projectOf(
    "services: { a: { image: x, depends_on: [b] }, b: { image: x, depends_on: [c] }, c: { image: x } }",
  )
  expect(planStop(chain, [container("a"), container("c")]).at(-1)).toMatchObject({
    key: "stop shop-c-1",
    needs: ["stop shop-a-1"],
  })
})

it.each<[Service, boolean, boolean]>([
  [{}, false, false],
  [{ pull_policy: "always" }, true, false],
  [{ pull_policy: "build" }, false, true],
  [{ pull_policy: "daily" }, true, false],
  [{ pull_policy: "weekly" }, false, false],
  [{ pull_policy: "every_1d2h" }, false, false],
  [{ pull_policy: "every_90m" }, true, false],
  [{ platform: "linux/x86_64" }, false, false],
  [{ platform: "linux/arm64/v8" }, true, true],
  [{ platform: "arm64", pull_policy: "never" }, false, true],
])("with %j, an image of 25 hours is pulled: %s, or else built: %s", (keys, isPulled, isBuilt) => {
  const service = { image: "x", build: {}, ...keys }
  expect([mustPull(service, image), mustBuild(service, image)]).toEqual([isPulled, isBuilt])
})
