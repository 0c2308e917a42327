import { type Millis, nanosToMillis, seconds } from "../../../core/instant.ts"
import { defaultUpdateConfig } from "../../../core/model/defaults.ts"
import { hasSwitchedCheckout } from "../../../core/model/in-place.ts"
import type { Service } from "../../../core/model/service.ts"

/** The settings of an update or a rollback, with Swarm's defaults filled in. */
export interface UpdateSettings {
  readonly rollback: boolean
  /** How many slots are updated at a time, or 0 for all at once. */
  readonly parallelism: number
  readonly delay: Millis
  readonly monitor: Millis
  /** The monitor period of the last batch, and the wait after it. It is longer than the update's delay. */
  readonly lastMonitor: Millis
  readonly maxFailureRatio: number
  readonly failureAction: "pause" | "continue" | "rollback"
  readonly startFirst: boolean
}

export function updateSettingsOf(service: Service): UpdateSettings {
  const rollback = service.UpdateStatus?.State === "rollback_started"
  const config = (rollback ? service.Spec.RollbackConfig : service.Spec.UpdateConfig) ?? defaultUpdateConfig
  const delay = nanosToMillis(config.Delay ?? 0)
  const monitor = nanosToMillis(config.Monitor || defaultUpdateConfig.Monitor)
  const action = config.FailureAction ?? defaultUpdateConfig.FailureAction
  return {
    rollback,
    parallelism: config.Parallelism,
    delay,
    monitor,
    lastMonitor: delay >= monitor ? delay + seconds(1) : monitor,
    maxFailureRatio: config.MaxFailureRatio ?? defaultUpdateConfig.MaxFailureRatio,
    failureAction: action === "rollback" && hasSwitchedCheckout(service) ? "pause" : action,
    startFirst: config.Order === "start-first",
  }
}
