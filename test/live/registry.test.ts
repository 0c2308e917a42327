import { spawnSync } from "node:child_process"
import { mkdirSync, writeFileSync } from "node:fs"
import { join } from "node:path"
import { afterAll, beforeAll, describe, expect, it } from "vitest"
import type { Cli } from "../../cli/cli.ts"
import { httpEngine } from "../../client/connection/http.ts"
import { pullImage } from "../../client/registry/pull.ts"
import { missingDockerd } from "../../testbed/dockerd.ts"
import { type Fleet, startFleet } from "../../testbed/fleet.ts"
import { askedOfProxy } from "../../testbed/setups/behind-proxy.ts"
import { registryUsers } from "../../testbed/setups/private-registry.ts"
import { eventually } from "../support/eventually.ts"
import { main, mustBeBuilt } from "../support/processes.ts"

const cannot =
  missingDockerd() ??
  (spawnSync("docker-registry", ["--version"]).error
    ? "there is no docker-registry: tools/docker-today.sh has it"
    : undefined)
if (cannot !== undefined && process.env.CI === "true") throw new Error(cannot)

describe.skipIf(cannot !== undefined)("two hosts behind proxies, and a registry that wants a password", () => {
  let fleet: Fleet
  let registry: string

  beforeAll(async () => {
    mustBeBuilt()
    fleet = await startFleet({ managers: 1, workers: 1, setups: "private-registry,behind-proxy" })
    registry = `${fleet.cluster.nodes[0]?.address}:5000`
  })
  afterAll(() => fleet?.end())

  const home = (name: string): string => join(fleet.cluster.folder, name)

  /** The folder of one who is logged in with these. */
  function login(name: string, password = registryUsers.get(name) ?? ""): string {
    const auth = Buffer.from(`${name}:${password}`).toString("base64")
    mkdirSync(home(name), { recursive: true })
    writeFileSync(join(home(name), "config.json"), JSON.stringify({ auths: { [registry]: { auth } } }))
    return home(name)
  }

  /** Runs the command at a node's daemon. */
  function drydock(node: number, user: string, ...argv: ReadonlyArray<string>): string {
    const DOCKER_HOST = `unix://${fleet.cluster.nodes[node]?.socketPath}`
    const env = { ...process.env, DOCKER_HOST, DOCKER_CONFIG: home(user) }
    const { status, stdout, stderr } = spawnSync(process.execPath, [main, ...argv], { env, encoding: "utf8" })
    if (status !== 0) throw new Error(`${argv.join(" ")}: ${stdout}${stderr}`)
    return stdout
  }

  it("every password reaches the registry, by push, pull, build, and on the nodes of a service", async () => {
    login("odd7")
    const [manager, worker] = fleet.engines
    const image = `${registry}/team/app:1`
    await manager?.docker("tag", "busybox:latest", image)
    const file = join(home("odd7"), "project.yaml")
    const built = "build: { dockerfile_inline: 'FROM busybox' }"
    writeFileSync(file, `name: shop\nservices: { app: { image: "${image}", ${built} } }\n`)
    const compose = (...argv: ReadonlyArray<string>) => drydock(0, "odd7", "compose", "-f", file, ...argv)
    compose("push")
    compose("pull")
    await manager?.docker("rmi", image)
    const base = join(home("odd7"), "base.yaml")
    writeFileSync(base, `name: base\nservices: { app: { build: { dockerfile_inline: "FROM ${image}" } } }\n`)
    drydock(0, "odd7", "compose", "-f", base, "build")

    const engine = httpEngine(`unix://${worker?.socketPath}`, "test")
    const quiet = { out: () => {}, err: () => {}, isTerminal: false, onInterrupt: () => () => {} }
    for (const name of registryUsers.keys()) {
      const cli = { ...quiet, engine, env: { DOCKER_CONFIG: login(name) } } as unknown as Cli
      await expect(pullImage(cli, image), name).resolves.toBeUndefined()
    }
    const stranger = { ...quiet, engine, env: { DOCKER_CONFIG: login("length1", "wrong") } } as unknown as Cli
    await expect(pullImage(stranger, image)).rejects.toThrow(/unauthorized|no basic auth/i)
    expect(askedOfProxy(worker?.namespace ?? "").some((line) => line.includes(`${registry}/v2/team/app`))).toBe(true)
    await worker?.docker("rmi", image)

    const onWorker = ["--constraint", "node.role==worker", "--with-registry-auth", "--detach"]
    drydock(0, "odd7", "service", "create", "--name", "web", ...onWorker, image, "sleep", "1d")
    await eventually("the worker runs it", async () => {
      expect(await worker?.docker("ps", "--format", "{{.Image}}")).toContain("team/app")
    })
    // The registry told the digest to one who may ask.
    expect(drydock(0, "odd7", "service", "inspect", "web")).toContain(`${image}@sha256:`)
    const stack = join(home("odd7"), "stack.yml")
    const deploy = "deploy: { placement: { constraints: [node.role == worker] } }"
    writeFileSync(stack, `services: { app: { image: "${image}", command: sleep 1d, ${deploy} } }\n`)
    drydock(0, "odd7", "stack", "deploy", "--detach", "--with-registry-auth", "-c", stack, "shop")
    await eventually("the stack runs, too", async () => {
      expect(await worker?.docker("ps", "--format", "{{.Names}}")).toContain("shop_app")
    })
  })

  it("push uploads an image with the user's password, and prints what docker prints", () => {
    const DOCKER_CONFIG = login("length9")
    const image = `${registry}/team/pushed`
    const env = { ...process.env, DOCKER_HOST: `unix://${fleet.cluster.nodes[0]?.socketPath}`, DOCKER_CONFIG }
    drydock(0, "length9", "tag", "busybox", image)
    expect(drydock(0, "length9", "push", image)).toMatch(/^latest: digest: sha256:/m)
    // With containerd's store, the engine repeats this line for as long as the registry takes.
    const withoutWaiting = (output: string): string => output.replace(/^\w+: Waiting\n/gm, "")
    for (const options of [[], ["--quiet"], ["--all-tags"]]) {
      const args = ["push", ...options, image]
      const { stdout } = spawnSync("docker", args, { env, encoding: "utf8" })
      expect(withoutWaiting(drydock(0, "length9", ...args))).toBe(withoutWaiting(stdout))
    }
  })

  it("a deploy follows a moved private tag, unless its image on the worker declares a volume", async () => {
    login("length5")
    const run = (...argv: ReadonlyArray<string>): string => drydock(0, "length5", ...argv)
    const push = (version: number): void => {
      for (const [name, instruction] of Object.entries({ app: "", db: "VOLUME /data" })) {
        const folder = join(home("length5"), name)
        mkdirSync(folder, { recursive: true })
        writeFileSync(join(folder, "Dockerfile"), `FROM busybox\nENV VERSION=${version}\n${instruction}\n`)
        run("build", "-t", `${registry}/moved/${name}`, folder)
        run("push", `${registry}/moved/${name}`)
        // The manager has to ask the worker.
        run("rmi", `${registry}/moved/${name}`)
      }
    }
    const service = (name: string) => ({
      image: `${registry}/moved/${name}`,
      command: "sleep 1d",
      stop_signal: "SIGKILL",
      volumes: [`${name}:/data`],
      deploy: { placement: { constraints: ["node.role == worker"] }, update_config: { monitor: "1s" } },
    })
    const file = join(home("length5"), "moved.json")
    const services = { app: service("app"), db: service("db") }
    writeFileSync(file, JSON.stringify({ name: "moved", services, volumes: { app: {}, db: {} } }))
    const versionOf = async (name: string): Promise<string | undefined> => {
      const worker = fleet.engines[1]
      const id = await worker?.docker("ps", "-q", "--filter", `name=moved_${name}`)
      return worker?.docker("exec", id ?? "", "sh", "-c", "echo $VERSION")
    }

    for (const version of [1, 2]) {
      push(version)
      run("deploy", "--build-on", "manager", "-f", file)
    }
    expect([await versionOf("app"), await versionOf("db")]).toEqual(["2", "1"])
  })
})
