import type { Instant, Millis } from "../../../../core/instant.ts"
import type { Kernel } from "../../kernel/kernel.ts"

/** What a container uses, as `docker stats` reports it. Programs that are not simulated use no CPU. */
export interface Usage {
  /** The CPU time since the container started. */
  readonly cpu_ms: Millis
  readonly memoryBytes: number
  readonly pids: number
}

/** Memory that any process takes. */
const process_bytes = 450_000

/** A container's usage. One that only serves or sleeps has no kernel, and one process. */
export function usageOf(kernel: Kernel | undefined, now: Instant): Usage {
  const pids = kernel?.processes.length ?? 1
  return { cpu_ms: kernel?.cpuTime(now) ?? 0, memoryBytes: (kernel?.memory ?? 0) + pids * process_bytes, pids }
}
