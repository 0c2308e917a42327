// docs/reference/shipped-images.md, "A first deploy".

import { execFile } from "node:child_process"
import { randomBytes } from "node:crypto"
import { once } from "node:events"
import { mkdirSync, readdirSync, utimesSync, writeFileSync } from "node:fs"
import { join } from "node:path"
import { promisify } from "node:util"
import { afterAll, beforeAll, describe, expect, it } from "vitest"
import { findShippedImages } from "../../client/api/shipping.ts"
import { httpEngine } from "../../client/connection/http.ts"
import { isUnread } from "../../core/model/shipped-image.ts"
import { hashOf } from "../../nodes/shipping/chunk-store.ts"
import { startCountingProxy } from "../../testbed/counting-proxy.ts"
import { type Dockerd, missingDockerd, startDockerd } from "../../testbed/dockerd.ts"
import { type Fleet, startFleet } from "../../testbed/fleet.ts"
import { main } from "../../testbed/node-process.ts"
import { eventually } from "../support/eventually.ts"
import { mustBeBuilt } from "../support/processes.ts"

let fleet: Fleet
let laptop: Dockerd

const containerd = ["--feature", "containerd-snapshotter=true"]
const managerSocket = (): string => fleet.cluster.nodes[0]?.socketPath ?? ""

/** A project whose image has two large layers, and which runs on every node. */
class Project {
  readonly name: string
  readonly #folder: string
  readonly #files = [randomBytes(17e6), randomBytes(17e6)]

  constructor(name: string) {
    this.name = name
    this.#folder = join(laptop.folder, name)
    mkdirSync(this.#folder)
    const deploy = { mode: "global", restart_policy: { condition: "on-failure", max_attempts: 1 } }
    const app = { build: ".", stop_signal: "SIGKILL", deploy }
    this.write("compose.yaml", JSON.stringify({ name, services: { app } }))
    this.write("Dockerfile", 'FROM busybox\nCOPY 0 /app/\nCOPY 1 /app/\nCMD ["sleep", "1d"]\n')
    for (const [at, content] of this.#files.entries()) this.write(String(at), content)
  }

  write(name: string, content: string | Buffer): void {
    writeFileSync(join(this.#folder, name), content)
  }

  /** As on another machine: no cache, and other times. */
  async cloneAgain(time: number): Promise<void> {
    for (const name of ["0", "1"]) utimesSync(join(this.#folder, name), time, time)
    await laptop.docker("builder", "prune", "--all", "--force")
  }

  drydock(args: ReadonlyArray<string>, socket = managerSocket()) {
    const env = { ...process.env, DOCKER_HOST: `unix://${socket}`, DOCKER_CONFIG: this.#folder }
    return promisify(execFile)(process.execPath, [main, ...args], { cwd: this.#folder, env })
  }

  deploy(socket?: string) {
    return this.drydock(["deploy", "--build-on", `unix://${laptop.socketPath}`], socket)
  }

  async outcomes(): Promise<string> {
    return (await this.drydock(["stack", "history", this.name, "--format", "{{.Outcome}}"])).stdout
  }

  async layers() {
    const body = { Repository: `drydock.invalid/${this.name}/app`, Layers: [] }
    const { Images } = await findShippedImages(httpEngine(`unix://${managerSocket()}`, "test"), { body })
    return Images[0]?.Layers.slice(1) ?? []
  }

  /** The container on each engine, which has the right files. */
  containers(): Promise<ReadonlyArray<string>> {
    const check = async ({ docker }: Dockerd): Promise<string> => {
      const id = await docker("ps", "-q", "--filter", `label=com.docker.swarm.service.name=${this.name}_app`)
      const sum = await docker("exec", id, "sh", "-c", "cat /app/* | sha256sum")
      expect(sum).toContain(hashOf(Buffer.concat(this.#files)))
      return id
    }
    return Promise.all(fleet.engines.map(check))
  }
}

describe.skipIf(missingDockerd() !== undefined)(
  "a first deploy to both image stores, and to Debian's own engine",
  () => {
    beforeAll(async () => {
      mustBeBuilt()
      fleet = await startFleet({
        managers: 2,
        workers: 1,
        engineFlagsAt: (index) => (index === 1 ? containerd : []),
        engineEnvAt: (index) => (index === 2 ? { PATH: "/usr/sbin:/usr/bin:/sbin:/bin" } : {}),
      })
      laptop = await startDockerd({ flags: containerd })
    })
    afterAll(async () => {
      await laptop?.stop()
      await fleet?.end()
    })

    it("ships gzip layers unread, leaves no stage, and an equal build restarts nothing", async () => {
      const project = new Project("whole")
      const { stdout, stderr } = await project.deploy()
      expect(stdout + stderr).toMatch(/Plan for whole.*uploaded 3\d/s)
      const containers = await project.containers()
      expect((await project.layers()).map((layer) => [layer.IsZstd, isUnread(layer)])).toEqual([
        [undefined, true],
        [undefined, true],
      ])
      for (const { docker } of fleet.engines) expect(await docker("images")).not.toContain("stage-")
      expect(await laptop.docker("images")).not.toContain("drydock-build")

      for (const time of [1e9, 1.1e9]) {
        await project.cloneAgain(time)
        await project.deploy()
        expect([await project.containers(), (await project.layers()).some(isUnread)]).toEqual([containers, false])
      }
    })

    it.each(["SIGINT", "SIGKILL"] as const)("succeeds with the same command after %s in the upload", async (signal) => {
      const project = new Project(signal.toLowerCase())
      const link = await startCountingProxy(join(laptop.folder, `${signal}.sock`), managerSocket(), 20)
      const first = project.deploy(link.socketPath)
      first.catch(() => {})
      const exited = once(first.child, "exit")
      await eventually("it is committed", async () => (await project.outcomes().catch(() => "")).includes("deploying"))
      first.child.kill(signal)
      await exited
      link.close()
      expect(await project.outcomes()).toBe("deploying\n")

      await project.deploy()
      await project.containers()
      expect(await project.outcomes()).toBe("good\n")
      expect(readdirSync(fleet.cluster.nodes[2]?.dataDir ?? "").join()).not.toContain("layer-")
    })
  },
)
