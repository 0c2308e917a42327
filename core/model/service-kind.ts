// The kinds of services, and the rules that differ between them. A kind is derived from the spec, and is never stored.
// docs/reference/project-reference.md has this table for users.

import { checkKindOf } from "./check.ts"
import { isJobMode, modeOf } from "./defaults.ts"
import { dependenciesOf, isRunOnce } from "./labels/values/dependencies.ts"
import { hasTriggers } from "./labels/values/triggers.ts"
import { oneOffLabel } from "./lifecycle.ts"
import type { ServiceSpec } from "./service.ts"

export interface KindRules {
  /**
   * What a deploy, `stack wait` and `converge()` wait for. With "replicas", each must run, or have exited for good with
   * 0.
   */
  readonly awaited: "replicas" | "completion" | "verdict" | "nothing"
  /** What `compose stop` does. With "pause", its schedule starts no run. A job's run is always left to finish. */
  readonly onStop: "stop" | "pause" | "leave"
  /** What `compose start` does. A job that has finished runs again only if it is named. */
  readonly onStart: "start" | "resume" | "run if named" | "leave"
  /** What `compose restart` does. A replica that has finished runs again only if it is named. */
  readonly onRestart: "replace" | "run if named" | "leave"
  /**
   * What a failure means. With "report", it is a problem, but fails no release and no wait. With "ignore", only whoever
   * started the run learns of it.
   */
  readonly onFailure: "fail" | "report" | "ignore"
}

const replicas = { awaited: "replicas", onStop: "stop", onStart: "start", onRestart: "replace" } as const
const job = { awaited: "completion", onStop: "leave", onStart: "run if named", onRestart: "run if named" } as const

export const kindRules = {
  /**
   * An ordinary service. This includes a script that may finish, because no spec tells it from a server that is
   * restarted only on failure.
   */
  service: { ...replicas, onFailure: "fail" },
  "watching-check": { ...replicas, awaited: "verdict", onFailure: "fail" },
  "script-check": { ...job, awaited: "verdict", onFailure: "fail" },
  "swarm-job": { ...job, onFailure: "fail" },
  /** A job that other services wait for. The job of a `pre_start` step is one too. */
  migration: { ...job, onFailure: "fail" },
  /** A migration whose dependants all have `required: false`. */
  "optional-migration": { ...job, onFailure: "report" },
  /** One of a file's `jobs`, which its schedule or `compose run` starts. */
  "triggered-job": { awaited: "nothing", onStop: "pause", onStart: "resume", onRestart: "leave", onFailure: "report" },
  /** The copy of a service that `compose run` makes. */
  "one-off": { awaited: "nothing", onStop: "leave", onStart: "leave", onRestart: "leave", onFailure: "ignore" },
} as const satisfies Readonly<Record<string, KindRules>>

export type ServiceKind = keyof typeof kindRules

/**
 * Derives a service's kind. `stack` has the specs of its stack, or at least of its dependants. Without it, no migration
 * counts as optional.
 */
export function kindOf(spec: ServiceSpec, stack?: ReadonlyArray<ServiceSpec>): ServiceKind {
  if (spec.Labels?.[oneOffLabel] !== undefined) return "one-off"
  if (hasTriggers(spec)) return "triggered-job"
  const check = checkKindOf(spec)
  if (check !== undefined) return `${check}-check`
  if (!isJobMode(modeOf(spec))) return "service"
  if (!isRunOnce(spec)) return "swarm-job"

  const waits = stack?.flatMap(dependenciesOf).filter(({ Service }) => Service === spec.Name)
  return waits?.every(({ Optional }) => Optional) ? "optional-migration" : "migration"
}

export const rulesOf = (spec: ServiceSpec, stack?: ReadonlyArray<ServiceSpec>): KindRules =>
  kindRules[kindOf(spec, stack)]

/** Whether a service has replicas that are meant to keep running, as opposed to runs that end. */
export const hasReplicas = (spec: ServiceSpec): boolean => rulesOf(spec).onStop === "stop"
