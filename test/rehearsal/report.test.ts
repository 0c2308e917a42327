import { describe, expect, it } from "vitest"
import { withBaseline } from "../../rehearsal/excuses.ts"
import { examine } from "../../rehearsal/finding.ts"
import { rollback } from "../../rehearsal/findings/updates.ts"
import type { OpenOptions } from "../../rehearsal/open.ts"
import { subjectsOf } from "../../rehearsal/play.ts"
import { diagnose } from "../../rehearsal/rehearse.ts"
import { asText, hasFailed } from "../../rehearsal/report/document.ts"
import { scenariosDocument } from "../../rehearsal/report/scenarios.ts"
import { app, opened, optionsOf, small } from "./opened.ts"

const one = { managers: 1, workers: 0 }
const startFirst = "update_config: { order: start-first }"

/** The report on a file. With `before`, that is the deployed version, and it has all the same findings. */
async function reported(text: string, given: OpenOptions, before?: string) {
  const options = { ...optionsOf(text, given), previous: before ? opened(before, given).stack : undefined }
  const { findings: found, outcomes } = await diagnose(options)
  const findings = before ? withBaseline(found, found) : found
  const report = { findings, outcomes, unexamined: [], mended: { files: [], text: "", labels: [] } }
  const document = scenariosDocument(report, options)
  const problems = document.results?.flatMap(({ verdict, id }) => (verdict === "problem" ? id : []))
  return { problems, hasFailed: hasFailed(document), text: asText(document, "0 s") }
}

describe("a problem that the baseline has too", () => {
  const hostPort = `image: a/b, ports: [{ target: 80, published: 81, mode: host }], deploy: { ${startFirst} }`

  it.each<[string, string, OpenOptions, string]>([
    ["overlapping-writers", `image: a/b, volumes: ["data:/a"], deploy: { ${startFirst} }`, one, "at the same time"],
    ["loses-volume", 'image: a/b, volumes: ["data:/a"]', small, "on another node, without volume data"],
    ["changes-name", 'image: rabbitmq, volumes: ["data:/var/lib/rabbitmq"]', { as: "compose" }, "new hostname"],
    ["update-hangs", hostPort, one, "needs host port 81"],
    ["update-hangs", hostPort, {}, "yours is unknown"],
  ])("fails a deployment that triggers it: %s (%#)", async (id, keys, options, words) => {
    const { problems, text } = await reported(app(`${keys}, environment: [A=1]`), options, app(keys))
    expect(problems).toEqual([id])
    expect(text).toContain(words)
  })

  it("passes a deployment that leaves its service alone", async () => {
    const file = (tag: number): string => app(`${hostPort}, volumes: ["data:/a"] }, web: { image: "a/c:${tag}"`)
    expect(await reported(file(2), one, file(1))).toMatchObject({ hasFailed: false })
  })
})

it("a deployment fails if it hangs, although later updates would not", async () => {
  const file = (memory: string): string =>
    app(`image: a/b, deploy: { ${startFirst}, resources: { reservations: { memory: ${memory} } } }`)
  const { problems, text } = await reported(file("3G"), one, file("6G"))
  expect(problems).toEqual(["update-hangs"])
  expect(text).toContain("this update of app waits forever")
})

it("the headline counts the problems that are marked as such, and no notes are among them", async () => {
  const { text } = await reported(app('image: nginx, ports: ["80:80"]'), one)
  const marked = text.split("\n").filter((line) => line.startsWith("✗"))
  const count = marked.reduce((sum, line) => sum + (line.match(/\[[a-z-]+\]/g)?.length ?? 0), 0)
  expect(text).toContain(`stack.yml: ${count} problems in`)
  expect(marked.at(-1)).toMatch(/^✗ hardening: .* \(2 problems\)$/)
  expect(text).toMatch(/^· hardening: .*\[unbounded-logs\]/m)
})

const levelsOf = (text: string, id: string): ReadonlyArray<string> =>
  subjectsOf(optionsOf(text), [])
    .flatMap(examine)
    .flatMap((finding) => (finding.id === id ? finding.level : []))

it.each([
  ["traefik.http.routers.a.rule=x", "image: a/c", "note"],
  ["traefik.http.routers.a.rule=x", "image: traefik, command: --providers.swarm", "problem"],
  ["traefik.http.routers.a.rule=x", 'image: traefik, volumes: ["./t.yml:/traefik.yml"]', "note"],
  ["caddy=a.example.com", "image: a/c", "note"],
  ["swarm.cronjob.schedule=@daily", "image: a/c", "problem"],
])("the container label %s beside { %s } is a %s", (label, other, level) => {
  expect(levelsOf(app(`image: a/b, labels: ["${label}"] }, other: { ${other}`), "misplaced-labels")).toEqual([level])
})

it.each([
  ["environment: [APP_HOST=0.0.0.0, APP_PORT=3000]", ["note"]],
  ["environment: [APP_HOST=0.0.0.0, DB_PORT=5432]", ["note"]],
  ["environment: [APP_HOST=0.0.0.0, APP_PORT=4000]", []],
  ['command: "serve --bind 0.0.0.0:4000"', []],
])("IPv6 is blamed for a check of port 3000 only if { %s } can bind that port: %j", (keys, levels) => {
  const text = app(`image: a/b, ${keys}, healthcheck: { test: "wget -q http://localhost:3000" }`)
  expect(levelsOf(text, "broken-command")).toEqual(levels)
})

it.each([
  ["app", "a/b", true],
  ["db", "a/b", false],
  ["search", "a/elasticsearch-oss", false],
])("start-first is a safe change for three replicas of %s (%s): %s", (name, image, isSafe) => {
  const text = `services: { ${name}: { image: ${image}, ports: [9000], deploy: { replicas: 3 } } }`
  const edits = subjectsOf(optionsOf(text), []).flatMap((subject) => rollback(subject).edits)
  expect(edits.some(({ value }) => value === "start-first")).toBe(isSafe)
})
