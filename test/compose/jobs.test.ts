import * as Result from "effect/Result"
import { expect, it } from "vitest"
import { convertStack, loadProject, projectYaml, type StackTarget, stackOf } from "../../compose/index.ts"

const readFile = () => Result.fail("no such file")

const load = (texts: ReadonlyArray<string>, forSwarm = false) =>
  loadProject({
    files: texts.map((text) => ({ path: "compose.yaml", text })),
    paths: ["/shop/compose.yaml"],
    directory: "/shop",
    env: { WHO: "me" },
    profiles: [],
    readFile,
    forSwarm,
  })

const convert = (text: string, target?: StackTarget) =>
  Result.flatMap(load([text], true), (loaded) => convertStack(stackOf(loaded), { namespace: "shop", readFile, target }))

const file = (keys: string) => `jobs:\n  dump:\n    image: x\n    ${keys}\n`
const nightly = 'triggers: { schedule: ["0 3 * * *"] }'
const waiting = (condition: string) =>
  `\nservices: { web: { image: x, depends_on: { dump: { condition: ${condition} } } } }`

it.each([
  ['triggers:\n      schedule:\n        - "0 25 * * *"', 6, 'the hour cannot be "25"'],
  ['triggers:\n      schedule:\n        - cron: "0 3 * * *"\n          timezone: Paris', 7, "unknown time zone"],
  ['triggers: { schedule: ["0 3 * * *", "0 4 * * *"] }', 4, "only one schedule"],
  ['triggers: { schedule: "0 3 * * *" }', 4, "must be a"],
  ['triggers: { schedule: [{ cron: "0 3 * * *", concurrency: allow }] }', 4, "forbid"],
  ['triggers: { manual: true, schedule: ["0 3 * * *"] }', 4, "remove manual: true"],
  ["triggers: {}", 4, "must set manual or schedule"],
  [`${nightly}\n    restart: always`, 5, "restart"],
  [`${nightly}\nservices: { dump: { image: x } }`, 3, "the same name"],
  [nightly + waiting("service_completed_successfully"), 5, "runs on its own schedule"],
  [`triggers: { manual: true }${waiting("service_started")}`, 5, "set the condition"],
  [
    `${nightly}\nservices: { web: { image: x, pre_start: [{ per_replica: true, entrypoint: sh }] } }`,
    5,
    "cannot have entrypoint",
  ],
])("a job with %j is refused at line %i", (keys, line, words) => {
  expect(Result.merge(convert(file(keys)))).toMatchObject([
    { location: { line }, message: expect.stringContaining(words) },
  ])
})

it("a job is refused beside an older manager", () => {
  const node = (name: string, features: ReadonlyArray<string>) => ({
    name,
    offer: { features, allowed: [], runtimes: [], devices: [], gpus: [], addresses: [], cpus: 1 },
  })
  const managers = [node("new", ["jobs"]), node("old", [])]
  const target = { managers, nodesFor: () => managers, deployed: () => undefined }
  expect(Result.merge(convert(file(nightly), target))).toMatchObject([
    { message: expect.stringContaining("a newer Drydock on old") },
  ])
})

it("a job has Drydock's labels on its service, and the others on its container", () => {
  const [spec] = Result.getOrThrow(convert(file(`${nightly}\n    labels: [drydock.volume=stay, team=a]`))).services
  expect(spec?.Labels).toMatchObject({ "drydock.volume": "stay" })
  expect(spec?.TaskTemplate.ContainerSpec?.Labels).toEqual({ team: "a", "com.docker.stack.namespace": "shop" })
})

it("jobs are merged like services, and printed so that they load again", () => {
  const printed = (...texts: ReadonlyArray<string>) => projectYaml(Result.getOrThrow(load(texts)).project)
  const text = printed(file(nightly), 'jobs: { dump: { environment: [WHO], volumes: ["./out:/out"] } }')
  expect(text).toMatch(/^jobs:\n {2}dump:.*WHO: me.*source: \/shop\/out.*cron: 0 3/ms)
  expect(printed(text)).toBe(text)
})
