import * as Effect from "effect/Effect"
import { expect, it } from "vitest"
import { macOf } from "../../../../core/ip.ts"
import { HostNetworkError } from "../../../../nodes/network/driver/commands.ts"
import { ingressRoutes } from "../../../../nodes/network/ingress/routes.ts"
import { bridgeOf, type Membership, recordsOf } from "../host/host-world.ts"
import { ModelKernel } from "../host/model-kernel.ts"
import { modelDriver } from "./model-driver.ts"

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

/** A host without networks. */
async function freshHost() {
  const kernel = new ModelKernel()
  const counts = { reads: 0, changes: 0 }
  const count = (what: keyof typeof counts) => Effect.sync(() => counts[what]++)
  const driver = await modelDriver({
    read: Effect.andThen(count("reads"), kernel.read),
    change: (change) => Effect.andThen(count("changes"), Effect.catchDefect(kernel.change(change), refusal)),
    tables: kernel.tables,
    bridges: kernel.bridges,
    indexOf: (name) => kernel.indexOf(name),
  })

  const connect = () => Effect.runPromise(driver.connect("front0000000", bridgeOf("front")))
  return { driver, kernel, counts, connect }
}

/** A host with one overlay and a published port. */
async function connectedHost() {
  const { driver, kernel, counts, connect } = await freshHost()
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
  return { driver, kernel, counts, connect, place }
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

const vault = recordsOf({
  front: undefined,
  vault: { nodes, tasks: [] },
  ingress: undefined,
  ports: [],
  dataPathAddr: "192.0.2.1",
})

it("a further network is connected without a read of the whole host", async () => {
  const { driver, kernel, counts } = await connectedHost()
  driver.apply({ leave: [], drop: [], put: vault })
  await Effect.runPromise(driver.applied)
  kernel.addBridge(bridgeOf("vault"), "10.0.2.2/24")
  counts.reads = 0
  await Effect.runPromise(driver.connect("vault0000000", bridgeOf("vault")))
  expect(kernel.devices.get("dv-vault0000000")?.master).toBe(bridgeOf("vault"))
  expect(kernel.given.get("inet drydock-isolation")).toContain(bridgeOf("vault"))
  expect(counts.reads).toBe(0)
})

it("a host that nothing has watched is read before its first network is connected", async () => {
  const { driver, kernel, connect } = await freshHost()
  driver.apply({ leave: [], drop: [], put: records([]) }, true)
  await Effect.runPromise(driver.applied)
  const foreign = "pref 31998 from 10.0.1.77 lookup 56580"
  kernel.rules.add(foreign)
  kernel.addBridge(bridgeOf("front"), "10.0.1.2/24")
  await connect()
  expect(kernel.rules).not.toContain(foreign)
})
