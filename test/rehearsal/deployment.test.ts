import { describe, expect, it } from "vitest"
import { examine, statementsOf } from "../../rehearsal/finding.ts"
import type { OpenOptions } from "../../rehearsal/open.ts"
import { playProject, runOptions, subjectsOf } from "../../rehearsal/play.ts"
import { deploymentSections } from "../../rehearsal/report/deployment.ts"
import { runScenarios } from "../../rehearsal/run-scenario.ts"
import { deployment } from "../../rehearsal/scenario.ts"
import { withoutSecrets } from "../../rehearsal/snapshot/without-secrets.ts"
import { opened, optionsOf } from "./opened.ts"

const one = { managers: 1, workers: 0 }

/** What the report says about the step from one file to another. Without `before`, the options have the old version. */
async function deployed(before: string | undefined, after: string, given: OpenOptions = one): Promise<string> {
  const options = { ...optionsOf(after, given), ...(before && { previous: opened(before, given).stack }) }
  const { project } = options.stack
  const outcomes = project
    ? await playProject(options, project)
    : runScenarios({ ...runOptions(options, 1), scenarios: [deployment] })
  const findings = subjectsOf(options, outcomes)
    .flatMap(examine)
    .filter(({ id }) => id === "changes-data" || id === "deploy-refused")
    .map((finding) => ({ ...finding, file: "", position: { line: 1, column: 1 } }))
  const report = { findings, outcomes, unexamined: [], mended: { files: [], text: "", labels: [] } }
  const lines = deploymentSections(report, options).flatMap(({ text, code }) => code?.lines ?? text)
  return [...statementsOf(findings).map(({ text }) => text), ...lines].join("\n").replace(/[\d.]+ s\b/g, "N s")
}

const shop = `services:
  api: { image: "a/api:1", command: serve, environment: { DB_HOST: db } }
  db: { image: "postgres:16", environment: { POSTGRES_PASSWORD: a }, volumes: ["data:/var/lib/postgresql/data"] }
  web: { image: "a/web:1" }
volumes: { data: {}, other: {} }`

describe.each<[string, OpenOptions]>([
  ["a swarm", one],
  ["one host", { as: "compose" }],
])("a deployment on %s", (_, options) => {
  it("restarts the services that have changed, and no others", async () => {
    const after = shop.replace("serve", "serve --fast").replace("postgres:16", "postgres:17")
    expect((await deployed(shop, after, options)).split("\n")).toEqual([
      "the major version of db changes from 16 to 17",
      "api: restarts, and is down for N s",
      "db: restarts, and then cannot work [changes-data]",
    ])
  })
})

it.each([
  ["postgres:16", "postgres:16.4", /^db: restarts, and is down for N s, which affects api$/],
  ['["data:', '["other:', /^db will start without the data in volume data/],
  ["/var/lib/postgresql/data", "/var/lib/postgresql", /^the data path of db changes/],
  ["PASSWORD: a", "PASSWORD: a, PGDATA: /var/lib/postgresql/data/pg", /changes with PGDATA/],
  ["PASSWORD: a", "PASSWORD: b", /^the new POSTGRES_PASSWORD has no effect/],
  ['"a/web:1"', '"a/web:1", deploy: { replicas: 2 }', /^web: is scaled from 1 to 2$/],
  ["  web:", "  site:", /^site: is created\nweb: is no longer in the file/],
])("a deployment that replaces %s with %s says %s", async (old, next, said) => {
  expect(await deployed(shop, shop.replace(old, next))).toMatch(said)
})

it.each([
  ["node.hostname == worker2", /away from volume data$/m],
  ["node.hostname != worker1", /away from volume data$/m],
  ["node.role == manager", /away from volume data, unless/],
])("a database on worker1 that gets the constraint %s moves: %s", async (constraint, said) => {
  const on = (text: string): string => shop.replace("db: {", `db: { deploy: { placement: { constraints: [${text}] } },`)
  expect(await deployed(on("node.hostname == worker1"), on(constraint), { managers: 1, workers: 2 })).toMatch(said)
})

it("the managers refuse a changed config and a changed mode, and both are reported", async () => {
  const file = (content: string, mode: string): string => `services:
  web: { image: a/web, configs: [site] }
  agent: { image: a/agent, deploy: { mode: ${mode} } }
configs: { site: { content: ${content} } }`
  const said = await deployed(file("one", "replicated"), file("two", "global"), { ...one, as: "drydock" })
  expect(said).toContain("the contents of config site have changed")
  expect(said).toMatch(/the deployment of agent is refused: .*mode/)
})

it("a port that is taken by a service named model is not mistaken for a changed mode", async () => {
  const file = (name: string): string => `services: { ${name}: { image: a/api, ports: ["80:80"] } }`
  const options = { ...optionsOf(file("api"), one), previous: opened(file("model"), one).stack }
  const outcomes = runScenarios({ ...runOptions(options, 1), scenarios: [deployment] })
  const findings = subjectsOf(options, outcomes).flatMap(examine)
  expect(findings.find(({ id }) => id === "deploy-refused")?.path).toEqual(["services", "api", "ports"])
})

it("a deployment is rehearsed as a whole, so services can swap ports and come to share a volume", async () => {
  const file = (a: number, b: number, mounts: string): string => `services:
  api: { image: a/api, ports: ["${a}:80"], volumes: ["files:/files"] }
  web: { image: a/web, ports: ["${b}:80"], volumes: [${mounts}] }
volumes: { files: {} }`
  const said = await deployed(file(81, 82, ""), file(82, 81, '"files:/files"'), { ...one, as: "drydock" })
  expect(said).toContain("web: restarts")
  expect(said).not.toContain("refused")
})

it("with --like, the old version is what runs there, under whatever name", async () => {
  const hosts = new Set(["api", "db", "web"])
  const services = opened(shop).stack.specs.services.map((spec) =>
    JSON.parse(JSON.stringify(withoutSecrets(spec, new Map(), hosts)).replace(/"stack(_|")/g, '"shop$1')),
  )
  const networks = [{ Name: "shop_default", Driver: "overlay" }]
  const like = { nodes: [{ name: "elm", role: "manager" as const }], networks, secrets: [], configs: [], services }
  expect(await deployed(undefined, shop, { like })).toBe("This deployment restarts no service.")
  expect(await deployed(undefined, shop.replace("postgres:16", "postgres:17"), { like })).toMatch(
    /^the major version.*\ndb: restarts[^\n]*$/,
  )
})
