import fc from "fast-check"
import { expect, test } from "vitest"
import { addressOfMac, macOf, withoutPrefix } from "../../core/ip.ts"

test("a container's MAC address maps back to its IPv4 address, and other MAC addresses map to none", () => {
  fc.assert(
    fc.property(fc.ipV4(), fc.integer({ min: 0, max: 32 }), (address, prefix) => {
      expect(withoutPrefix(`${address}/${prefix}`)).toBe(address)
      expect(addressOfMac(macOf(address))).toBe(address)
    }),
  )
  expect(addressOfMac("d6:00:05:aa:01:02")).toBeUndefined()
})
