import { writeFileSync } from "node:fs"
import { join, resolve } from "node:path"
import { gzipSync } from "node:zlib"
import { expect, it } from "vitest"
import { joined } from "../../../client/shipping/tar-stream.ts"
import { storesCompressedLayers as hasFifthFormat } from "../../../core/store/cluster-format.ts"
import { Checkout } from "../../cli/deploy/project.ts"
import { Shipper, webSpec } from "../../nodes/shipping/shipper.ts"

/** The first release has plain layers, and the second a compressed one on top of them. */
async function backUpTwoReleases(folder: string): Promise<string> {
  const shop = new Shipper(1, 0)
  for (const page of ["one", "two"]) {
    await shop.build(page)
    const { image } = await (page === "one" ? shop.ship() : shop.shipCompressed())
    shop.release({ ...webSpec(image), TaskTemplate: { ContainerSpec: { Image: image } } })
    await shop.cluster.run("1m")
  }

  const request = { method: "POST", query: { layers: 1 }, signal: new AbortController().signal } as const
  const backup = await shop.cluster.call(() => joined(shop.client("manager1").stream("/drydock/backup", request)))
  writeFileSync(join(folder, "backup"), gzipSync(backup))
  return join(folder, "backup")
}

it.each([
  ["a new", backUpTwoReleases],
  ["the kept", async () => resolve("test/releases/0.8.0/store-5.backup")],
])("%s backup of store format 5 restores compressed and plain layers", async (_, backUp) => {
  const other = new Checkout({ seed: "other", workers: 0 })
  await other.run("swarm", "leave", "--force")
  expect(await other.run("swarm", "restore", await backUp(other.folder))).toMatchObject({ code: 0 })
  other.cluster.run(90_000)
  expect(hasFifthFormat(other.cluster.world.bestStore() ?? expect.unreachable())).toBe(true)
  expect(other.shell("web", "cat /page")).toBe("two")

  expect(await other.run("stack", "rollback", "shop")).toMatchObject({ code: 0 })
  other.cluster.run(30_000)
  expect(other.shell("web", "cat /page")).toBe("one")
})
