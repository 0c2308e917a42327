import { expect, test } from "vitest"
import { currentAddresses } from "../../../../nodes/daemon/network/address-watch.ts"

const having = (...addresses: ReadonlyArray<string>) =>
  addresses.map((address) => ({ address, family: "IPv4", internal: false }))
const joined = { addr: "10.0.0.2", advertiseAddr: "10.0.0.2:2378", listenAddr: "0.0.0.0:2378" }
const seen = currentAddresses(joined, { wg0: having("10.0.0.2") }, undefined) ?? joined

test("a node takes the new address of its interface, and keeps its ports", () => {
  expect(currentAddresses(seen, { wg0: having("10.0.0.7") }, undefined)).toMatchObject({
    addr: "10.0.0.7",
    advertiseAddr: "10.0.0.7:2378",
    listenAddr: "0.0.0.0:2378",
  })
})

test("an address that the host never had, as behind NAT, stays", () => {
  expect(currentAddresses(joined, { eth0: having("192.0.2.5") }, "192.0.2.5")).toBe(joined)
})

test("a node moves neither to another interface nor to a link-local address", () => {
  expect(currentAddresses(seen, { eth0: having("192.0.2.5") }, "192.0.2.5")).toBeUndefined()
  expect(currentAddresses(seen, { wg0: having("169.254.7.7") }, undefined)).toBeUndefined()
})

test("of several new addresses, only the one that reaches the managers is taken", () => {
  const interfaces = { wg0: having("10.0.0.7", "10.0.0.8") }
  expect(currentAddresses(seen, interfaces, "10.0.0.8")?.addr).toBe("10.0.0.8")
  expect(currentAddresses(seen, interfaces, undefined)).toBeUndefined()
})
