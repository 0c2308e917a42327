import * as Effect from "effect/Effect"
import { expect, test } from "vitest"
import { makeNetworkDriver } from "../../../../nodes/network/driver/host-networks.ts"
import { recordsOf, steadyTunnel, TestedHost, type Told } from "../host/host-world.ts"
import { ModelKernel } from "../host/model-kernel.ts"

const members = { nodes: [{ nodeId: "own", host: 2 }], tasks: [{ nodeId: "own", host: 3 }] }
const toldAt = (dataPathAddr: string): Told => ({
  front: members,
  vault: undefined,
  ingress: members,
  ports: [8000],
  dataPathAddr,
})

test.each([
  ["has heard of no manager", undefined, false],
  ["is the host's own", toldAt("192.0.2.1"), false],
  ["runs beside the host's own, on a loopback address", toldAt("127.0.0.1"), true],
])("when a node leaves that %s, the host keeps its devices only if they are another node's", async (_, told, stay) => {
  const kernel = new ModelKernel()
  await new TestedHost(kernel, (name, address) => kernel.addBridge(name, address)).become(toldAt("192.0.2.1"))
  const made = () => [...kernel.devices.keys()].filter((name) => /^dv-|ingress/.test(name))
  const before = made()
  expect(before).toHaveLength(3)
  const leaving = Effect.gen(function* () {
    const driver = yield* makeNetworkDriver({
      nodeId: "own",
      kernel,
      tunnel: steadyTunnel(),
      publishAddr: "::",
      nameServers: [],
      dataDir: "/nonexistent",
      features: { hasConntrack: false, hasZones: true },
      underlay: () => ({ nodeAddresses: [] }),
      resolver: expect.unreachable,
      warn: (message) => expect(message).toContain("overlaps this host's route"),
    })
    if (told) driver.apply({ leave: [], drop: [], put: recordsOf(told) }, true)
    yield* driver.applied
    yield* driver.leave
  })
  await Effect.runPromise(Effect.scoped(leaving))
  expect(made()).toEqual(stay ? before : [])
})
