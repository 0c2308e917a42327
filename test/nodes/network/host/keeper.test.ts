import fc from "fast-check"
import { expect, it } from "vitest"
import { randomRuns } from "../../../support/runs.ts"
import { bridgeOf, TestedHost, type Told, told } from "./host-world.ts"
import { ModelKernel } from "./model-kernel.ts"

const modelled = (): { readonly kernel: ModelKernel; readonly host: TestedHost } => {
  const kernel = new ModelKernel()
  return { kernel, host: new TestedHost(kernel, (name, address) => kernel.addBridge(name, address)) }
}

/** What others do to a host. */
const hands: Readonly<Record<string, (kernel: ModelKernel) => void>> = {
  "ip rule flush": ({ rules }) => rules.clear(),
  "ip route flush": ({ routes }) => routes.clear(),
  "ip neigh flush": ({ neighbours }) => neighbours.clear(),
  "iptables -F": ({ firewall }) => void firewall.splice(1),
  "iptables -F DOCKER-USER": ({ firewall }) => {
    const rules = firewall.filter((rule) => !rule.startsWith("-A DOCKER-USER"))
    firewall.splice(0, firewall.length, ...rules)
  },
  "nft flush ruleset": ({ given }) => given.clear(),
  "nft flush table": ({ given }) => void (given.has("drydock") && given.set("drydock", "table ip drydock {}")),
  "sysctl --system": ({ settings, devices }) => {
    if (devices.has("dd-ingress"))
      settings.set("net/ipv4/ip_forward", "0").set("net/ipv4/conf/dd-ingress/rp_filter", "1")
  },
  "ip link del": ({ devices }) => void devices.delete("dv-front0000000"),
  "ip link set down": ({ devices }) => {
    for (const link of devices.values()) link.isUp = false
  },
  "ip address add": ({ devices }) => void devices.get(bridgeOf("front"))?.addresses.add("10.0.1.9/24"),
  "bridge fdb append": ({ devices }) => void devices.get("dv-front0000000")?.peers.add("198.51.100.9"),
}

it("a host reaches the last desired state, whatever came before and whatever other programs changed", async () => {
  const step = fc.oneof(told, fc.constantFrom(...Object.keys(hands)))
  await fc.assert(
    fc.asyncProperty(fc.array(step, { maxLength: 8 }), told, async (steps, last) => {
      const { kernel, host } = modelled()
      for (const one of steps) {
        kernel.hasUnreadChanges ||= typeof one === "string"
        if (typeof one === "string") hands[one]?.(kernel)
        else await host.become(one, "update")
      }
      kernel.hasUnreadChanges = false
      await host.become(last)
      const fresh = modelled()
      await fresh.host.become(last)
      const { firewall, ...state } = await host.state()
      const { firewall: _, ...expected } = await fresh.host.state()
      expect(state).toEqual(expected)
      expect(firewall.filter((rule) => rule.includes("dd-ingress")).length).toBe(
        state.devices.has("dd-ingress") ? 2 : 0,
      )
    }),
    { numRuns: randomRuns(200) },
  )
})

it("a host that is updated without being read ends like one that is read each time", async () => {
  await fc.assert(
    fc.asyncProperty(fc.array(told, { minLength: 2, maxLength: 8 }), async (steps) => {
      const [updated, read] = [modelled().host, modelled().host]
      for (const step of steps) {
        await updated.become(step, "update")
        await read.become(step)
        expect(await updated.state()).toEqual(await read.state())
      }
    }),
    { numRuns: randomRuns(200) },
  )
})

const busy: Told = {
  front: {
    nodes: [
      { nodeId: "own", host: 2 },
      { nodeId: "second", host: 3 },
    ],
    tasks: [{ nodeId: "second", host: 4 }],
  },
  vault: undefined,
  ingress: {
    nodes: [
      { nodeId: "own", host: 2 },
      { nodeId: "second", host: 3 },
    ],
    tasks: [{ nodeId: "second", host: 4 }],
  },
  ports: [8000],
  dataPathAddr: "192.0.2.1",
}

it("state that other programs remove from the host is restored, and reported", async () => {
  for (const [name, hand] of Object.entries(hands)) {
    const { kernel, host } = modelled()
    await host.become(busy)
    const before = await host.state()
    await host.look()
    expect(host.restored, name).toEqual([])
    hand(kernel)
    await host.look()
    const { firewall, ...state } = await host.state()
    const { firewall: _, ...expected } = before
    expect(state, name).toEqual(expected)
    expect(firewall, name).toContainEqual(expect.stringMatching(/-i dd-ingress -j ACCEPT/))
    expect(host.restored, name).not.toEqual([])
  }
})

it("other networks are still maintained after one network's bridge is removed", async () => {
  const { kernel, host } = modelled()
  const vault = { nodes: [{ nodeId: "own", host: 5 }], tasks: [] }
  await host.become({ ...busy, vault })
  kernel.devices.delete(bridgeOf("vault"))
  for (const link of kernel.devices.values()) if (link.master === bridgeOf("vault")) link.master = ""
  kernel.devices.delete("dv-front0000000")
  await host.look()
  expect(kernel.devices.get("dv-front0000000")?.master).toBe(bridgeOf("front"))
})

it("a node that gets another address on a network drops the old one", async () => {
  const { host } = modelled()
  await host.become(busy)
  await host.become({ ...busy, front: undefined })
  expect((await host.state()).devices.has(bridgeOf("front"))).toBe(false)
  await host.become({ ...busy, front: { nodes: [{ nodeId: "own", host: 7 }], tasks: [] } })
  expect((await host.state()).devices.get(bridgeOf("front"))?.addresses).toEqual(new Set(["10.0.1.7/24"]))
})
