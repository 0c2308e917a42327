import * as Effect from "effect/Effect"
import * as Exit from "effect/Exit"
import * as Scope from "effect/Scope"
import * as TestClock from "effect/testing/TestClock"
import { expect, it, onTestFinished } from "vitest"
import { macOf } from "../../../../core/ip.ts"
import { HostNetworkError } from "../../../../nodes/network/driver/commands.ts"
import { makeNetworkDriver } from "../../../../nodes/network/driver/host-networks.ts"
import { ingressRoutes } from "../../../../nodes/network/ingress/routes.ts"
import { bridgeOf, type Membership, recordsOf, steadyTunnel } from "../host/host-world.ts"
import { ModelKernel } from "../host/model-kernel.ts"

const nodes = ["own", "second", "third"].map((nodeId, index) => ({ nodeId, host: index + 2 }))
const records = (tasks: Membership["tasks"]) =>
  recordsOf({
    front: { nodes, tasks },
    vault: undefined,
    ingress: { nodes, tasks },
    ports: [8000],
    dataPathAddr: "192.0.2.1",
  })
const refusal = (error: unknown) => Effect.fail(new HostNetworkError({ command: "", message: String(error) }))
const vxlan = "dv-front0000000"

/** A host with one overlay and a published port. Its clock stands still, so no periodic check helps. */
async function connectedHost() {
  const kernel = new ModelKernel()
  const counts = { reads: 0, changes: 0 }
  const count = (what: keyof typeof counts) => Effect.sync(() => counts[what]++)
  const scope = Effect.runSync(Scope.make())
  onTestFinished(() => Effect.runPromise(Scope.close(scope, Exit.void)))
  const driver = await makeNetworkDriver({
    nodeId: "own",
    kernel: {
      read: Effect.andThen(count("reads"), kernel.read),
      change: (change) => Effect.andThen(count("changes"), Effect.catchDefect(kernel.change(change), refusal)),
      tables: kernel.tables,
      indexOf: (name) => kernel.indexOf(name),
    },
    tunnel: steadyTunnel(),
    publishAddr: "::",
    nameServers: [],
    dataDir: "/nonexistent",
    features: { hasConntrack: false, hasZones: true },
    underlay: () => ({ nodeAddresses: [] }),
    resolver: expect.unreachable,
    warn: () => {},
  }).pipe(Effect.provideService(Scope.Scope, scope), Effect.provide(TestClock.layer()), Effect.runPromise)

  const connect = () => Effect.runPromise(driver.connect("front0000000", bridgeOf("front")))
  const place = async (nodeId: string, host: number): Promise<void> => {
    driver.apply({ leave: [], drop: [], put: records([{ nodeId, host }]).filter(({ kind }) => kind === "endpoint") })
    await driver.forward(ingressRoutes(driver.view))
    await Effect.runPromise(driver.applied)
  }
  driver.apply({ leave: [], drop: [], put: records([]) }, true)
  await place("second", 9)
  kernel.addBridge(bridgeOf("front"), "10.0.1.2/24")
  await connect()
  Object.assign(counts, { reads: 0, changes: 0 })
  return { kernel, counts, connect, place }
}

it("ten new tasks get their traffic without one read of the host", async () => {
  const { kernel, counts, connect, place } = await connectedHost()
  for (let host = 10; host < 20; host++) {
    await place(host % 2 ? "own" : "second", host)
    await connect()
    expect(kernel.given.get("drydock")).toContain(`10.0.0.${host}`)
  }
  expect(kernel.neighbours.size).toBe(11)
  expect(counts.reads).toBe(0)
})

it("an event that changes nothing starts no program", async () => {
  const { counts, connect, place } = await connectedHost()
  await place("second", 9)
  await connect()
  expect(counts).toEqual({ reads: 0, changes: 0 })
})

it.each([
  ["moves to another host", 9],
  ["is used again on another host", 10],
])("an address that %s is removed from the VXLAN device's learnt entries", async (_, host) => {
  const { kernel, place } = await connectedHost()
  const learnt = kernel.devices.get(vxlan)?.learnt.set(macOf(`10.0.1.${host}`), "192.0.2.60")
  await place("third", host)
  expect(learnt?.size).toBe(0)
})

it("a bridge that the engine has removed is missed, and a recreated one is connected again", async () => {
  const { kernel, connect } = await connectedHost()
  const remove = () => Effect.runPromise(kernel.change({ program: "ip", lines: [`link del ${bridgeOf("front")}`] }))
  await remove()
  kernel.addBridge(bridgeOf("front"), "10.0.1.2/24")
  await connect()
  expect(kernel.devices.get(vxlan)?.master).toBe(bridgeOf("front"))
  await remove()
  await expect(connect()).rejects.toThrow("Cannot find device")
})

it("a change that fails on a host that was changed externally is made after a read", async () => {
  const { kernel, place } = await connectedHost()
  await Effect.runPromise(kernel.change({ program: "ip", lines: ["link del dd-ingress"] }))
  await place("second", 10)
  expect(kernel.neighbours.size).toBe(2)
})
