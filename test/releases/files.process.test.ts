import { spawnSync } from "node:child_process"
import { readFileSync, writeFileSync } from "node:fs"
import { dirname, join } from "node:path"
import { fileURLToPath } from "node:url"
import { beforeAll, describe, expect, it } from "vitest"
import { drydock } from "../cli/helper.ts"
import { TwoSwarms } from "../cli/migrate/two-swarms.ts"
import { main, mustBeBuilt } from "../support/processes.ts"
import { keptFile } from "./kept-file.ts"

const keptFolder = (release: string): string => fileURLToPath(new URL(release, import.meta.url))

/** The releases that have `drydock deploy`. */
const withProjects = [
  "0.5.0",
  "0.6.0",
  "0.7.0",
  "0.8.0",
  "0.9.0",
  "0.10.0",
  "0.11.0",
  "0.12.0",
  "0.13.0",
  "0.14.0",
  "0.15.0",
]

interface Findings {
  readonly findings: ReadonlyArray<{
    readonly id: string
    readonly service: string
    readonly level: string
    readonly isKnown?: true
  }>
}

function rehearse(folder: string, args: ReadonlyArray<string>, input = "") {
  const options = { cwd: folder, input, encoding: "utf8", maxBuffer: 2 ** 26 } as const
  return spawnSync(process.execPath, [main, "rehearse", "--offline", ...args], options)
}

beforeAll(mustBeBuilt)

it.each([
  ["0.3.0", "voting-app.yml", "baseline.json"],
  ["0.4.0", "voting-app.yml", "baseline.json"],
  ["0.4.0", "compose.yaml", "baseline-project.json"],
  ["0.5.0", "voting-app.yml", "baseline.json"],
  ["0.5.0", "compose.yaml", "baseline-project.json"],
  ["0.6.0", "voting-app.yml", "baseline.json"],
  ["0.6.0", "compose.yaml", "baseline-project.json"],
  ["0.7.0", "voting-app.yml", "baseline.json"],
  ["0.7.0", "compose.yaml", "baseline-project.json"],
  ["0.8.0", "voting-app.yml", "baseline.json"],
  ["0.8.0", "compose.yaml", "baseline-project.json"],
  ["0.9.0", "voting-app.yml", "baseline.json"],
  ["0.10.0", "voting-app.yml", "baseline.json"],
  ["0.9.0", "compose.yaml", "baseline-project.json"],
  ["0.10.0", "compose.yaml", "baseline-project.json"],
  ["0.11.0", "voting-app.yml", "baseline.json"],
  ["0.11.0", "compose.yaml", "baseline-project.json"],
  ["0.12.0", "voting-app.yml", "baseline.json"],
  ["0.12.0", "compose.yaml", "baseline-project.json"],
  ["0.13.0", "voting-app.yml", "baseline.json"],
  ["0.14.0", "voting-app.yml", "baseline.json"],
  ["0.14.0", "compose.yaml", "baseline-project.json"],
  ["0.15.0", "voting-app.yml", "baseline.json"],
])("the problems that %s found in %s do not count as new", (release, file, name) => {
  const folder = dirname(keptFile(release, file))
  const baseline: Findings = JSON.parse(readFileSync(keptFile(release, name), "utf8"))
  const report: Findings = JSON.parse(rehearse(folder, ["--json", "--baseline", keptFile(release, name), file]).stdout)
  const problems = ({ findings }: Findings) => findings.filter(({ level }) => level === "problem")
  const foundAgain = problems(report).filter((now) =>
    problems(baseline).some(({ id, service }) => id === now.id && service === now.service),
  )
  expect(foundAgain.length).toBeGreaterThan(0)
  expect(foundAgain.filter(({ isKnown }) => !isKnown)).toEqual([])
})

it.each(withProjects)("a project that passed its rehearsal as a deploy in %s passes with that baseline", (release) => {
  const { status, stdout, stderr } = rehearse(dirname(keptFile(release, "compose.yaml")), [
    "--as",
    "deploy",
    "--baseline",
    keptFile(release, "baseline-deploy.json"),
    "compose.yaml",
  ])
  expect(status, stdout + stderr).toBe(0)
})

it("a stack that 0.14.0 rehearsed as Drydock has no new problem with that baseline, and no warning", () => {
  const args = ["--as", "drydock", "--baseline", "baseline-drydock.json", "near.yml"]
  expect(rehearse(keptFolder("0.14.0"), args)).toMatchObject({ status: 0, stderr: "" })
})

describe.each(["0.3.0", "0.4.0", ...withProjects])("a file that a user of %s has kept", (release) => {
  const folder = dirname(keptFile(release, "snapshot-complete.yml"))

  it.each(["snapshot.yml", "snapshot-complete.yml"])("is a swarm to rehearse on: %s", (name) => {
    const [network, label] = withProjects.includes(release) ? ["front", "zone == b"] : ["mynet", "disk == ssd"]
    const file = `
services:
  probe:
    image: nginx:1.28
    networks: [${network}]
    secrets: [pw]
    deploy: { placement: { constraints: [node.labels.${label}] } }
networks: { ${network}: { external: true } }
secrets: { pw: { external: true } }
x-rehearsal:
  tests:
    it runs:
      - expect: { probe: 1/1, within: 1m }
`
    const { status, stdout, stderr } = rehearse(folder, ["--like", name, "-"], file)
    expect(status, stdout + stderr).toBe(0)
  })

  it("is a complete snapshot whose services migrate creates", async () => {
    const site = Object.assign(new TwoSwarms({}), { isElsewhere: true })
    site.new.init("node1")
    site.new.act({ do: "join", host: "node2", role: "worker" })
    site.new.act({ do: "label", host: "node2", labels: { disk: "ssd", zone: "a" } })
    writeFileSync(join(site.folder, "pw"), "hunter2")
    const snapshot = join(folder, "snapshot-complete.yml")
    const migrate = () => site.run(["--yes", "--daemon", "new://node1", "--secret", "pw=pw", snapshot])
    if (withProjects.includes(release)) {
      // It has a deployed project, whose layers only a deploy can bring.
      expect(await migrate()).toMatchObject({ exitCode: 1, output: expect.stringContaining("Run 'drydock deploy'") })
      expect(site.new.services()).toEqual([])
      for (const Name of ["notes_app", "notes_site"])
        site.new.createService({ Name, TaskTemplate: { ContainerSpec: { Image: "nginx:1.27" } } })
    }
    const { exitCode, output } = await migrate()
    expect(exitCode, output).toBe(0)
    const shown: ReadonlyArray<{ readonly Spec: { readonly Name: string } }> = JSON.parse(
      readFileSync(keptFile(release, "inspect.json"), "utf8"),
    )
    const names = (services: typeof shown) => services.map(({ Spec }) => Spec.Name).sort()
    expect(names(site.new.services())).toEqual(names(shown))
  })
})

it("the journal of a migration that 0.3.0 began opens at the same step", async () => {
  const { stdout } = await drydock(["migrate", "--dry-run"], {}, { cwd: keptFolder("0.3.0") })
  expect(stdout).toContain("19 of 28 steps done")
})
