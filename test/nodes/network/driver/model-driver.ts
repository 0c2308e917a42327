import * as Effect from "effect/Effect"
import * as Exit from "effect/Exit"
import * as Scope from "effect/Scope"
import * as TestClock from "effect/testing/TestClock"
import { expect, onTestFinished } from "vitest"
import type { NetworkDriver } from "../../../../nodes/network/driver/driver.ts"
import { makeNetworkDriver } from "../../../../nodes/network/driver/host-networks.ts"
import type { HostKernel } from "../../../../nodes/network/host/kernel.ts"
import { steadyTunnel } from "../host/host-world.ts"

/** The driver of the node "own", until the test ends. Its clock stands still, so no periodic check helps. */
export function modelDriver(kernel: HostKernel): Promise<NetworkDriver> {
  const scope = Effect.runSync(Scope.make())
  onTestFinished(() => Effect.runPromise(Scope.close(scope, Exit.void)))
  return makeNetworkDriver({
    nodeId: "own",
    kernel,
    tunnel: steadyTunnel(),
    publishAddr: "::",
    nameServers: [],
    dataDir: "/nonexistent",
    features: { hasConntrack: false, hasZones: true },
    underlay: () => ({ nodeAddresses: [] }),
    resolver: expect.unreachable,
    warn: () => {},
  }).pipe(Effect.provideService(Scope.Scope, scope), Effect.provide(TestClock.layer()), Effect.runPromise)
}
