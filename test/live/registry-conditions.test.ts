import { execFile } from "node:child_process"
import { mkdirSync, readFileSync, writeFileSync } from "node:fs"
import { join } from "node:path"
import { promisify } from "node:util"
import { afterAll, beforeAll, describe, expect, it } from "vitest"
import type { RegistryCondition } from "../../sim/docker/engine/images/registry-condition.ts"
import { type Dockerd, missingDockerd } from "../../testbed/dockerd.ts"
import { type Fleet, startFleet } from "../../testbed/fleet.ts"
import { Registry } from "../../testbed/registry.ts"
import { eventually } from "../support/eventually.ts"
import { main, mustBeBuilt } from "../support/processes.ts"

interface Row {
  readonly condition: RegistryCondition
  /** The version that a first deploy starts, if the builder has 1 and the registry 2. */
  readonly first: "1" | "2"
  /** Why a node cannot get a private image. */
  readonly obstacle?: RegExp
}

const rows: ReadonlyArray<Row> = [
  { condition: "slow", first: "2" },
  { condition: "expired", first: "2", obstacle: /probably expired.*docker login/ },
  { condition: "throttled", first: "1", obstacle: /toomanyrequests|429/ },
  { condition: "failing", first: "1", obstacle: /503 Service Unavailable/ },
  { condition: "stalled", first: "2", obstacle: /not finished in time/ },
]

describe.skipIf(missingDockerd() !== undefined).each(["classic", "containerd"])("on the %s image store", (store) => {
  let fleet: Fleet
  let registry: Registry
  let manager: Dockerd
  let worker: Dockerd
  let host: string
  let folder: string

  beforeAll(async () => {
    mustBeBuilt()
    const engineFlags = [
      "--insecure-registry=10.77.0.0/24",
      `--feature=containerd-snapshotter=${store === "containerd"}`,
    ]
    fleet = await startFleet({ managers: 1, workers: 1, engineFlags })
    manager = fleet.engines[0] ?? expect.unreachable()
    worker = fleet.engines[1] ?? expect.unreachable()
    registry = new Registry(readFileSync(join(manager.folder, "image/rootfs.tar")))
    await registry.listen(manager.namespace, 5000)
    host = `${fleet.cluster.nodes[0]?.address}:5000`
    folder = join(fleet.cluster.folder, "project")
    mkdirSync(folder)
    const auths = { [host]: { auth: btoa(`ci:${registry.password}`) } }
    writeFileSync(join(folder, "config.json"), JSON.stringify({ auths }))
  })
  afterAll(() => {
    registry?.close()
    return fleet?.end()
  })

  async function drydock(command: string): Promise<string> {
    const env = { ...process.env, DOCKER_HOST: `unix://${fleet.cluster.nodes[0]?.socketPath}`, DOCKER_CONFIG: folder }
    const running = promisify(execFile)(process.execPath, [main, ...command.split(" ")], { env, cwd: folder })
    running.child.stdin?.end()
    const { stdout, stderr } = await running.catch((error) => Promise.reject(new Error(error.stdout + error.stderr)))
    return stdout + stderr
  }

  function deploy(name: string, services: object, jobs: object = {}): Promise<string> {
    writeFileSync(join(folder, "compose.yaml"), JSON.stringify({ name, services, jobs, volumes: { data: {} } }))
    return drydock("deploy --build-on manager")
  }

  const service = (tag: string, ...constraints: ReadonlyArray<string>) => ({
    image: `${host}/${tag}`,
    restart: "always",
    deploy: { placement: { constraints }, update_config: { monitor: "1s" }, rollback_config: { monitor: "1s" } },
  })
  const volumes = ["data:/var/lib/mysql"]
  const containerOf = (engine: Dockerd, name: string) =>
    engine.docker("ps", "-ql", "-f", "status=running", "-f", `name=${name}`)
  const versionOf = async (engine: Dockerd, name: string) =>
    engine.docker("exec", await containerOf(engine, name), "sh", "-c", "echo $VERSION")

  it.each(rows)("a project survives a registry that is $condition", async ({ condition: name, first, obstacle }) => {
    const [database, app, job] = [`${name}/mariadb:latest`, `private/${name}:web`, `private/${name}:job`]
    const db = { ...service(database, "node.role==manager"), volumes }
    registry.condition = "working"
    for (const tag of [database, app, job]) registry.publish(tag, "1")
    await manager.docker("pull", db.image)
    registry.publish(database, "2")

    // A first deploy. A download that has stalled never goes on, so the node has to begin another.
    registry.condition = name
    const deploying = deploy(name, { db })
    if (name === "stalled") {
      await eventually("the downloads hang", async () => registry.stalled.size === 3)
      registry.condition = "working"
    }
    expect((await deploying).includes("the registry did not answer")).toBe(first === "1")
    expect(await versionOf(manager, `${name}_db`)).toBe(first)
    const original = await containerOf(manager, `${name}_db`)

    // While the registry works, the worker gets two versions of a private application, and a job.
    registry.condition = "working"
    registry.publish(database, "3")
    const { image } = service(job)
    const triggers = { schedule: [{ cron: "0 0 29 2 *" }] }
    const deployAll = () =>
      deploy(name, { db, web: service(app) }, { backup: { image, command: "echo saved", triggers } })
    await drydock("node update --availability active worker1")
    await drydock("node update --availability pause manager1")
    expect(await deployAll()).toContain("--pull db")
    registry.publish(app, "2")
    await deployAll()

    // A second deploy, a rollback and a job.
    registry.condition = name
    await deployAll()
    expect(await versionOf(worker, `${name}_web`)).toBe("2")
    await drydock(`stack rollback ${name}`)
    expect(await versionOf(worker, `${name}_web`)).toBe("1")
    expect(await drydock("compose run backup")).toContain("saved")
    expect(await containerOf(manager, `${name}_db`)).toBe(original)

    // A restart.
    await drydock("node update --availability active manager1")
    await manager.docker("kill", original)
    await eventually("the database runs again", async () => (await containerOf(manager, `${name}_db`)) !== "")
    expect(await versionOf(manager, `${name}_db`)).toBe(first)

    // A drain.
    if (obstacle) await expect(drydock("node drain --timeout 15s worker1")).rejects.toThrow(obstacle)
    else {
      await drydock("node drain worker1")
      expect(await versionOf(manager, `${name}_web`)).toBe("1")
    }
    await drydock(`stack rm ${name}`)
    // The classic store keeps the connection of a cancelled download open while nothing arrives.
    if (store === "containerd") await eventually("no download is left", async () => registry.stalled.size === 0)
  })

  it.each(["tag", "container"])("a database on a worker's earlier data keeps the version of its %s", async (name) => {
    const tag = `${name}/mariadb:latest`
    const db = { ...service(tag), volumes }
    registry.condition = "working"
    registry.publish(tag, "1")
    await worker.docker("run", `--rm=${name === "tag"}`, "-v", `${name}_data:/data`, db.image, "touch", "/data/rows")
    registry.publish(tag, "2")
    if (name === "container") await worker.docker("pull", db.image)

    await drydock("node update --availability active worker1")
    expect(await deploy(name, { db })).toContain(`keeps the version of the ${name}`)
    expect(await versionOf(worker, `${name}_db`)).toBe("1")
  })
})
