import fc from "fast-check"
import { expect, it } from "vitest"
import { FrameFilter } from "../../../../nodes/network/tunnel/frame-filter.ts"

const peer = (nodeId: string) => ({ nodeId, dataPathAddr: "192.0.2.1" })

/** A VXLAN datagram with a frame of that many bytes. */
const datagram = (vni: number, frame_bytes = 60, flags = 8): Buffer => {
  const bytes = Buffer.alloc(8 + frame_bytes)
  bytes[0] = flags
  bytes.writeUIntBE(vni, 4, 3)
  return bytes
}

it("a node sends into the networks that it is on, and into no other", () => {
  const nodes = ["a", "b", "c", "d"]
  const network = fc.record({
    networkId: fc.constantFrom("w", "x", "y", "z"),
    nodeIds: fc.subarray(nodes),
    isGone: fc.boolean(),
  })
  fc.assert(
    fc.property(fc.array(network), (changes) => {
      const filter = new FrameFilter()
      const expected = new Map<string, ReadonlyArray<string>>()
      const vniOf = (networkId: string) => 4097 + networkId.charCodeAt(0)
      for (const { networkId, nodeIds, isGone } of changes) {
        if (isGone) filter.delete(networkId)
        else filter.set({ networkId, vni: vniOf(networkId), port: 4790, dataPathPort: 4789, nodes: nodeIds.map(peer) })
        expected.set(networkId, isGone ? [] : nodeIds)
      }
      for (const node of nodes) {
        for (const id of ["w", "x", "y", "z"])
          expect(filter.portFor(node, datagram(vniOf(id)))).toBe(expected.get(id)?.includes(node) ? 4790 : undefined)
      }
    }),
  )
})

it("a datagram that is not a VXLAN frame of a known network is dropped", () => {
  const filter = new FrameFilter()
  filter.set({ networkId: "x", vni: 4097, port: 4790, dataPathPort: 4789, nodes: [peer("a")] })
  expect(filter.portFor("a", datagram(4097))).toBe(4790)
  for (const bad of [datagram(4097, 13), datagram(4097, 60, 0), datagram(4098), Buffer.alloc(0)])
    expect(filter.portFor("a", bad)).toBeUndefined()
})
