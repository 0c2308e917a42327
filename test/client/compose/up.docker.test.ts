import { execFile, spawnSync } from "node:child_process"
import { mkdtempSync, rmSync, writeFileSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import { setTimeout as delay } from "node:timers/promises"
import { afterAll, beforeAll, describe, expect, it } from "vitest"
import type { Cli } from "../../../cli/cli.ts"
import { processContext } from "../../../cli/process.ts"
import { main } from "../../../cli/run.ts"
import { type Dockerd, missingDockerd, startDockerd } from "../../../testbed/dockerd.ts"
import { composeMissing } from "../../conformance/docker.ts"
import { hasRequirement } from "../../support/requirement.ts"
import { serveSimulation } from "../../support/served-simulation.ts"

const cannot = missingDockerd()
const hasCompose = hasRequirement("docker compose", spawnSync("docker", ["compose", "version"]).status === 0)
const hasComposeV1 = hasRequirement("docker-compose 1.29", composeMissing() === undefined)

const shop = (interval: string) => `
services:
  web:
    image: nginx:alpine
    stop_grace_period: 1s
    environment: { GREETING: hello }
    depends_on: { db: { condition: service_healthy } }
  db:
    image: nginx:latest
    stop_grace_period: 1s
    volumes: ["data:/data"]
    healthcheck: { test: ["CMD", "true"], interval: ${interval} }
volumes: { data: }
`

interface Outcome {
  readonly code: number
  readonly stdout: string
  readonly stderr: string
}

interface Engine {
  readonly host: string
  /** How many times as fast as the clock on the wall. */
  readonly speed: number
  readonly end: () => Promise<unknown>
}

async function simulatedEngine(): Promise<Engine> {
  const { hosts, close } = await serveSimulation("compose", 20)
  return { host: hosts.get("worker1") ?? "", speed: 20, end: close }
}

async function realEngine(): Promise<Engine> {
  const dockerd: Dockerd = await startDockerd()
  return { host: `unix://${dockerd.socketPath}`, speed: 1, end: () => dockerd.stop() }
}

describe.each([
  ["a simulated engine", simulatedEngine, undefined],
  ["a real engine", realEngine, cannot],
])("drydock compose on %s", (_, start, missing) => {
  let engine: Engine
  let folder: string

  beforeAll(async () => {
    if (missing !== undefined) return
    engine = await start()
    folder = join(mkdtempSync(join(tmpdir(), "drydock-compose-")), "shop")
    spawnSync("mkdir", [folder])
    writeFileSync(join(folder, "compose.yaml"), shop("1s"))
  })
  afterAll(async () => {
    await engine?.end()
    if (folder) rmSync(join(folder, ".."), { recursive: true })
  })

  const run = (command: string, ...args: ReadonlyArray<string>): Promise<Outcome> =>
    new Promise((resolve) => {
      const env = { ...process.env, DOCKER_HOST: engine.host }
      execFile(command, args, { cwd: folder, env }, (error, stdout, stderr) =>
        resolve({ code: error ? 1 : 0, stdout, stderr }),
      )
    })
  const compose = async (...args: ReadonlyArray<string>): Promise<Outcome> => {
    const written = { stdout: "", stderr: "" }
    const out = (text: string | Uint8Array) => {
      written.stdout += text
    }
    const err = (text: string | Uint8Array) => {
      written.stderr += text
    }
    const connect = (): Cli => ({
      ...processContext.connect(engine.host),
      out,
      err,
      isTerminal: false,
      cwd: folder,
      sleep: (milliseconds) => delay(milliseconds / engine.speed),
    })
    return { code: await main(["compose", ...args], { out, err, connect }), ...written }
  }
  const containers = async (): Promise<ReadonlyArray<string>> =>
    (await compose("ps", "--all", "--format", "{{.ID}} {{.Name}} {{.State}}")).stdout
      .trim()
      .split("\n")
      .filter((line) => line !== "")

  it.skipIf(missing)(
    "runs pre_start steps in order before the first start, and again only after a failure or a change",
    async () => {
      const steps = (last: string) => `
name: steps
services:
  app:
    image: busybox
    command: sleep 1d
    init: true
    scale: 2
    environment: { WHO: service }
    volumes: ["log:/log"]
    pre_start:
      - command: sh -c 'echo once for the $$WHO >> /log/steps'
      - { command: sh -c 'echo for each $$WHO >> /log/steps; ${last}', image: alpine, per_replica: true, environment: { WHO: replica } }
volumes: { log: }
`
      const own = (...args: ReadonlyArray<string>) => compose("-f", "steps.yaml", ...args)
      const log = async () => (await own("exec", "-T", "app", "cat", "/log/steps")).stdout.trim().split("\n")
      writeFileSync(join(folder, "steps.yaml"), steps("echo no luck; exit 3"))
      const failed = await own("up", "--detach")
      expect(failed.stderr).toContain("app pre_start step 2 exited with status 3\nno luck")
      expect((await own("ps", "--all", "--format", "{{.State}}")).stdout).toBe("created\ncreated\n")
      writeFileSync(join(folder, "steps.yaml"), steps("true"))
      expect(await own("up", "--detach")).toMatchObject({ code: 0 })
      await own("stop", "--timeout", "0")
      expect(await own("up", "--detach", "--scale", "app=3")).toMatchObject({ code: 0 })
      const [once, each] = ["once for the service", "for each replica"]
      expect(await log()).toEqual([once, each, once, each, each, each])
      await own("down", "--volumes", "--timeout", "0")
    },
  )

  it.skipIf(missing)("gives a step its own keys, and runs jobs only by hand", async () => {
    writeFileSync(join(folder, "step.env"), "WHO=step")
    writeFileSync(
      join(folder, "jobs.yaml"),
      `
name: jobs
services:
  app:
    image: busybox
    command: sleep 1d
    stop_signal: SIGKILL
    volumes: ["log:/log:ro"]
    pre_start: [{ entrypoint: [sh, -c], command: ["echo $$WHO >>/log/all"], env_file: step.env, volumes: ["log:/log", "own:/own"] }]
jobs:
  first: { image: busybox, command: "sh -c 'sleep 1; echo first >>/log/all'", volumes: ["log:/log"], triggers: { manual: true } }
  show: { image: busybox, command: cat /log/all, volumes: ["log:/log"], depends_on: [first], triggers: { schedule: ["0 3 * * *"] } }
volumes: { log: {}, own: {} }
`,
    )
    const own = (...args: ReadonlyArray<string>) => compose("-f", "jobs.yaml", ...args)
    expect((await own("up", "--wait")).stderr).toContain("job show will not run on its schedule")
    expect((await own("up", "--detach", "first")).stderr).toContain("first is a job")
    expect((await own("run", "--rm", "-T", "show")).stdout).toBe("step\nfirst\n")
    expect(await own("restart")).toMatchObject({ code: 0 })
    expect(await own("start")).toMatchObject({ code: 0 })
    expect((await own("run", "--rm", "-T", "show")).stdout).toBe("step\nfirst\nfirst\n")
    await own("down", "--volumes")
  })

  it.skipIf(missing)("brings a project up, changes only what changed, and takes it down", async () => {
    const dry = await compose("up", "--dry-run", "--detach")
    expect(dry).toMatchObject({ code: 0 })
    expect(dry.stderr).toContain("DRY-RUN MODE -  Container shop-web-1  Created")
    expect(await containers()).toEqual([])

    expect(await compose("up", "--detach")).toMatchObject({ code: 0 })
    const first = await containers()
    expect(first.map((line) => line.replace(/^\S+ /, ""))).toEqual(["shop-db-1 running", "shop-web-1 running"])
    expect((await compose("up", "--detach")).stderr).not.toContain("Creat")
    expect(await containers()).toEqual(first)

    writeFileSync(join(folder, "compose.yaml"), shop("2s"))
    expect(await compose("up", "--detach", "--scale", "web=2")).toMatchObject({ code: 0 })
    const second = await containers()
    expect(second).toHaveLength(3)
    expect(second.filter((line) => first.includes(line)).map((line) => line.split(" ")[1])).toEqual(["shop-web-1"])

    expect(await compose("stop", "web")).toMatchObject({ code: 0 })
    expect((await containers()).filter((line) => line.endsWith("exited"))).toHaveLength(2)
    expect((await compose("ls", "--quiet")).stdout).toBe("shop\n")
    expect(await compose("down", "--volumes")).toMatchObject({ code: 0 })
    expect(await containers()).toEqual([])
    expect((await run("docker", "volume", "ls", "-q")).stdout).toBe("")
  })

  it.skipIf(missing ?? !hasCompose)(
    "shares a project with docker compose: each leaves alone what the other made",
    async () => {
      expect(await run("docker", "compose", "up", "--detach")).toMatchObject({ code: 0 })
      const theirs = await containers()
      expect(theirs).toHaveLength(2)
      expect(await compose("up", "--detach")).toMatchObject({ code: 0 })
      expect(await containers()).toEqual(theirs)
      expect(await compose("down")).toMatchObject({ code: 0 })
      expect(await compose("up", "--detach")).toMatchObject({ code: 0 })
      const ours = await containers()
      expect(await run("docker", "compose", "up", "--detach")).toMatchObject({ code: 0 })
      expect(await containers()).toEqual(ours)
      expect(await run("docker", "compose", "down", "--volumes")).toMatchObject({ code: 0 })
      expect(await containers()).toEqual([])
    },
  )

  it.skipIf(missing ?? !hasComposeV1)("goes on with a project of docker-compose 1.29, and back", async () => {
    expect(await run("docker-compose", "up", "--detach")).toMatchObject({ code: 0 })
    expect(await containers()).toHaveLength(2)
    expect(await compose("stop")).toMatchObject({ code: 0 })
    expect(await compose("up", "--detach")).toMatchObject({ code: 0 })
    const ours = ["shop-db-1 running", "shop-web-1 running"]
    expect((await containers()).map((line) => line.replace(/^\S+ /, ""))).toEqual(ours)
    // Engines from 26 on do not tell what it needs to make a container anew.
    const kept = await containers()
    expect(await run("docker-compose", "up", "--detach", "--no-recreate")).toMatchObject({ code: 0 })
    expect(await containers()).toEqual(kept)
    expect(await compose("down", "--volumes")).toMatchObject({ code: 0 })
    expect(await containers()).toEqual([])
  })
})
