import * as Effect from "effect/Effect"
import * as Exit from "effect/Exit"
import * as Scope from "effect/Scope"
import type { Simulation } from "../../sim/cluster/simulation.ts"
import { PacedCluster } from "../../sim/interactive/paced-cluster.ts"
import { Servers } from "../../sim/interactive/servers.ts"
import { LiveSession } from "../../sim/session/live-session.ts"
import { defaultStart, type HostSizes } from "../../sim/world/world.ts"

/** A simulated cluster with the APIs of its machines: one manager and one worker by default. */
export interface ServedSimulation {
  readonly cluster: Simulation
  readonly paced: PacedCluster
  /** "tcp://127.0.0.1:40001", by machine. */
  readonly hosts: ReadonlyMap<string, string>
  readonly scope: Scope.Scope
  close(): Promise<void>
}

/** `speed`: how many times as fast as the clock on the wall. */
export async function serveSimulation(
  seed: string,
  speed = 100,
  sizes: HostSizes = {},
  counts = { managers: 1, workers: 1 },
  { hasStandIn = false } = {},
): Promise<ServedSimulation> {
  const scope = Effect.runSync(Scope.make())
  const session = new LiveSession({ seed, ...counts, start: defaultStart, sizes })
  const { cluster } = session
  cluster.converge()
  const paced = new PacedCluster(session, speed)
  const servers = await Effect.runPromise(Servers.start(paced, { port: 0, hasStandIn }).pipe(Scope.provide(scope)))
  Effect.runFork(Effect.forkIn(paced.pump, scope))
  const hosts = new Map(cluster.world.hosts.map((host) => [host.name, servers.hostOf(host) ?? ""]))
  return { cluster, paced, hosts, scope, close: () => Effect.runPromise(Scope.close(scope, Exit.void)) }
}
