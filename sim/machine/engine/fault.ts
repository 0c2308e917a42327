import type { EngineOp } from "../../../nodes/engine/engine.ts"

/** A fault that a user or a test injects into an engine. Faults of stopped containers have no effect. */
export type EngineFault =
  /** The container ends by itself. */
  | { readonly kind: "exit"; readonly containerId: string; readonly exitCode: number; readonly error?: string }
  | { readonly kind: "out-of-memory"; readonly containerId: string }
  | { readonly kind: "health"; readonly containerId: string; readonly health: "healthy" | "unhealthy" }
  /** The next command of this kind fails with these words. */
  | { readonly kind: "fail-next"; readonly op: EngineOp; readonly error: string }
  /** Everything takes this many times as long; 1 ends it. */
  | { readonly kind: "slow"; readonly factor: number }
  /** The engine itself ends. `runs`: its containers do not, as under live-restore, or where it only hangs. */
  | { readonly kind: "down"; readonly runs?: boolean }
  | { readonly kind: "up" }
  /** Whether pulls reach a registry. */
  | { readonly kind: "registry"; readonly reachable: boolean }
