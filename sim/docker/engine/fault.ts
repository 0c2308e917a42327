import type { Instant } from "../../../core/instant.ts"
import type { EngineOp, Health } from "../../../nodes/engine/engine.ts"
import type { ExitOutcome } from "./containers/container.ts"
import type { RegistryCondition } from "./images/registry-condition.ts"

/**
 * Marks a stop of a host or of Docker at which the tasks get their stop signal. Without it they lose their power, as
 * in recordings and schedules from before 0.13.0.
 */
export interface CleanStop {
  /** If set, every task exits at once with this code, whatever its program would do. */
  readonly exitCode?: number
}

/** A fault that a user or a test injects into an engine. Faults of stopped containers have no effect. */
export type EngineFault =
  /** The container ends by itself. */
  | { readonly kind: "exit"; readonly containerId: string; readonly exitCode: number; readonly error?: string }
  | { readonly kind: "out-of-memory"; readonly containerId: string }
  /** The container's program stops working without exiting. */
  | { readonly kind: "hang"; readonly containerId: string }
  /** Ends "hang". */
  | { readonly kind: "resume"; readonly containerId: string }
  | { readonly kind: "health"; readonly containerId: string; readonly health: "healthy" | "unhealthy" }
  /** The next command of this kind fails with this message. */
  | { readonly kind: "fail-next"; readonly op: EngineOp; readonly error: string }
  /** Cancels every "fail-next" that has not happened yet. */
  | { readonly kind: "fail-none" }
  /** Everything takes this many times as long; 1 ends it. */
  | { readonly kind: "slow"; readonly factor: number }
  /** The engine goes down. With `runs`, its containers keep running, as under live-restore, or if it only hangs. */
  | { readonly kind: "down"; readonly runs?: boolean; readonly clean?: CleanStop }
  | { readonly kind: "up" }
  /** Whether pulls reach a registry, and how it treats them. */
  | { readonly kind: "registry"; readonly reachable: boolean; readonly condition?: RegistryCondition }

/** The parts of an engine that faults act on. */
interface FaultParts {
  readonly runtime: {
    end(now: Instant, containerId: string, how: ExitOutcome): void
    setHung(containerId: string, isHung: boolean): void
    setHealth(now: Instant, containerId: string, health: Health): void
  }
  readonly agent: { failNext(op: EngineOp, error: string): void; failNone(): void }
  readonly latency: { factor: number }
  readonly registries: { isOnline: boolean; condition: RegistryCondition }
}

/** Injects a fault into an engine. "down" and "up" are not handled here: the engine's host stops and starts it. */
export function injectFault(
  { runtime, agent, latency, registries }: FaultParts,
  now: Instant,
  fault: EngineFault,
): void {
  switch (fault.kind) {
    case "exit":
      runtime.end(now, fault.containerId, fault)
      break
    case "out-of-memory":
      runtime.end(now, fault.containerId, { exitCode: 137, outOfMemory: true })
      break
    case "hang":
    case "resume":
      runtime.setHung(fault.containerId, fault.kind === "hang")
      break
    case "health":
      runtime.setHealth(now, fault.containerId, fault.health)
      break
    case "fail-next":
      agent.failNext(fault.op, fault.error)
      break
    case "fail-none":
      agent.failNone()
      break
    case "slow":
      latency.factor = fault.factor
      break
    case "registry":
      registries.isOnline = fault.reachable
      registries.condition = fault.condition ?? "working"
  }
}
