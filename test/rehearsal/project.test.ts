import { mkdtempSync, rmSync, writeFileSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import { afterAll, describe, expect, it } from "vitest"
import { drydock } from "../cli/helper.ts"

const folder = mkdtempSync(join(tmpdir(), "drydock-project-"))
afterAll(() => rmSync(folder, { recursive: true }))

const rehearse = (services: string, ...flags: Array<string>) => {
  writeFileSync(join(folder, "compose.yaml"), `services:\n${services}`)
  return drydock(["rehearse", "--offline", ...flags, join(folder, "compose.yaml")], {}, { cwd: folder })
}

const checked = "healthcheck: { test: ['CMD', 'true'], interval: 2s }"

describe("the rehearsal of a project on one host", () => {
  it("suggests --as deploy, unless one host was asked for", async () => {
    const services = "  web: { image: nginx, restart: always }"
    expect((await rehearse(services)).stdout).toMatch(/^.*pass --as deploy/)
    expect((await rehearse(services, "--as", "compose")).stdout).not.toContain("--as deploy")
  })

  it("shows in which order services start, and what they wait for", async () => {
    const { stdout } = await rehearse(`
  web: { image: nginx, restart: always, depends_on: { db: { condition: service_healthy }, migrate: { condition: service_completed_successfully } } }
  migrate: { image: busybox, command: sleep 3, depends_on: [db] }
  db: { image: postgres, environment: { POSTGRES_PASSWORD: x }, restart: always, ${checked} }
`)
    const told = stdout
      .split("\n")
      .flatMap((line) => /^ +\+[\d.]+s {2}(.*)$/.exec(line)?.[1]?.replace(/ +/g, " ") ?? [])
    expect(told[0]).toBe("db starts")
    expect(told).toContain("migrate starts, after db has started")
    expect(told.at(-1)).toBe("web starts, after db is healthy, migrate has completed")
    expect(told.indexOf("db is healthy")).toBeLessThan(told.length - 1)
  })

  it("starts a service that is built and has no image name", async () => {
    const { stdout } = await rehearse("  app: { build: ., restart: always }")
    expect(stdout).toMatch(/app +starts/)
  })

  it("finds services that are not restarted after a crash or a reboot", async () => {
    const { stdout, exitCode } = await rehearse(`
  web: { image: nginx, depends_on: [db] }
  db: { image: redis, restart: unless-stopped }
`)
    expect(exitCode).toBe(1)
    expect(stdout).toContain("✗ stays down: web stays down when it crashes or the host reboots")
    expect(stdout).not.toContain("db stays down")
  })

  it("notes that depends_on is not honoured after a reboot", async () => {
    const { stdout, exitCode } = await rehearse(`
  web: { image: a/web, restart: always, depends_on: { db: { condition: service_healthy } } }
  db: { image: redis, restart: always, ${checked} }
`)
    expect(exitCode).toBe(0)
    expect(stdout).toContain("· after a reboot, web may start before db is healthy")
  })

  it("has the remedy in the advice of its JSON", async () => {
    const { stdout } = await rehearse("  web: { image: nginx }", "--json")
    expect(JSON.parse(stdout).findings[0].advice).toContain("restart: unless-stopped")
  })

  it("says why a project does not come up", async () => {
    const { stdout, exitCode } = await rehearse(`
  web: { image: nginx, depends_on: { migrate: { condition: service_completed_successfully } } }
  migrate: { image: busybox, command: 'false' }
`)
    expect(exitCode).toBe(1)
    expect(stdout).toContain(
      `migrate does not start (line 4) [does-not-start]\n    service "migrate" didn't complete successfully: exit 1`,
    )
  })
})
