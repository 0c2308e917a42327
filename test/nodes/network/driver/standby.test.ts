import * as Effect from "effect/Effect"
import * as Exit from "effect/Exit"
import * as Latch from "effect/Latch"
import { expect, it } from "vitest"
import { HostNetworkError } from "../../../../nodes/network/driver/commands.ts"
import type { HostChange } from "../../../../nodes/network/host/changes.ts"
import { type NetworkRecord, noChanges } from "../../../../nodes/network/record.ts"
import { bridgeOf, recordsOf } from "../host/host-world.ts"
import { ModelKernel } from "../host/model-kernel.ts"
import { modelDriver } from "./model-driver.ts"

const networkId = "front0000000"
const service = (serviceId: string, host: number): NetworkRecord => ({
  kind: "service",
  networkId,
  serviceId,
  names: [],
  virtualIp: `10.0.1.${host}`,
})
const task = (serviceId: string, host: number, isActive = true): NetworkRecord => ({
  kind: "endpoint",
  networkId,
  serviceId,
  taskId: `task${host}`,
  nodeId: "own",
  address: `10.0.1.${host}`,
  names: [],
  isActive,
})

/** db runs, cache has no task, and a container of web was just created. `programs`: those run since web got its task. */
async function hostBeforeStart() {
  const kernel = new ModelKernel()
  const programs: Array<string> = []
  const nft = { latch: Latch.makeUnsafe(true), error: "" }
  const change = Effect.fnUntraced(function* (asked: HostChange) {
    programs.push(asked.program)
    if (asked.program !== "nft") return yield* kernel.change(asked)
    yield* nft.latch.await
    if (nft.error) return yield* new HostNetworkError({ command: "nft", message: nft.error })
  })
  const driver = await modelDriver({ ...kernel, change, indexOf: (name) => kernel.indexOf(name) })

  const tell = (...put: ReadonlyArray<NetworkRecord>) => driver.apply({ ...noChanges, put })
  const front = { nodes: [{ nodeId: "own", host: 2 }], tasks: [] }
  const network = recordsOf({ front, vault: undefined, ingress: undefined, ports: [], dataPathAddr: "192.0.2.1" })
  kernel.addBridge(bridgeOf("front"), "10.0.1.2/24")
  tell(...network, service("web", 100), service("db", 101), service("cache", 102), task("db", 10))
  await Effect.runPromise(Effect.andThen(driver.connect(networkId, bridgeOf("front")), driver.applied))

  programs.length = 0
  tell(task("web", 20, false))
  await Effect.runPromise(driver.applied)
  driver.created({ id: "container", taskId: "task20", nameServers: [] })
  return { kernel, programs, nft, tell, start: driver.beforeStart("container") }
}

it("a new task needs no nft on the host, and its start waits for nothing", async () => {
  const { programs, start } = await hostBeforeStart()
  expect(Effect.runSyncExit(start)).toEqual(Exit.void)
  expect(programs).toEqual(["ip", "bridge"])
})

it("a task's standby rule covers only the addresses of its own network", async () => {
  const { kernel } = await hostBeforeStart()
  expect(kernel.rules).toContain("pref 31998 from 10.0.1.20 to 10.0.1.0/24 iif dd-front0000000 lookup 56580")
})

it.each([
  ["another replica of a running service", [task("db", 11)], false],
  ["the task itself", [task("web", 20)], false],
  ["the first task of a service", [task("cache", 11)], true],
  ["a replaced task", [task("db", 10, false), task("db", 11)], true],
  ["a new service", [service("queue", 103), task("queue", 11)], true],
])("while nft is busy with %s, a start waits only if a connection could fail", async (_, records, waits) => {
  const { nft, tell, start } = await hostBeforeStart()
  nft.latch.closeUnsafe()
  tell(...records)
  let hasStarted = false
  const started = Effect.runPromise(start).then(() => {
    hasStarted = true
  })
  for (let turn = 0; turn < 20; turn++) await new Promise(setImmediate)
  expect(hasStarted).toBe(!waits)
  nft.latch.openUnsafe()
  await started
})

it("a start fails with the cause if the rules cannot be written", async () => {
  const { nft, tell, start } = await hostBeforeStart()
  nft.error = "Cannot allocate memory"
  tell(task("cache", 11))
  await expect(Effect.runPromise(start)).rejects.toThrow("Cannot allocate memory")
})
