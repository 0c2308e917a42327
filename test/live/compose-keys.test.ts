import { execFile, spawnSync } from "node:child_process"
import { existsSync, mkdirSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import { fileURLToPath } from "node:url"
import { promisify } from "node:util"
import { afterAll, beforeAll, describe, expect, it } from "vitest"
import { type Dockerd, missingDockerd } from "../../testbed/dockerd.ts"
import { type Fleet, startFleet } from "../../testbed/fleet.ts"
import { main, type NodeProcess } from "../../testbed/node-process.ts"
import { eventually } from "../support/eventually.ts"
import { observeContainers, observeObjects } from "./compose-keys/observe.ts"

const cannot = missingDockerd()
const folder = fileURLToPath(new URL("./compose-keys/", import.meta.url))

/** There is no GPU to test with, so CDI hands out /dev/null under three names. */
const cdiSpecification = {
  cdiVersion: "0.6.0",
  kind: "example.test/ordinary",
  devices: ["first", "second", "third"].map((name) => ({
    name,
    containerEdits: { deviceNodes: [{ path: `/dev/${name}`, hostPath: "/dev/null" }] },
  })),
}

describe.skipIf(cannot !== undefined)("a compose file under docker compose and as a stack", () => {
  let specifications: string
  let fleet: Fleet
  let engine: Dockerd
  let node: NodeProcess

  beforeAll(async () => {
    specifications = mkdtempSync(join(tmpdir(), "drydock-cdi-"))
    writeFileSync(join(specifications, "ordinary.json"), JSON.stringify(cdiSpecification))
    const runc = spawnSync("sh", ["-c", "command -v runc"], { encoding: "utf8" }).stdout.trim()
    fleet = await startFleet({
      managers: 1,
      workers: 0,
      engineFlags: ["--feature", "cdi", "--cdi-spec-dir", specifications, "--add-runtime", `other=${runc}`],
      settings: () => ({ flags: ["--allow", "privileged,devices,host-namespaces"] }),
    })
    engine = fleet.engines[0] ?? expect.unreachable()
    node = fleet.cluster.nodes[0] ?? expect.unreachable()
  })

  afterAll(async () => {
    await fleet?.end()
    rmSync(specifications, { recursive: true })
  })

  /** Runs a command that must succeed. Returns its warnings. */
  async function run(
    socket: string,
    release: number,
    command: string,
    ...args: ReadonlyArray<string>
  ): Promise<string> {
    const DISK = readdirSync("/sys/block")
      .map((name) => `/dev/${name}`)
      .find(existsSync)
    const own = { DOCKER_HOST: `unix://${socket}`, RELEASE: String(release), DISK, CGROUP_PARENT: "docker.slice" }
    return (await promisify(execFile)(command, args, { cwd: folder, env: { ...process.env, ...own } })).stderr
  }
  const compose = (release: number, ...args: ReadonlyArray<string>) =>
    run(engine.socketPath, release, "docker", "compose", "--profile", "compared", ...args)
  const deploy = (release: number, ...args: ReadonlyArray<string>) =>
    run(
      node.socketPath,
      release,
      process.execPath,
      main,
      "stack",
      "deploy",
      "--compat",
      "spec",
      "--timeout",
      "100s",
      "--resolve-image",
      "never",
      ...args,
    )

  const answers = (address: string, port: number): Promise<boolean> =>
    engine.inNamespace("curl", "-sSf", "-m", "50", `http://${address}:${port}/log`).then(
      () => true,
      () => false,
    )

  async function observe(api: string) {
    await eventually("the containers that fail once run again, and both ports answer", async () => {
      for (const name of ["restarted", "retried"])
        await engine.docker(
          "exec",
          await engine.docker("ps", "--quiet", "--filter", `name=${name}`),
          "ls",
          "/second-run",
        )
      return (await answers(node.address, 8080)) && (await answers("127.0.0.1", 8081))
    })
    const isOpen = await answers(node.address, 8081)
    return { containers: await observeContainers(engine), objects: await observeObjects(engine, api), isOpen }
  }

  it("gives the same containers, in the same order, for every key that the manual calls supported", async () => {
    // The second release changes only the database.
    for (const release of [1, 2]) await compose(release, "up", "--detach")
    const expected = await observe(engine.socketPath)
    await compose(2, "down", "--volumes", "--timeout", "0")
    for (const release of [1, 2])
      expect(await deploy(release, "--profile", "compared", "keys")).not.toContain("Ignoring")
    expect(await observe(node.socketPath)).toEqual(expected)
    // So that two failures cannot pass for agreement.
    expect(expected.isOpen).toBe(false)
    expect(expected.containers.devices?.[0]?.within).toContain("/dev/third character special file 1:3")
    expect(expected.containers.app?.[0]?.within).toMatch(
      /db is ready\nmigrated\napp starts\npost_start after 7 \/bin .*\ndb is ready\napp starts\n.*\npre_stop before 8 \/etc /,
    )
  })

  it("runs pre_start, which docker compose 2.40 does not have, with the task's networks, volumes and secrets", async () => {
    const steps = join(engine.folder, "steps")
    mkdirSync(steps)
    const step = (text: string) => `[sh, -c, "echo ${text} $$(cat /run/secrets/word) >> /shared/log && ping -c 1 peer"]`
    const file = `
x-idle: &idle { image: "busybox:1.36", command: sleep 1d, init: true, deploy: { update_config: { monitor: 1s } } }
services:
  peer: *idle
  app:
    <<: *idle
    depends_on: [peer]
    secrets: [word]
    volumes: ["shared:/shared", /own]
    pre_start:
      - { command: ${step("once")} }
      - { command: ${step("each")}, per_replica: true, image: alpine }
      - { command: touch /own/prepared, per_replica: true }
volumes: { shared: }
secrets: { word: { environment: RELEASE } }`
    writeFileSync(join(steps, "compose.yaml"), file)
    await deploy(7, "-c", join(steps, "compose.yaml"), "steps")
    const id = await engine.docker("ps", "--all", "--quiet", "--filter", "name=steps_app\\.")
    expect(await engine.docker("exec", id, "sh", "-c", "cat /shared/log; ls /own")).toBe("once 7\neach 7\nprepared")
  })
})
