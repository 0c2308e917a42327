import { spawnSync } from "node:child_process"
import { readFileSync, writeFileSync } from "node:fs"
import { join } from "node:path"
import { fileURLToPath } from "node:url"
import { beforeAll, describe, expect, it } from "vitest"
import { drydock } from "../../cli/helper.ts"
import { TwoSwarms } from "../../cli/migrate/two-swarms.ts"
import { main, mustBeBuilt } from "../../support/watched-simulation.ts"

const folder = fileURLToPath(new URL(".", import.meta.url))

interface Findings {
  readonly findings: ReadonlyArray<{
    readonly id: string
    readonly service: string
    readonly level: string
    readonly isKnown?: true
  }>
}

function rehearse(args: ReadonlyArray<string>, input = "") {
  const options = { cwd: folder, input, encoding: "utf8", maxBuffer: 2 ** 26 } as const
  return spawnSync(process.execPath, [main, "rehearse", "--offline", ...args], options)
}

describe("a file that a user of 0.3.0 has kept", () => {
  beforeAll(mustBeBuilt)

  it("is a baseline whose problems do not count as new", () => {
    const baseline: Findings = JSON.parse(readFileSync(join(folder, "baseline.json"), "utf8"))
    const report: Findings = JSON.parse(rehearse(["--json", "--baseline", "baseline.json", "voting-app.yml"]).stdout)
    const problems = ({ findings }: Findings) => findings.filter(({ level }) => level === "problem")
    const foundAgain = problems(report).filter((now) =>
      problems(baseline).some(({ id, service }) => id === now.id && service === now.service),
    )
    expect(foundAgain.length).toBeGreaterThan(0)
    expect(foundAgain.filter(({ isKnown }) => !isKnown)).toEqual([])
  })

  it.each(["snapshot.yml", "snapshot-complete.yml"])("is a swarm to rehearse on: %s", (name) => {
    const file = `
services:
  probe:
    image: nginx:1.28
    networks: [mynet]
    secrets: [pw]
    deploy: { placement: { constraints: [node.labels.disk == ssd] } }
networks: { mynet: { external: true } }
secrets: { pw: { external: true } }
x-rehearsal:
  tests:
    it runs:
      - expect: { probe: 1/1, within: 1m }
`
    const { status, stdout, stderr } = rehearse(["--like", name, "-"], file)
    expect(status, stdout + stderr).toBe(0)
  })

  it("is a complete snapshot whose services migrate creates", async () => {
    const site = Object.assign(new TwoSwarms({}), { isElsewhere: true })
    site.new.init("node1")
    site.new.join("node2", "worker")
    site.new.labelNode("node2", { disk: "ssd", zone: "a" })
    writeFileSync(join(site.folder, "pw"), "hunter2")
    const snapshot = join(folder, "snapshot-complete.yml")
    const { exitCode, output } = await site.run(["--yes", "--daemon", "new://node1", "--secret", "pw=pw", snapshot])
    expect(exitCode, output).toBe(0)
    const shown: ReadonlyArray<{ readonly Spec: { readonly Name: string } }> = JSON.parse(
      readFileSync(join(folder, "inspect.json"), "utf8"),
    )
    const names = (services: typeof shown) => services.map(({ Spec }) => Spec.Name).sort()
    expect(names(site.new.services())).toEqual(names(shown))
  })

  it("is the journal of an interrupted migration, which opens at the same step", async () => {
    const { stdout } = await drydock(["migrate", "--dry-run"], {}, { cwd: folder })
    expect(stdout).toContain("19 of 28 steps done")
  })
})
