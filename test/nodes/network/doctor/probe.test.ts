import fc from "fast-check"
import { expect, it } from "vitest"
import { encodeProbe, largestProbe, probeSizes } from "../../../../nodes/network/doctor/probe.ts"

/** What a bridge shows of who sent a frame. */
const sourceOf = (datagram: Buffer): string => datagram.toString("hex", 14, 20).replace(/..\B/g, "$&:")

it("the receiver finds the largest probe of a sender and round, and ignores other probes", () => {
  const address = fc.integer({ min: 0, max: 65_535 }).map((host) => `10.0.${host >> 8}.${host & 255}`)
  const probe = fc.record({ round: fc.nat(255), size: fc.integer({ min: 60, max: 9_000 }), address })
  fc.assert(
    fc.property(fc.array(probe), probe, (others, own) => {
      const macs = [...others, own].map((one) => sourceOf(encodeProbe(4097, one)))
      const same = others.filter((one) => one.round === own.round && one.address === own.address)
      expect(largestProbe(["02:42:0a:00:00:02", ...macs], own.round, own.address)).toBe(
        Math.max(own.size, ...same.map(({ size }) => size)),
      )
    }),
  )
})

it("probes are as large as the MTU, and smaller", () => {
  expect(probeSizes(1_450)).toEqual([1_450, 1_400, 1_350, 1_300, 1_200, 100])
  expect(probeSizes(1_300)).toEqual([1_300, 1_200, 100])
})
