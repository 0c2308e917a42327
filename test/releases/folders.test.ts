import { join, resolve } from "node:path"
import { expect, it, onTestFinished } from "vitest"
import type { Reader } from "../../core/store/reader.ts"
import { Checkout } from "../cli/deploy/project.ts"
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

it("a manager of 0.10.0 knows the host folders of its projects, also of one that is down", async () => {
  const managers = new StoredManagers([join(await unpacked("0.10.0", "folders"), "folders")], Date.parse("2027-01-03"))
  onTestFinished(() => managers.close())
  managers.settle(10_000)
  expectFolders(managers.managers[0]?.store ?? expect.unreachable())
})

it("its backup has them too, and a database keeps waiting for the node with its folder", async () => {
  const other = new Checkout({ seed: "other", workers: 0 })
  other.write("passphrase", "drydock test passphrase")
  await other.run("swarm", "leave", "--force")
  await other.run("swarm", "restore", "--passphrase-file", "passphrase", resolve("test/releases/0.10.0/folders.backup"))
  other.cluster.run(90_000)
  expectFolders(other.cluster.world.bestStore() ?? expect.unreachable())
  expect(other.cluster.running("attic_db")).toEqual([])
})
