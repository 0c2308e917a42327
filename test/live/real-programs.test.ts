import { execFile } from "node:child_process"
import { writeFileSync } from "node:fs"
import { join } from "node:path"
import { fileURLToPath } from "node:url"
import { promisify } from "node:util"
import { afterAll, beforeAll, describe, expect, it } from "vitest"
import { answering } from "../../testbed/cluster.ts"
import { missingDockerd } from "../../testbed/dockerd.ts"
import { eventually } from "../../testbed/eventually.ts"
import { type Fleet, startFleet } from "../../testbed/fleet.ts"
import { within } from "../../testbed/lan.ts"
import { importRealImage, missingRealImages } from "../../testbed/real-images.ts"
import { managerCli } from "./manager-cli.ts"

const stack = fileURLToPath(new URL("real-programs/stack.yml", import.meta.url))
const slowly = { every_ms: 300 }

describe.skipIf((missingDockerd() ?? missingRealImages()) !== undefined)("real programs on two hosts", () => {
  let fleet: Fleet
  const { swarm } = managerCli(() => fleet)
  const managerEngine = () => fleet.engines[0] ?? expect.unreachable("there is no manager")
  const worker = () => fleet.cluster.nodes[1] ?? expect.unreachable("there is no worker")

  beforeAll(async () => {
    fleet = await startFleet({ managers: 1, workers: 1 })
    await Promise.all([
      importRealImage(managerEngine(), "traefik"),
      ...fleet.engines.map((engine) => importRealImage(engine, "postgres")),
    ])
    // The engine's socket is not at its usual path here.
    const override = join(managerEngine().folder, "socket.yml")
    const volumes = [`${managerEngine().socketPath}:/var/run/docker.sock:ro`]
    writeFileSync(override, JSON.stringify({ services: { proxy: { volumes } } }))
    await swarm("stack", "deploy", "--detach", "--resolve-image", "never", "-c", stack, "-c", override, "shop")
  })

  afterAll(() => fleet?.end())

  /** Sends a statement through the pool on the manager to the database on the worker. */
  async function sql(statement: string): Promise<string> {
    const pool = await managerEngine().docker("ps", "--quiet", "--filter", "name=shop_pool")
    return await managerEngine().docker("exec", pool, "psql", "--no-align", "--tuples-only", "--command", statement)
  }

  /** Identifies the server's process and the pool's connection to it. */
  const connection = () => sql("select pg_postmaster_start_time(), pg_backend_pid()")

  /** The tasks that answer six requests from outside, sent to the worker, where Traefik does not run. */
  async function servers(): Promise<ReadonlyArray<string>> {
    const urls = Array<string>(6).fill(`http://${worker().address}:8000/`)
    const curl = ["--silent", "--show-error", "--max-time", "5", "--header", "Host: shop.test", ...urls]
    const { stdout } = await promisify(execFile)(...within(fleet.outside.namespace, "curl", curl))
    return [...new Set(stdout.trim().split("\n"))].sort()
  }

  it("Traefik finds a service by its labels, reaches its tasks on both hosts, and follows its scaling", async () => {
    await eventually("both tasks answer", async () => expect(await servers()).toEqual(["web-1", "web-2"]), slowly)
    await swarm("service", "scale", "--detach", "shop_web=3")
    const all = ["web-1", "web-2", "web-3"]
    await eventually("the new task answers too", async () => expect(await servers()).toEqual(all), slowly)
  })

  it("a read-only Traefik still follows the service after its daemon has restarted", async () => {
    await swarm("service", "update", "--read-only", "--no-resolve-image", "--restart-delay", "1s", "shop_proxy")
    const manager = fleet.cluster.nodes[0] ?? expect.unreachable("there is no manager")
    await manager.end("SIGTERM")
    manager.start()
    await answering(manager)

    await eventually("the service is scaled", () => swarm("service", "scale", "--detach", "shop_web=4"), slowly)
    await eventually("the new task answers", async () => expect(await servers()).toContain("web-4"), slowly)
    expect(await swarm("service", "ps", "--no-trunc", "shop_proxy")).toContain("lost its Docker socket")
  })

  it("Postgres and the pool's connection survive a daemon that is stopped until its node is down", async () => {
    const before = await eventually("the pool reaches the database", connection, slowly)
    await worker().end("SIGKILL")
    const state = () => swarm("node", "inspect", "--format", "{{.Status.State}}", "worker1")
    await eventually("the worker is down", async () => (await state()) === "down", slowly)
    worker().start()
    await answering(worker())
    await eventually("the worker is back", async () => (await state()) === "ready", slowly)
    expect(await swarm("service", "ps", "--format", "{{.DesiredState}}", "shop_db")).toBe("Running")
    expect(await connection()).toBe(before)
  })

  it("the pool finds Postgres again after an update, with all that it wrote", async () => {
    await sql("create table orders as select generate_series(1, 10000) as id")
    const before = await connection()
    await swarm("service", "update", "--detach", "--force", "--no-resolve-image", "shop_db")
    await eventually("another server answers", async () => (await connection()) !== before, slowly)
    expect(await sql("select count(*) from orders")).toBe("10000")
  })
})
