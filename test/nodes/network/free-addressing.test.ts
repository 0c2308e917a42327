import { expect, it } from "vitest"
import { freeAddressing } from "../../../nodes/network/free-addressing.ts"

const bare = { tcpPorts: [], udpPorts: [], subnets: ["0.0.0.0/0", "0.0.0.0/1", "fd00::/64"] }

it("keeps off Swarm's defaults, and does not mind default routes", () => {
  expect(freeAddressing([bare])).toEqual({ port: 2378, dataPathPort: 4790, pool: "10.248.0.0/14" })
})

it("chooses what is free on every host, with room for the tunnel's ports", () => {
  const hosts = [
    { tcpPorts: [2378], udpPorts: [4792], subnets: ["10.250.3.0/24"] },
    { ...bare, tcpPorts: [2379] },
  ]
  expect(freeAddressing(hosts)).toEqual({ port: 2380, dataPathPort: 4793, pool: "10.244.0.0/14" })
})

it("has no pool where all private addresses are routed", () => {
  expect(freeAddressing([{ ...bare, subnets: ["10.0.0.0/8", "172.16.0.0/12"] }]).pool).toBeUndefined()
})
