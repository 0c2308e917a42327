import { afterAll, beforeAll, describe, expect, it } from "vitest"
import { missingDockerd } from "../../testbed/dockerd.ts"
import { eventually } from "../../testbed/eventually.ts"
import { type Fleet, startFleet } from "../../testbed/fleet.ts"
import { missingRealImages } from "../../testbed/real-images.ts"
import { startDatabase } from "../../testbed/volumes/database.ts"
import { managerCli, quick } from "./manager-cli.ts"

const slowly = { every_ms: 500 }

describe.skipIf((missingDockerd() ?? missingRealImages()) !== undefined)("Postgres keeps every committed row", () => {
  let fleet: Fleet
  let database: Awaited<ReturnType<typeof startDatabase>>
  const { swarm, create } = managerCli(() => fleet)
  const node = () => fleet.cluster.nodes[0] ?? expect.unreachable()
  const engine = (...args: ReadonlyArray<string>) => (fleet.engines[0] ?? expect.unreachable()).docker(...args)
  const writer = () => engine("ps", "--quiet", "--filter=volume=data")

  /** By the engine's own times, each container has exited before the next one started. */
  async function expectOneWriterAndAllRows(): Promise<void> {
    expect(await database.audit()).toMatchObject({ lost: 0 })
    const ids = (await engine("ps", "--all", "--quiet", "--filter=volume=data")).split("\n").toReversed()
    const runs = await engine("inspect", "--format={{.State.StartedAt}} {{.State.FinishedAt}}", ...ids)
    const times = runs.split(/\s/).slice(0, -1).map(Date.parse)
    expect(times).toEqual(times.toSorted((a, b) => a - b))
  }

  beforeAll(async () => {
    fleet = await startFleet({ managers: 1, workers: 0 })
    database = await startDatabase(fleet, node(), 100)
    await database.audit()
  })
  afterAll(async () => {
    database?.end()
    await fleet?.end()
  })

  it.each([["restart"], ["stop and start"]])("after %s through Drydock's socket", async (commands) => {
    const old = await writer()
    for (const command of commands.split(" and ")) await swarm(command, old)
    expect(await writer()).toMatch(new RegExp(`^(?!${old})\\w+$`))
    await expectOneWriterAndAllRows()
  })

  it("after a start with --attach, which fails because another container takes over", async () => {
    const old = await writer()
    await swarm("stop", old)
    await expect(swarm("start", "--attach", old)).rejects.toThrow("has started in another one")
    await swarm("start", old)
    await expectOneWriterAndAllRows()
  })

  it("beside a replica without a successor, which restarts although it is alone on its network", async () => {
    await swarm("network", "create", "--driver=overlay", "lonely")
    const volume = ["--label=drydock.volume=follow", "--mount=src=once,dst=/data"]
    await create("once", ...quick, ...volume, "--network=lonely", "--restart-condition=none", "busybox", "sleep", "1d")
    const list = () => engine("ps", "--quiet", "--filter=volume=once")
    const id = await list()
    for (let round = 0; round < 2; round++) await swarm("restart", id)
    expect(await list()).toBe(id)
  })

  it("after a restart through the engine's socket, and a start while the daemon is down", async () => {
    const old = await writer()
    // The successor waits until the restarted database has taken a row.
    await swarm("node", "update", "--availability=pause", node().name)
    await engine("restart", old)
    await eventually("the old container answers", () => database.sql("select 1"), slowly)
    await database.sql("create table late as select 1")
    await swarm("node", "update", "--availability=active", node().name)
    await eventually("the successor runs", async () => ![old, ""].includes(await writer()), slowly)
    await expectOneWriterAndAllRows()
    expect(await database.sql("select count(*) from late")).toBe("1")
    expect(await engine("inspect", "--format={{.State.ExitCode}}", old)).toBe("0")

    await node().end("SIGKILL")
    await expect(engine("start", old)).rejects.toThrow("drydock-has-replaced-this-container")
    expect(await engine("cp", `${old}:/data/PG_VERSION`, "-")).toContain("PG_VERSION")
    await engine("logs", old)
  })
})
