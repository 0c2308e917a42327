import { execFile } from "node:child_process"
import { randomBytes } from "node:crypto"
import { mkdirSync, readFileSync, writeFileSync } from "node:fs"
import { join } from "node:path"
import { expect, it, onTestFinished } from "vitest"
import { missingDockerd } from "../../testbed/dockerd.ts"
import { startFleet } from "../../testbed/fleet.ts"
import { main } from "../support/processes.ts"

const project = `
services:
  db:
    image: busybox
    pull_policy: never
    command: httpd -f -h /data
    init: true
    restart: always
    expose: [80]
    labels: { traefik.enable: "true" }
    volumes: ["data:/data"]
    deploy: { placement: { constraints: [node.role==worker] } }
volumes: { data: {} }
`

it.skipIf(missingDockerd() !== undefined)(
  "compose copies, runs, stops and removes on the real engine of another node",
  async () => {
    const fleet = await startFleet({ managers: 1, workers: 1 })
    onTestFinished(() => fleet.end())
    const worker = fleet.engines[1] ?? expect.unreachable()
    const cwd = join(fleet.cluster.folder, "shop")
    const env = {
      PATH: process.env.PATH,
      DOCKER_CONFIG: cwd,
      DOCKER_HOST: `unix://${fleet.cluster.managers[0]?.socketPath}`,
    }
    const drydock = (args: ReadonlyArray<string>, input = Buffer.of(), exitCode = 0): Promise<Buffer> =>
      new Promise((resolve, reject) => {
        const options = { cwd, env, encoding: "buffer", maxBuffer: 2 ** 24 } as const
        const child = execFile(process.execPath, [main, ...args], options, (error, stdout, stderr) =>
          (error?.code ?? 0) === exitCode ? resolve(stdout) : reject(new Error(`${args.join(" ")}: ${stderr}`)),
        )
        child.stdin?.end(input)
      })

    const dump = randomBytes(2 ** 21)
    mkdirSync(cwd)
    writeFileSync(join(cwd, "compose.yaml"), project)
    writeFileSync(join(cwd, "dump"), dump)
    await drydock(["deploy", "--build-on", "manager"])
    expect(await worker.docker("ps", "--format", "{{.Ports}}")).toContain("80/tcp")

    await drydock(["compose", "cp", "dump", "db:/data/first"])
    const script = "cat >/data/second; wget -qO- http://db/first; exit 7"
    expect((await drydock(["compose", "run", "--rm", "db", "sh", "-c", script], dump, 7)).equals(dump)).toBe(true)

    await drydock(["compose", "stop", "--yes"])
    expect(await worker.docker("ps", "--filter", "name=shop")).not.toContain("shop_db")
    await drydock(["compose", "start"])
    await drydock(["compose", "cp", "db:/data/second", "copy"])
    expect(readFileSync(join(cwd, "copy")).equals(dump)).toBe(true)

    await drydock(["compose", "down", "--volumes", "--yes"])
    expect((await worker.docker("volume", "ls", "--quiet")).trim()).toBe("")
  },
)
