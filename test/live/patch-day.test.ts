// Three real workers under traffic, whose services reserve 60% of the memory and have no labels.

import { totalmem } from "node:os"
import { afterAll, beforeAll, describe, expect, it } from "vitest"
import { missingDockerd } from "../../testbed/dockerd.ts"
import { eventually } from "../../testbed/eventually.ts"
import { type Fleet, startFleet } from "../../testbed/fleet.ts"
import type { LoadReport } from "../../testbed/migration/load.ts"
import { cutPower, restorePower } from "../../testbed/power.ts"
import { missingRealImages } from "../../testbed/real-images.ts"
import { drydockOn, startClient, startDatabase } from "../../testbed/volumes/database.ts"

const slowly = { every_ms: 500 }
const workers = [1, 2, 3]
const words = (line: string): Array<string> => line.trim().split(/\s+/)

/** The flags of a service on the workers that reserves this share of a node's memory. */
const reserving = (share: number): string =>
  `--constraint node.role==worker --reserve-memory ${Math.floor(share * totalmem())}`

const server = "cd /tmp; echo hello >index.html; httpd -f -p 8080 & trap 'kill $!; sleep 1; exit' TERM; wait"
const member = "[ -f /member/id ] || hostname >/member/id; exec sleep 86400"

describe.skipIf((missingDockerd() ?? missingRealImages()) !== undefined)("on real workers", () => {
  let fleet: Fleet
  let database: Awaited<ReturnType<typeof startDatabase>>
  let load: ReturnType<typeof startClient<LoadReport>>
  let identities: ReadonlyArray<string>
  const manager = () => fleet.cluster.nodes[0] ?? expect.unreachable("there is no manager")
  const drydock = (line: string, ...more: ReadonlyArray<string>) => drydockOn(manager(), ...words(line), ...more)

  /** The running containers of a service, by what the engines list. An engine without power lists none. */
  async function containersOf(service: string) {
    const filter = `label=com.docker.swarm.service.name=${service}`
    const lists = fleet.engines.map(async (engine) => {
      const ids = await engine.docker("ps", "--quiet", "--filter", filter).catch(() => "")
      return ids === "" ? [] : words(ids).map((id) => ({ engine, id }))
    })
    return (await Promise.all(lists)).flat()
  }

  const allRun = () =>
    eventually(
      "every replica runs",
      async () =>
        (await Promise.all(["db", "set", "web"].map(containersOf))).map(({ length }) => length).join() === "1,3,5",
      slowly,
    )

  async function readIdentities(): Promise<ReadonlyArray<string>> {
    const members = await containersOf("set")
    return (await Promise.all(members.map(({ engine, id }) => engine.docker("exec", id, "cat", "/member/id")))).sort()
  }

  beforeAll(async () => {
    fleet = await startFleet({ managers: 1, workers: workers.length })
    database = await startDatabase(fleet, manager(), 500, reserving(0.4))
    const create = "service create --quiet --no-resolve-image --init --update-monitor 1ms"
    const volume = "--mount src=member-{{.Task.Slot}},dst=/member"
    await drydock(`${create} --name set --replicas 3 ${volume} ${reserving(0.15)} real/postgres sh -c`, member)
    const check = [
      "--health-interval",
      "500ms",
      "--health-start-period",
      "5m",
      "--health-cmd",
      "wget -qO- 127.0.0.1:8080",
    ]
    await drydock(
      `${create} --name web --replicas 5 --publish 8080:8080 ${reserving(0.19)}`,
      ...check,
      "real/postgres",
      "sh",
      "-c",
      server,
    )
    identities = await readIdentities()
    load = startClient<LoadReport>(fleet, "migration/load.js", [`http://${manager().address}:8080/`])
  }, 600_000)

  afterAll(async () => {
    database?.end()
    load?.end()
    await fleet?.end()
  })

  it.for(workers)(
    "a drain and a reboot of worker%i lose no row or request, and leave the set its majority",
    { timeout: 600_000 },
    async (n) => {
      await eventually("the site responds", async () => (await load.report()).lost === 0, slowly)
      let isDraining = true
      let fewest = 3
      const drained = drydock(`node drain --force worker${n}`).finally(() => {
        isDraining = false
      })
      // Two counts in a row, because the engines are not read at the same instant.
      const count = async () => (await containersOf("set")).length
      const watch = async () => {
        while (isDraining) fewest = Math.min(fewest, Math.max(await count(), await count()))
      }
      await Promise.all([drained, watch()])
      const { lost: lostRequests } = await load.report()

      await cutPower(fleet, n)
      await restorePower(fleet, n)
      await drydock(`node update --availability active worker${n}`)
      await eventually(
        "the node is ready",
        async () => (await drydock(`node inspect -f {{.Status.State}} worker${n}`)) === "ready\n",
        slowly,
      )
      await allRun()
      expect(fewest).toBeGreaterThanOrEqual(2)
      expect({ lostRequests, lostRows: (await database.audit()).lost }).toEqual({ lostRequests: 0, lostRows: 0 })
    },
  )

  it("after a power cut of all workers, every replica runs on its data", { timeout: 600_000 }, async () => {
    const [{ engine } = expect.unreachable("the database does not run")] = await containersOf("db")
    const home = fleet.engines.indexOf(engine)
    await Promise.all(workers.map((n) => cutPower(fleet, n)))
    await eventually(
      "all workers are down",
      async () => (await drydock("node ls")).match(/Down/g)?.length === 3,
      slowly,
    )
    // The database's node returns first, when all other replicas are looking for capacity.
    for (const n of [home, ...workers.filter((other) => other !== home)]) await restorePower(fleet, n)

    await allRun()
    expect([(await database.audit()).lost, await readIdentities()]).toEqual([0, identities])
  })

  it("a volume that is removed through Drydock's socket starts empty", { timeout: 600_000 }, async () => {
    const [{ engine } = expect.unreachable("the database does not run")] = await containersOf("db")
    const home = fleet.cluster.nodes[fleet.engines.indexOf(engine)] ?? expect.unreachable()
    await drydock("service scale --detach db=0")
    await expect(drydockOn(home, "volume", "rm", "absent")).rejects.toThrow("no such volume")
    await eventually("the volume is removed", () => drydockOn(home, "volume", "rm", "data"), slowly)
    await drydock("service scale --detach db=1")
    const tables = "select count(*) from pg_tables where tablename = 'ledger'"
    expect(await eventually("Postgres answers", () => database.sql(tables), slowly)).toBe("0")
  })
})
