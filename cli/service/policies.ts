import { CliError } from "../../client/errors.ts"
import { defaultRestartPolicy, defaultUpdateConfig } from "../../core/model/defaults.ts"
import type { Healthcheck, RestartPolicy, UpdateConfig } from "../../core/model/index.ts"
import type { ServiceFlagValues } from "./flags.ts"
import { omitEmpty } from "./options/key-value.ts"

/** Casts a text to one of the API's values. The engine checks whether it is valid. */
const word = <A extends string>(text: string): A => text as A

/**
 * Update settings with the given options applied to `previous` or Swarm's defaults; undefined if no option was given.
 */
export function updateConfig(
  family: "update" | "rollback",
  flags: ServiceFlagValues,
  changed: ReadonlySet<string>,
  previous: UpdateConfig = defaultUpdateConfig,
): UpdateConfig | undefined {
  const given = <A>(name: string, field: A): A | undefined => (changed.has(`${family}-${name}`) ? field : undefined)
  const fields = {
    Parallelism: given("parallelism", flags[`${family}-parallelism`]),
    Delay: given("delay", flags[`${family}-delay`]),
    FailureAction: given("failure-action", word<"pause">(flags[`${family}-failure-action`])),
    Monitor: given("monitor", flags[`${family}-monitor`]),
    MaxFailureRatio: given("max-failure-ratio", flags[`${family}-max-failure-ratio`]),
    Order: given("order", word<"stop-first">(flags[`${family}-order`])),
  }
  return merged(previous, fields)
}

export function restartPolicy(
  flags: ServiceFlagValues,
  changed: ReadonlySet<string>,
  previous: RestartPolicy = defaultRestartPolicy,
): RestartPolicy | undefined {
  return merged(previous, {
    Condition: changed.has("restart-condition") ? word<"any">(flags["restart-condition"]) : undefined,
    Delay: flags["restart-delay"],
    MaxAttempts: flags["restart-max-attempts"],
    Window: flags["restart-window"],
  })
}

/** The health check from the options; undefined if none was given. */
export function healthcheck(
  flags: Pick<ServiceFlagValues, Extract<keyof ServiceFlagValues, `health-${string}`> | "no-healthcheck">,
): Healthcheck | undefined {
  const settings = omitEmpty({
    Test: flags["health-cmd"] === "" ? [] : ["CMD-SHELL", flags["health-cmd"]],
    Interval: flags["health-interval"],
    Timeout: flags["health-timeout"],
    StartPeriod: flags["health-start-period"],
    StartInterval: flags["health-start-interval"],
    Retries: flags["health-retries"],
  })
  const isEmpty = Object.keys(settings).length === 0
  if (!flags["no-healthcheck"]) return isEmpty ? undefined : settings
  if (!isEmpty) throw new CliError("--no-healthcheck conflicts with --health-* options")
  return { Test: ["NONE"] }
}

/** Merges defined fields into `base`; undefined if there are none. */
export function merged<A extends object>(
  base: A,
  fields: { readonly [K in keyof A]?: A[K] | undefined },
): A | undefined {
  const present = Object.entries(fields).filter(([, value]) => value !== undefined)
  return present.length === 0 ? undefined : { ...base, ...Object.fromEntries(present) }
}
