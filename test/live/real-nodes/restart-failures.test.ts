// Each project runs the one scenario that shows its fault. With DRYDOCK_ALL_SCENARIOS=1 it runs all, which takes hours.
import { resolve } from "node:path"
import { afterAll, beforeAll, describe, expect, it } from "vitest"
import { eventually } from "../../../testbed/eventually.ts"
import { type Laptop, missingLaptop, startLaptop } from "../../../testbed/laptop.ts"
import { importRealImage, missingRealImages } from "../../../testbed/real-images.ts"

const allKilled = "all nodes are killed and restarted"

/** The project, the scenario, and what the report has to quote. */
const faults = [
  ["connects-once", "db is restarted", "the connection is already closed"],
  ["old-address", "app is restarted", "while connecting to upstream"],
  ["stale-pid-file", allKilled, "server.pid exists"],
  ["forgotten-script", "db is restarted", "NOSCRIPT"],
  ["lost-subscription", "db is restarted", "had no subscriber"],
  ["endless-pop", "manager1 is killed and restarted", "no worker took the job"],
  ["new-key", "web is restarted", "cannot decrypt"],
  ["lost-settings", "db is restarted", "no pg_hba.conf entry"],
]

const isSkipped = (missingLaptop() ?? missingRealImages()) !== undefined

describe.skipIf(isSkipped)("a real rehearsal", { timeout: 3_600_000 }, () => {
  let laptop: Laptop
  beforeAll(async () => {
    laptop = await startLaptop()
    for (const name of ["nginx", "node", "php", "postgres", "python", "redis"] as const)
      await importRealImage(laptop, name)
  })
  afterAll(() => laptop?.stop())

  function rehearse(name: string, title: string, REPAIRED = "") {
    const only = process.env.DRYDOCK_ALL_SCENARIOS ? [] : ["--only", title]
    const file = resolve(`test/live/real-nodes/fixtures/${name}.yaml`)
    return laptop.drydock(["rehearse", "--real", "--engine", laptop.host, ...only, file], { REPAIRED }).done
  }

  it.each(faults)("fails %s when %s, and passes its repair", async (name, title, cause) => {
    const [broken, repaired] = await Promise.all([rehearse(name, title), rehearse(name, title, "always")])

    expect(broken.stdout, broken.stderr).toContain("✓ the project starts")
    expect(broken.stdout).toContain(cause)
    expect(broken.code).toBe(1)
    expect(repaired.code, repaired.stdout + repaired.stderr).toBe(0)
  })

  it("restarts only the blamed service, notices the lost data, and names its folder", async () => {
    const { stdout, stderr, code } = await rehearse("beside-its-volume", "app is restarted")

    expect(stderr).toContain("web logs: ERROR the session has expired")
    expect(stdout).toContain("It worked again after a restart of web")
    expect(stdout).toContain("DRYDOCK_REHEARSAL=verify: the note is gone")
    expect(stdout.match(/^· .*/gm)).toEqual([expect.stringContaining("app loses its SQLite database in /srv/data")])
    expect(code).toBe(1)
  })

  it("verifies data and goes on without a service that stays down, and reports that after Ctrl-C", async () => {
    const file = resolve("test/live/real-nodes/fixtures/stuck-side-service.yaml")
    const run = laptop.drydock(["rehearse", "--real", "--engine", laptop.host, "--fail-on", "loses-data", file])
    await eventually("the fifth scenario", () => run.stderr().includes("Scenario 5"), {
      every_ms: 500,
      timeout_ms: 1_800_000,
    })
    run.child.kill("SIGINT")
    const { stdout, stderr, code } = await run.done

    expect(stdout, stderr).toMatch(
      /✗ all nodes are killed.*No restart repaired beat.*By then, data was lost.*possible cause/s,
    )
    expect(stdout).toContain("Not run, because beat did not work again: beat is restarted")
    expect(stdout).toMatch(/✗ app is restarted: data was lost/)
    expect(stdout).toMatch(/2 problems in 3 scenarios .*; interrupted/)
    expect(code).toBe(130)
  })

  // Drydock itself restarts the database of the first, and the fault of the second is a race.
  it.each(["no-restart", "starts-first"])("passes the repair of %s", async (name) => {
    expect(await rehearse(name, allKilled, "always")).toMatchObject({ code: 0 })
  })
})
