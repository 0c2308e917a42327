import { gzipSync } from "node:zlib"
import { expect, it, vi } from "vitest"
import { filesLabel } from "../../../core/model/data/project-files.ts"
import type { Peer } from "../../../nodes/protocol/peer.ts"
import type { Fetch } from "../../../nodes/protocol/shipping.ts"
import { Shipper, webSpec } from "./shipper.ts"

/** What the manager sends back. */
function outcome(shop: Shipper, from: Peer, request: Fetch): string | undefined {
  const send = vi.spyOn(shop.cluster.world.network, "send")
  shop.host("manager1").node?.runtime.receive(from, { kind: "fetch", request })
  const packet = send.mock.calls[0]?.[2]
  send.mockRestore()
  return packet?.kind === "envelope" && packet.envelope.kind === "fetched" ? packet.envelope.answer.outcome : undefined
}

it("a node gets only the chunks of images that its own tasks name, and only while they do", async () => {
  const shop = new Shipper(1, 2)
  const { image } = await shop.deploy("one")
  const files = (await shop.shipFiles("a key")).image
  const own: Peer = { id: shop.host("worker1").nodeId, role: "worker" }
  const other: Peer = { id: shop.host("worker2").nodeId, role: "worker" }
  const config = { image, chunk: image.slice(-64) }
  expect(outcome(shop, own, config)).toBe("found")
  expect(outcome(shop, other, config)).toBe("forbidden")
  expect(outcome(shop, other, { image })).toBe("forbidden")
  // A former manager may still have its certificate.
  expect(outcome(shop, { ...other, role: "manager", member: 1 }, config)).toBe("forbidden")
  expect(outcome(shop, own, { image: files })).toBe("forbidden")
  expect(outcome(shop, own, { image, chunk: files.slice(-64) })).toBe("forbidden")

  const spec = webSpec("nginx:alpine")
  const Mounts = [
    {
      Type: "volume",
      Source: "files",
      Target: "/files",
      ReadOnly: true,
      VolumeOptions: { Labels: { [filesLabel]: files } },
    },
  ] as const
  shop.release({ ...spec, TaskTemplate: { ...spec.TaskTemplate, ContainerSpec: { Image: "nginx:alpine", Mounts } } })
  await shop.cluster.until(() => outcome(shop, own, config) === "forbidden")
  expect(outcome(shop, own, { image: files })).toBe("found")
})

it("a manager stores neither a chunk with the wrong content nor one that was not announced", async () => {
  const shop = new Shipper(1)
  const { image } = await shop.shipFiles("a")
  const put = (hash: string, body: Uint8Array) =>
    shop.cluster.call(() => shop.client("manager1").put(`/drydock/images/chunks/${hash}`, { query: { image }, body }))
  await expect(put(image.slice(-64), gzipSync("other"))).rejects.toMatchObject({ status: 400 })
  await expect(put(image.slice(-64), gzipSync(Buffer.alloc(2 ** 22)))).rejects.toMatchObject({ status: 400 })
  await expect(put("0".repeat(64), gzipSync("other"))).rejects.toMatchObject({ status: 404 })
  const announce = shop.cluster.call(() =>
    shop.client("manager1").post("/drydock/images/announce", { body: { Name: "x" } }),
  )
  await expect(announce).rejects.toMatchObject({ status: 400 })
  expect(shop.host("manager1").chunks.size).toBe(2)
})
