import { join, resolve } from "node:path"
import { describe, expect, it, onTestFinished } from "vitest"
import { servesOnDownNode } from "../../core/model/task.ts"
import type { Reader } from "../../core/store/reader.ts"
import { Checkout } from "../client/deploy/project.ts"
import { StoredManagers, unpacked } from "./stored-cluster.ts"

function expectFolders(store: Reader): void {
  const spare = [...store.all("nodes")].find(({ Description }) => Description?.Hostname === "spare")
  const [db] = store.find("services", "name", "attic_db")
  expect(Object.values(db?.FolderHomes ?? {})).toMatchObject([{ Node: spare?.ID }])
  expect([...store.all("clusters")]).toMatchObject([
    {
      Checkouts: [{ Stack: "wiki" }],
      FormerImages: expect.arrayContaining([expect.objectContaining({ Service: "gone_db" })]),
      FormerFolders: [{ Service: "gone_db", Home: { Node: spare?.ID } }],
    },
  ])
}

async function restored(backup: string): Promise<Checkout> {
  const other = new Checkout({ seed: "other", workers: 0 })
  other.write("passphrase", "drydock test passphrase")
  await other.run("swarm", "leave", "--force")
  await other.run("swarm", "restore", "--passphrase-file", "passphrase", resolve("test/releases", backup))
  other.cluster.run(90_000)
  return other
}

/** A time soon after a release's clusters were stored, when the tasks of their lost nodes are not orphaned yet. */
const storedAt: Record<string, string> = { "0.14.0": "2027-01-08T15:00:00Z", "0.15.0": "2027-01-09T20:15:00Z" }

async function storeOf(release: string, name: string): Promise<Reader> {
  const now = Date.parse(storedAt[release] ?? "2027-01-05")
  const managers = new StoredManagers([join(await unpacked(release, name), name)], now)
  onTestFinished(() => managers.close())
  managers.settle(10_000)
  return managers.managers[0]?.store ?? expect.unreachable()
}

describe.each(["0.10.0", "0.11.0"])("from %s,", (release) => {
  it("a manager knows the host folders of its projects, also of one that is down", async () => {
    expectFolders(await storeOf(release, "folders"))
  })

  it("a backup has them too, and a database keeps waiting for the node with its folder", async () => {
    const { cluster } = await restored(`${release}/folders.backup`)
    expectFolders(cluster.world.bestStore() ?? expect.unreachable())
    expect(cluster.running("attic_db")).toEqual([])
  })
})

function expectFacts(store: Reader): void {
  const service = (name: string) => [...store.find("services", "name", name)][0] ?? expect.unreachable()
  const homes = (name: string) => Object.values(service(name).FolderHomes ?? {})
  expect(homes("disks_emptied")).toMatchObject([{ Filled: { "/srv/emptied": { Storage: "local" } } }])
  expect(homes("disks_halted")).toMatchObject([{ WasStopped: true }])
  expect(homes("ledger_db")).toMatchObject([{ Doubts: { "/srv/ledger": { Kind: "twin" } } }])
  expect(service("heir_db").Spec.TaskTemplate.ContainerSpec?.Image).toContain("postgres:15@sha256:1af5777b")
  expect(service("copied_db").Spec.Labels?.["drydock.copied"]).toContain("postgres:14@sha256:d31891bb")
  expect(service("blog_migrate").Spec.Labels?.["drydock.sources"]).toBe("migrations-a5f936=ce116e324915")
}

describe("from 0.11.0,", () => {
  it("a manager knows which folders had files or may be clones, and which versions its databases keep", async () => {
    expectFacts(await storeOf("0.11.0", "facts"))
  })

  it("a backup has that too, and the database whose folder was emptied does not start", async () => {
    const { cluster } = await restored("0.11.0/facts.backup")
    expectFacts(cluster.world.bestStore() ?? expect.unreachable())
    expect(cluster.running("disks_emptied")).toEqual([])
  })
})

const tasksOf = (store: Reader, name: string) =>
  [...store.find("services", "name", name)].flatMap(({ ID }) => store.find("tasks", "service", ID))

describe.each(["0.12.0", "0.13.0", "0.14.0", "0.15.0"])("from %s,", (release) => {
  it("a manager leaves a lost database its traffic, and starts no second server on network storage", async () => {
    const store = await storeOf(release, "lost")
    expect(tasksOf(store, "quay_db").filter(servesOnDownNode)).toHaveLength(1)
    expect(tasksOf(store, "quay_web").filter(servesOnDownNode)).toEqual([])
    expectNoSecondServers(store)
  })

  it("a backup keeps those databases waiting for their lost node too", async () => {
    const { cluster } = await restored(`${release}/lost.backup`)
    expect([...cluster.running("nas_db"), ...cluster.running("nas_outer")]).toEqual([])
  })

  function expectNoSecondServers(store: Reader): void {
    for (const name of ["nas_db", "nas_outer"]) {
      const nodes = tasksOf(store, name).flatMap(({ NodeID }) => store.get("nodes", NodeID ?? "") ?? [])
      expect(new Set(nodes.map(({ Description }) => Description?.Hostname))).toEqual(new Set(["away"]))
    }
  }
})

describe.each(["0.13.0", "0.14.0", "0.15.0"])("from %s,", (release) => {
  it("a manager keeps a replaced task on a lost node cut off", async () => {
    const store = await storeOf(release, "cut")
    expect(tasksOf(store, "cache").filter(({ CutOff }) => CutOff)).toHaveLength(1)
    expect(tasksOf(store, "cache").filter(servesOnDownNode)).toEqual([])
  })

  it("a backup knows that a database has run on its volume", async () => {
    const store = (await restored(`${release}/cut.backup`)).cluster.world.bestStore() ?? expect.unreachable()
    expect(JSON.stringify(store.get("volumes", "till_rows"))).toContain('"HasRun":true')
  })
})

describe.each(["0.14.0", "0.15.0"])("from %s,", (release) => {
  const waiting = ["plain_db", "plain_files", "plain_unnamed", "plain_folder", "plain_nas", "pair_web"]

  const hostsOf = (store: Reader, name: string) =>
    new Set(tasksOf(store, name).flatMap(({ NodeID = "" }) => store.get("nodes", NodeID)?.Description.Hostname ?? []))

  it("a manager starts no service without a label away from its data", async () => {
    const store = await storeOf(release, "safe")
    for (const name of waiting) expect(hostsOf(store, name), name).toEqual(new Set(["left"]))
    expect(hostsOf(store, "cache")).toContain("safe")
  })

  it("a manager gives those volumes their owners", async () => {
    const store = await storeOf(release, "safe")
    const owners = (name: string) =>
      store.find("volumes", "service", name).flatMap(({ Users }) => Users.filter(({ Service }) => Service === name))
    for (const name of ["plain_db", "plain_files"])
      expect(owners(name), name).toMatchObject([{ AtHome: true, OwnSlot: 1 }])
  })

  it("a backup keeps those services waiting too", async () => {
    const { cluster } = await restored(`${release}/safe.backup`)
    expect(waiting.flatMap((name) => cluster.running(name))).toEqual([])
  })

  it("a restored manager still waits for the node that has not reconnected", async () => {
    const store = await storeOf(release, "back")
    for (const name of ["inn_db", "inn_web"])
      expect(
        tasksOf(store, name).filter(({ Withdrawn }) => Withdrawn),
        name,
      ).toMatchObject([{ DesiredState: "running" }])
  })
})

describe("from 0.14.0,", () => {
  it("an upgraded manager, and its backup, let two replicas go on side by side, and know an implied home", async () => {
    const backup = (await restored("0.14.0/risen.backup")).cluster.world.bestStore() ?? expect.unreachable()
    for (const store of [await storeOf("0.14.0", "risen"), backup]) {
      expect(store.find("services", "name", "ring_db")).toMatchObject([{ SideBySideOn: expect.any(String) }])
      expect([...store.all("volumes")].filter(({ WasImplied }) => WasImplied)).toHaveLength(1)
    }
  })
})

describe("from 0.15.0,", () => {
  it("a manager and its backup know a writer's own copy, a database's only server and a cut import", async () => {
    const backup = (await restored("0.15.0/owned.backup")).cluster.world.bestStore() ?? expect.unreachable()
    for (const store of [await storeOf("0.15.0", "owned"), backup]) {
      expect(JSON.stringify(store.get("volumes", "both"))).toContain('"OwnCopy"')
      expect(JSON.stringify(store.get("volumes", "uploads"))).toContain('"OwnSlot"')
      expect(store.find("services", "name", "mill_db")).toMatchObject([{ ServerSlots: expect.anything() }])
      expect([...store.all("clusters")]).toMatchObject([{ CutImports: expect.anything() }])
    }
  })

  it("a manager has the record of an image with a zstd layer", async () => {
    const record = [...(await storeOf("0.15.0", "zstd")).all("images")].find(({ ID }) => ID.includes("/app:"))
    expect(record?.Format).toBe(2)
    expect(record?.Image.Layers.filter(({ IsZstd }) => IsZstd)).toHaveLength(1)
  })
})
