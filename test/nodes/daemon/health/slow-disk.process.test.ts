import { mkdirSync, mkdtempSync, rmSync } from "node:fs"
import { tmpdir } from "node:os"
import { dirname, join } from "node:path"
import { describe, expect, it, onTestFinished } from "vitest"
import { answering, LiveCluster } from "../../../../testbed/cluster.ts"
import { NodeProcess } from "../../../../testbed/node-process.ts"
import { missingSlowDisk, SlowDisk } from "../../../../testbed/slow-disk.ts"
import { eventually, hang_ms } from "../../../support/eventually.ts"
import { reserveNetwork } from "../../../support/ports.ts"
import { hasRequirement } from "../../../support/requirement.ts"

function newDisk(): SlowDisk {
  const disk = new SlowDisk()
  onTestFinished(() => disk.remove())
  return disk
}

/** A long election timeout, so that a busy machine causes no elections. */
async function start(managers: number, workers = 0) {
  const disks = Array.from({ length: managers + workers }, newDisk)
  const flags = ["--election-timeout", "2s"]
  const place = (at: number) => ({ engine: "sim:", flags, wrapper: disks[at]?.wrapper ?? [] })
  const cluster = await LiveCluster.start({ managers, workers, place })
  onTestFinished(() => cluster.end())
  const node = (at: number): NodeProcess => cluster.nodes[at] ?? expect.unreachable()
  const disk = (at: number): SlowDisk => disks[at] ?? expect.unreachable()
  expect(await cluster.leader()).toBe(node(0))
  return { cluster, disks, node, disk }
}

const write = (node: NodeProcess, Name: string) =>
  node.call("POST", "/configs/create", { body: { Name, Data: "eA==" }, timeout_ms: hang_ms })

const shows = (node: NodeProcess, path: string, text: string | RegExp) =>
  eventually(`${path} of ${node.name} has ${text}`, async () => {
    expect(JSON.stringify(await node.get(path))).toMatch(text)
  })

const elections = ({ managers }: LiveCluster): number =>
  managers.flatMap((manager) => manager.log().match(/role=candidate/g) ?? []).length

describe.skipIf(!hasRequirement("Linux 5.19 and a C compiler", !missingSlowDisk()))("real daemons", () => {
  it("acknowledge nothing while all disks hang, keep their leader, answer reads, and name the disks", async () => {
    const { cluster, disks, node } = await start(3)
    const before = elections(cluster)
    for (const disk of disks) disk.hang()
    let isAnswered = false
    const written = write(node(1), "late").finally(() => {
      isAnswered = true
    })

    // The report has the time for which the flush has been waiting: longer than any election timeout.
    await shows(node(1), "/drydock/status", /("disk":\{"State":"slow","FlushMillis":([5-9]\d{3}|\d{5})\}.*){3}/)
    for (const manager of cluster.managers) expect(await manager.get("/configs")).toEqual([])
    expect(isAnswered).toBe(false)
    expect(node(0).log()).toContain("the disk of manager1 is slow: a flush takes")

    for (const disk of disks) disk.delay(0)
    expect((await written).status).toBe(201)
    expect(elections(cluster)).toBe(before)
    await eventually("it has recovered", () => node(0).log().includes("the disk of manager1 is well again"))
  })

  it("refuse writes at once when 64 MiB of them wait for a disk, and name it", async () => {
    const { node, disk } = await start(1)
    disk(0).hang()
    const first = write(node(0), "first")
    await shows(node(0), "/drydock/status", /"FlushMillis":([5-9]\d{3}|\d{5})/)

    // The largest config has 1.3 MiB in base 64, so 49 of them fit.
    const Data = Buffer.alloc(1000 * 1024 - 1).toString("base64")
    const answers = Array.from({ length: 50 }, (_, at) =>
      node(0).call("POST", "/configs/create", { body: { Name: `large${at}`, Data }, timeout_ms: hang_ms }),
    )
    const refused = await Promise.race(answers)
    expect(refused.status).toBe(503)
    expect(refused.error).toContain("too many requests are waiting (the disk of manager1 is slow")
    expect(await node(0).get("/configs")).toEqual([])

    disk(0).delay(0)
    await first
    expect((await Promise.all(answers)).filter(({ status }) => status === 503)).toHaveLength(1)
    await eventually("writes succeed again", async () => (await write(node(0), "after")).status === 201)
  })

  it("hand over from a leader whose disk hangs, which still serves its clients", async () => {
    const { cluster, node, disk } = await start(3)
    disk(0).hang()
    const written = await Promise.all([write(node(0), "own"), write(node(1), "forwarded")])
    expect(written.map(({ status }) => status)).toEqual([201, 201])
    await eventually("another manager leads", async () => ((await cluster.leader()) ?? node(0)) !== node(0))
    expect((await write(node(0), "second")).status).toBe(201)
    await shows(node(0), "/configs", /second/)
    await shows(node(0), "/drydock/why/manager1", "the disk of manager1 is slow")
  })

  it("do not count a flush that failed, and name the disks to a client of a healthy manager", async () => {
    const { node, disk } = await start(3)
    expect((await write(node(0), "before")).status).toBe(201)
    for (const at of [1, 2]) disk(at).fail("EIO")
    const refused = write(node(0), "never")
    await shows(node(0), "/drydock/status", /("disk":\{"State":"failing"\}.*){2}/)
    // The kernel may have dropped the pages, so a later flush that succeeds proves nothing.
    for (const at of [1, 2]) disk(at).delay(0)
    expect((await refused).error).toContain("the disk of manager2 is failing; the disk of manager3 is failing")

    for (const at of [1, 2]) {
      await node(at).end("SIGKILL")
      node(at).start()
    }
    await eventually("writes succeed again", async () => (await write(node(0), "after")).status === 201)
    await shows(node(2), "/configs", /before/)
  })

  it("keep every acknowledged write when all are killed during slow flushes", async () => {
    const { cluster, disks, node } = await start(3)
    for (const disk of disks) disk.delay(100)
    const acknowledged: Array<string> = []
    const writers = cluster.managers.map(async (manager) => {
      for (let i = 0; manager.runs; i++)
        if ((await write(manager, `${manager.name}-${i}`)).status === 201) acknowledged.push(`${manager.name}-${i}`)
    })
    await eventually("some are acknowledged", () => acknowledged.length >= 10)
    await Promise.all([...cluster.managers.map((manager) => manager.end("SIGKILL")), ...writers])

    for (const manager of cluster.managers) manager.start()
    await eventually("the swarm is back", () => node(1).get("/configs"))
    for (const name of acknowledged) await node(1).get(`/configs/${name}`)
  })

  it("report the disk of a worker, to which nothing else writes, and name it when the worker leaves", async () => {
    const { node, disk } = await start(1, 1)
    disk(1).fail("ENOSPC")
    await shows(node(0), "/drydock/why/worker1", "the disk of worker1 is full")
    const left = await node(1).call("POST", "/swarm/leave", { timeout_ms: hang_ms })
    expect(left.error).toContain("its disk is full or failing")
  })

  it("do not confirm an unlock key that a manager could not store", async () => {
    const { node } = await start(1)
    const { Version, Spec } = Object(await node(0).get("/swarm"))
    // A folder in the place of its next version makes only the identity's file fail.
    mkdirSync(join(dirname(node(0).databasePath), "node.json.next"))
    const body = { ...Spec, EncryptionConfig: { AutoLockManagers: true } }
    const updated = await node(0).call("POST", `/swarm/update?version=${Version.Index}`, { body, timeout_ms: hang_ms })
    expect(updated.error).toContain("it may need the old key after a restart")
  })

  it("answer while swarm init waits for the disk, for longer than Swarm's timeout", async () => {
    const disk = newDisk()
    const folder = mkdtempSync(join(tmpdir(), "drydock-slow-"))
    const address = `${await reserveNetwork()}.1`
    const node = new NodeProcess({ name: "slow", folder, engine: "sim:", address, wrapper: disk.wrapper })
    onTestFinished(async () => {
      await node.retire()
      rmSync(folder, { recursive: true })
    })
    node.start()
    await answering(node)

    disk.hang()
    const body = { ListenAddr: `${address}:2377`, Spec: {} }
    const created = node.call("POST", "/swarm/init", { body, timeout_ms: hang_ms })
    await eventually("a flush has taken over 20 s", () => /a flush takes (2[1-9]|[3-9]\d)/.test(node.log()))
    await shows(node, "/info", '"LocalNodeState":"pending"')
    disk.delay(0)
    expect((await created).status).toBe(200)
  })
})
