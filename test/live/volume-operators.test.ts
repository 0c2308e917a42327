import { cpSync, rmSync } from "node:fs"
import { dirname } from "node:path"
import { afterAll, afterEach, beforeAll, describe, expect, it } from "vitest"
import { answering } from "../../testbed/cluster.ts"
import { type Dockerd, missingDockerd } from "../../testbed/dockerd.ts"
import { eventually } from "../../testbed/eventually.ts"
import { type Fleet, startFleet } from "../../testbed/fleet.ts"
import { importRealImage, missingRealImages } from "../../testbed/real-images.ts"
import { drydockOn } from "../../testbed/volumes/database.ts"
import { managerCli } from "./manager-cli.ts"

const slowly = { every_ms: 250 }
const words = (line: string): Array<string> => line.split(/\s+/)

/** Like the official image, it starts a new database on an empty volume. */
const postgres = `[ -f /data/PG_VERSION ] || initdb --no-sync --auth trust --wal-segsize 1 /data
exec postgres -D /data -c jit=off`

const createTable = "create table if not exists ledger (id int)"
const listRows = "select 'rows:' || coalesce(string_agg(id::text, ',' order by id), '') from ledger"
const parseRows = (output: string): string | undefined => /rows:([\d,]*)/.exec(output)?.[1]

describe.skipIf((missingDockerd() ?? missingRealImages()) !== undefined)("Postgres keeps its rows", () => {
  let fleet: Fleet
  const { swarm } = managerCli(() => fleet)
  const manager = () => fleet.cluster.nodes[0] ?? expect.unreachable("there is no manager")
  const worker = (n: 1 | 2): Dockerd => fleet.engines[n] ?? expect.unreachable(`there is no worker${n}`)
  const drydock = (line: string) => drydockOn(manager(), ...words(line))
  const setAvailability = (node: string, availability: string) =>
    swarm("node", "update", "--availability", availability, node)

  beforeAll(async () => {
    fleet = await startFleet({ managers: 1, workers: 2 })
    await Promise.all([worker(1), worker(2)].map((engine) => importRealImage(engine, "postgres")))
  })
  afterEach(async () => void (await swarm("service", "rm", ...words(await swarm("service", "ls", "--quiet")))))
  afterAll(() => fleet?.end())

  function createService(name: string, volume: string, options = "--label drydock.volume=follow --stop-signal SIGINT") {
    const line = `service create --detach --no-resolve-image --name ${name} --mount src=${volume},dst=/data
      --user postgres --constraint node.role==worker --restart-delay 500ms ${options} real/postgres sh -c`
    return swarm(...words(line), postgres)
  }

  const findContainer = (engine: Dockerd, service: string) =>
    engine.docker("ps", "--quiet", "--filter", `label=com.docker.swarm.service.name=${service}`)

  async function sql(service: string, statement: string): Promise<string> {
    for (const engine of [worker(1), worker(2)]) {
      const id = await findContainer(engine, service)
      if (id !== "") return await engine.docker("exec", id, "psql", "-c", `${createTable}; ${statement}`)
    }
    throw new Error(`${service} does not run`)
  }

  const readRows = async (service: string) =>
    parseRows(await eventually(`${service} responds`, () => sql(service, listRows), slowly))

  async function insert(service: string, id: number): Promise<void> {
    await readRows(service)
    await sql(service, `insert into ledger values (${id})`)
  }

  /** Starts a database on worker1, with a volume of its own name and the row 1. */
  async function startDatabase(name: string, options?: string): Promise<void> {
    await setAvailability("worker1", "active")
    await setAvailability("worker2", "pause")
    await createService(name, name, options)
    await insert(name, 1)
    await setAvailability("worker2", "active")
  }

  /** Opens a copy with `docker run`, without the swarm. */
  const sqlByHand = (engine: Dockerd, volume: string, statement: string) =>
    engine.docker(
      ...words(`run --rm --network none --user postgres --volume ${volume}:/data real/postgres sh -c`),
      `echo "${statement}" | postgres --single -D /data postgres`,
    )

  /** The rows that the service has once it runs, or "waits" if its task says that it waits for its volume. */
  async function readOutcome(service: string): Promise<string | undefined> {
    const waits = async () => /waiting for .*volume/.test(await swarm("service", "ps", "--no-trunc", service))
    let waitingPolls = 0
    const look = async () => {
      const output = await sql(service, listRows).catch(() => undefined)
      waitingPolls = (await waits()) ? waitingPolls + 1 : 0
      // A task that is about to start also waits for a moment, while its nodes are asked.
      return output ?? (waitingPolls >= 8 && "waits")
    }
    const seen = await eventually(`${service} runs or waits`, look, slowly)
    return parseRows(seen) ?? seen
  }

  const awaitExit = (engine: Dockerd, id: string) =>
    eventually(
      "the old task has exited",
      async () => (await engine.docker("ps", "--quiet", "--filter", `id=${id}`)) === "",
      slowly,
    )

  it("when a move returns to a copy that was changed with docker run", async () => {
    await startDatabase("changed")
    await drydock("volume move changed worker2")
    await insert("changed", 2)
    await sqlByHand(worker(1), "changed", "insert into ledger values (3)")
    await drydock("volume move changed worker1")
    expect(await readRows("changed")).toBe("1,2")
    const aside = await worker(1).docker("volume", "ls", "--quiet", "--filter", "name=changed.aside")
    expect(aside, "the changed copy is set aside").not.toBe("")
    expect(parseRows(await sqlByHand(worker(1), aside, listRows))).toBe("1,3")
  })

  it("when its volume is removed while it is stopped, and docker run creates an empty one", async () => {
    await startDatabase("pruned")
    const byHand = (command: string) =>
      worker(1).docker(...words(`run --rm --network none -v pruned:/data -v saved:/saved real/postgres ${command}`))
    const task = await findContainer(worker(1), "pruned")
    await swarm("service", "scale", "--detach", "pruned=0")
    await awaitExit(worker(1), task)
    await byHand("tar -cf /saved/data.tar -C /data .")
    await eventually("the volume is unused", () => worker(1).docker("volume", "rm", "pruned"), slowly)
    await byHand("ls /data")
    await swarm("service", "scale", "--detach", "pruned=1")
    expect(await readOutcome("pruned")).toBe("waits")
    await byHand("tar -xf /saved/data.tar -C /data")
    await drydock("volume use --force pruned worker1")
    expect(await readRows("pruned")).toBe("1")
  })

  it("when its service is renamed, and the old server is slow to stop", async () => {
    // Postgres takes SIGHUP as a request to reload, so it runs until this test stops it.
    await startDatabase("old", "--label drydock.volume=follow --stop-signal SIGHUP --stop-grace-period 10m")
    const old = await findContainer(worker(1), "old")
    await swarm("service", "rm", "old")
    await createService("new", "old")
    // A second server would start meanwhile, and would not see these rows.
    const rows = Array.from({ length: 12 }, (_, i) => i + 1)
    for (const id of rows.slice(1)) await sql("old", `insert into ledger values (${id}); select pg_sleep(0.2)`)
    expect.soft(await findContainer(worker(1), "new"), "a second server runs").toBe("")
    await worker(1).docker("kill", "--signal", "SIGINT", old)
    expect(await readRows("new")).toBe(rows.join())
  })

  it("when a rollback removes its label, and its node is drained", async () => {
    await startDatabase("unlabelled", "--stop-signal SIGINT")
    await swarm(...words("service update --detach --no-resolve-image --label-add drydock.volume=follow unlabelled"))
    await swarm("service", "rollback", "--detach", "unlabelled")
    await insert("unlabelled", 2)
    await setAvailability("worker1", "drain")
    await eventually("it runs on worker2", async () => (await findContainer(worker(2), "unlabelled")) !== "", slowly)
    expect(await readRows("unlabelled")).toBe("1,2")
  })

  const atWorker1 = (line: string) => drydockOn(fleet.cluster.nodes[1] ?? expect.unreachable(), ...words(line))

  async function stopDatabase(name: string): Promise<void> {
    await swarm("service", "scale", "--detach", `${name}=0`)
    await eventually(
      "its container is removed",
      async () => (await worker(1).docker("ps", "-aq", "-f", `volume=${name}`)) === "",
      slowly,
    )
  }

  it("when it is stopped during a prune, and then finds another Postgres on its volume", async () => {
    await startDatabase("busy")
    await stopDatabase("busy")
    await worker(1).docker("volume", "create", "scratch")
    expect(await atWorker1("volume prune --all --force")).toContain("scratch")

    await worker(1).docker(
      ...words("run -d --rm --name other --network none -u postgres -v busy:/data real/postgres postgres -D /data"),
    )
    await eventually(
      "the other responds",
      () => worker(1).docker("exec", "other", "psql", "-c", "insert into ledger values (2)"),
      slowly,
    )
    await swarm("service", "scale", "--detach", "busy=1")
    await eventually(
      "the task names it",
      async () => (await swarm("service", "ps", "--no-trunc", "busy")).includes("docker stop other"),
      slowly,
    )
    await worker(1).docker("stop", "other")
    expect(await readRows("busy")).toBe("1,2")

    // Neither the manager nor the other worker has ever had the volume.
    for (const node of fleet.cluster.nodes.filter((_, index) => index !== 1))
      await expect(drydockOn(node, ...words("run --rm -v busy:/data real/postgres true"))).rejects.toThrow(
        "is on worker1",
      )

    await drydock("volume move busy worker2")
    await expect(atWorker1("run --rm -v busy:/data real/postgres true")).rejects.toThrow("has moved to worker2")
  })

  it("when --force-new-cluster starts from a copy of the manager's data from before a move", async () => {
    await startDatabase("recovered")
    const data = dirname(manager().databasePath)
    async function copyWhileStopped(from: string, to: string): Promise<void> {
      await manager().end("SIGTERM")
      rmSync(to, { recursive: true, force: true })
      cpSync(from, to, { recursive: true, filter: (path) => !path.endsWith(".sock") })
      manager().start()
      await answering(manager())
    }
    await copyWhileStopped(data, `${data}.copy`)
    await eventually("the volume moves", () => drydock("volume move recovered worker2"), slowly)
    await insert("recovered", 2)
    const moved = await findContainer(worker(2), "recovered")
    await copyWhileStopped(`${data}.copy`, data)
    const address = `${manager().address}:2377`
    await swarm("swarm", "init", "--force-new-cluster", "--advertise-addr", address, "--listen-addr", address)
    // The older state does not have this task.
    await awaitExit(worker(2), moved)
    const outcome = await readOutcome("recovered")
    expect(["waits", "1,2"]).toContain(outcome)
    // On a busy host the task may only have waited for the nodes' reports, which then choose that copy too.
    const unlessChosen = ({ message }: Error) => expect(message).toContain("worker2 is the home of volume recovered")
    if (outcome === "waits") await drydock("volume use --force recovered worker2").catch(unlessChosen)
    expect(await readRows("recovered")).toBe("1,2")
  })
})
