import { join } from "node:path"
import { expect, it } from "vitest"
import { onFreshHosts } from "../cli/backup/disaster.ts"
import { Shop } from "../support/shop.ts"

it("a backup's folder with a manifest of format 1 restores each kind of copy", async () => {
  const folder = join(import.meta.dirname, "manifest-1")
  const shop = await onFreshHosts(new Shop({ workers: 0 }), ["worker1"], folder)
  await shop.does(`restore --exclude shop_remote ${folder}`)
  const marks = ["db", "app", "proxy"].map((service) => shop.each(service, "cat /data/mark"))
  expect(marks).toEqual([["db"], ["app"], ["proxy", "proxy"]])
  expect(shop.each("app", "cat /key")).toEqual(["key"])
})
