import { readFileSync } from "node:fs"
import * as Effect from "effect/Effect"
import * as Latch from "effect/Latch"
import type * as Scope from "effect/Scope"
import { reportUnless, unreadable } from "../../../core/unexpected.ts"
import type { HostKernel } from "../host/kernel.ts"
import type { HostEvent } from "../host/watch.ts"

/** A host whose kernel state is reconciled. */
export interface KeptHost {
  /** Whether the host has any swarm network. */
  readonly isUsed: boolean
  /**
   * Whether the host needs a repair that the kernel does not announce. This is polled, so it must not start a process.
   */
  readonly isDue: boolean
  /** When the host was last updated without being read, by `performance.now()`. */
  readonly updatedAt: number
  /** Whether the engine is starting a task's container. */
  readonly isStarting: boolean
  readonly isAffectedBy: (event: HostEvent) => boolean
  readonly repair: Effect.Effect<void>
}

const tick_ms = 3_000
/** How long to wait for further changes, because they come in bursts. */
const gather_ms = 100
/**
 * How long after the driver's last update a repair waits. The kernel also reports the driver's own changes, which are
 * frequent while tasks start.
 */
const quiet_ms = 700
/** The longest that a repair waits for such updates, and for containers that are starting. */
const postpone_ms_max = 4_000
/** The least time between two repairs, each of which starts some fifteen programs. */
const rest_ms = 1_000
/**
 * How long the host is still polled after the kernel's monitors have started. They do not report when they have
 * subscribed.
 */
const subscribe_ms = 10_000
/** How often the host is checked anyway, in case a change has gone unnoticed. */
const recheck_ms = 600_000

/**
 * Repairs a host when its kernel reports a change. If the kernel cannot report changes, it does so every three seconds.
 */
export const keepUp: (host: KeptHost, kernel: HostKernel) => Effect.Effect<never, never, Scope.Scope> =
  Effect.fnUntraced(function* (host, { watch }) {
    const changed = Latch.makeUnsafe(false)
    /** Whether the repair must not wait. A MAC address that is learnt at the wrong host loses traffic. */
    let isUrgent = false
    const onEvent = (event: HostEvent): void => {
      if (isUrgent || !host.isAffectedBy(event)) return
      isUrgent = event.type === "learnt"
      changed.openUnsafe()
    }
    const forgetEvents = (): void => {
      isUrgent = false
      changed.closeUnsafe()
    }
    const isBusy = (): boolean => host.isStarting || performance.now() < host.updatedAt + quiet_ms
    let watchedSince: number | undefined
    let repairedAt = 0
    const stopWatching = Effect.sync(() => {
      watchedSince = undefined
    })
    for (;;) {
      yield* Effect.timeoutOption(changed.await, tick_ms)
      if (!host.isUsed) {
        forgetEvents()
        continue
      }
      const now = performance.now()
      const isWatched = watchedSince !== undefined && repairedAt > watchedSince + subscribe_ms && !hasLegacyIptables()
      if (isWatched && !changed.isOpen() && !host.isDue && now < repairedAt + recheck_ms) continue

      do yield* Effect.sleep(gather_ms)
      while (!isUrgent && isBusy() && performance.now() < now + postpone_ms_max)
      // The monitors wait for a quiet moment too, because their forks block the daemon.
      if (watchedSince === undefined && watch) {
        watchedSince = performance.now()
        yield* Effect.forkScoped(Effect.andThen(watch(onEvent), stopWatching))
      }
      forgetEvents()
      repairedAt = performance.now()
      yield* host.repair
      yield* Effect.sleep(rest_ms)
    }
  })

/** Whether iptables-legacy is in use. The kernel does not announce its changes. */
function hasLegacyIptables(): boolean {
  try {
    return readFileSync("/proc/net/ip_tables_names", "utf8").includes("filter")
  } catch (error) {
    reportUnless("cannot list the tables of iptables", error, ...unreadable)
    return false
  }
}
