import { always, bool, listOf, struct, type TypeOf, text, word } from "../../../go/json/types.ts"
import type { Labels, Version } from "../../common.ts"
import { JsonLabel } from "./json-label.ts"

const conditions = ["service_started", "service_healthy", "service_completed_successfully"] as const
export type Condition = (typeof conditions)[number]

/** An entry of `depends_on`. `Service` is a full name, such as shop_db. `Optional` is `required: false`. */
const Dependency = struct("Dependency", {
  Service: always(text),
  Condition: always(
    word("Condition", conditions, { needed: true, refusal: (given) => `unknown condition ${JSON.stringify(given)}` }),
  ),
  Optional: bool,
  Restart: bool,
})
export interface Dependency extends TypeOf<typeof Dependency> {}

/**
 * The most dependencies of one service. Every change of a dependency's tasks checks all dependencies of the services
 * that wait for it.
 */
const dependencies_max = 200

/**
 * The label that carries `depends_on`. It is on the service and not on its containers, so changing only this replaces
 * no task.
 */
export const dependsOnLabel: JsonLabel<ReadonlyArray<Dependency>> = new JsonLabel(
  "drydock.depends-on",
  listOf(Dependency),
  [],
  (all) => {
    if (all.length > dependencies_max) return `it has more than ${dependencies_max} dependencies`
    return all.some(({ Service }) => Service === "") ? "a dependency names no service" : undefined
  },
)

interface Labelled {
  readonly Labels?: Labels
}

export const dependenciesOf = (spec: Labelled): ReadonlyArray<Dependency> => dependsOnLabel.value(spec.Labels)

/**
 * Marks a job that runs once for each release, and never twice at a time. Its value identifies the release of the
 * services that wait for it.
 */
export const runOnceLabel = "drydock.run-once"

export const isRunOnce = (spec: Labelled): boolean => spec.Labels?.[runOnceLabel] !== undefined

export const stopMigrationHint = "(if it hangs, deploy or roll back with --stop-migrations)"

/**
 * The label that asks agents to report when a service's containers have started. Without it, managers learn nothing
 * until the health check passes. It is not the default, because the extra report would double their work for every
 * task.
 */
export const reportStartLabel = "drydock.report-start"

/** A condition that is not met yet. */
export interface Wait {
  readonly Service: string
  /** The awaited condition. "earlier_run_stopped" means that a job is still running for an earlier release. */
  readonly Condition: Condition | "earlier_run_stopped"
  /** What stands in the way, worded to follow "but". */
  readonly Problem?: string
  /** Whether the condition will not be met unless somebody changes something. */
  readonly HasFailed?: boolean
  /** Whether the dependency was being updated during this wait, so a rollback of it belongs to this release. */
  readonly SawUpdate?: boolean
}

/**
 * The wait of a check, which starts after all other services. It uses an existing condition, so that older clients can
 * describe it too.
 */
export const otherServices: Wait = { Service: "the other services", Condition: "service_healthy" }

/** Why a service's latest spec is held back: its dependencies have yet to meet their conditions. */
export interface Hold {
  readonly For: ReadonlyArray<Wait>
  /** The version that serves meanwhile, from which failed tasks are replaced. Without one, new tasks wait. */
  readonly Serving?: Version
  /** Whether the held spec is a user's rollback. */
  readonly IsRollback?: boolean
}

const goals: Readonly<Record<Wait["Condition"], string>> = {
  service_started: "to start",
  service_healthy: "to be healthy",
  service_completed_successfully: "to complete",
  earlier_run_stopped: `to finish its earlier run ${stopMigrationHint}`,
}

const named_max = 3

/**
 * Describes a hold, as in "waiting for shop_db to be healthy". If any wait has failed, only the failed ones are named.
 */
export function describeHold({ For }: Hold): string {
  const failed = For.filter(({ HasFailed }) => HasFailed)
  const waits = failed.length > 0 ? failed : For
  const parts = waits
    .slice(0, named_max)
    .map(({ Service, Condition, Problem }) => `${Service} ${goals[Condition]}${Problem ? `, but ${Problem}` : ""}`)
  if (waits.length > named_max) parts.push(`${waits.length - named_max} more`)
  return `waiting for ${parts.join(" and for ")}`
}
