import { limits } from "../../../core/limits.ts"
import { storeWarnings } from "../../manager/store-quota.ts"
import type { Log } from "../logging/log.ts"

/**
 * How far the store must shrink below the threshold before the warning is given again, because tasks come and go all
 * the time.
 */
const slack_bytes = limits.storeBytes / 20

/** Logs that the cluster's store fills up, that it is full, and that it has room again. */
export class StoreWatch {
  readonly #log: Log
  /** The store's size at the last warning, or 0 if it has room. */
  #warnedAt = 0

  constructor(log: Log) {
    this.#log = log
  }

  /** Logs a change in how full the store is. `bytes` is its current size. */
  observe(bytes: number): void {
    const isNews = this.#warnedAt === 0 || (this.#warnedAt < limits.storeBytes && bytes >= limits.storeBytes)
    const warnings = storeWarnings(bytes)
    if (warnings.length > 0 && isNews) {
      this.#warnedAt = bytes
      for (const warning of warnings) this.#log.warn(warning)
    } else if (this.#warnedAt > 0 && storeWarnings(bytes + slack_bytes).length === 0) {
      this.#warnedAt = 0
      this.#log.info("the swarm's store has room again")
    }
  }
}
