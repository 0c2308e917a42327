import { expect, it } from "vitest"
import { replicationOf } from "../../../nodes/manager/controlapi/images.ts"
import { Shipper, webSpec } from "./shipper.ts"

it("a manager that cannot read a chunk does not count as its holder until it can again", async () => {
  const shop = new Shipper(1)
  await shop.build("one")
  const { image } = await shop.ship()
  const { manager, unreadableChunks } = shop.host("manager1")
  const isHeld = () => manager && replicationOf(manager.store, image).IsHeld

  unreadableChunks.add(image.slice(-64))
  shop.release(webSpec(image))
  await shop.cluster.run("5s")
  expect(isHeld()).toBe(false)

  unreadableChunks.clear()
  expect(await shop.page()).toBe("one")
  expect(isHeld()).toBe(true)
})
