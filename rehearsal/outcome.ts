import type { Instant, Millis } from "../core/instant.ts"
import type { Sample } from "./monitor.ts"
import type { Scenario } from "./scenario.ts"
import type { Links } from "./wiring.ts"

/** What happened to a service from the first step of a scenario on. */
export interface ServiceOutcome {
  /** The service's name in the stack file. */
  readonly service: string
  readonly desired: number
  /** Fewest replicas that worked at the same time. */
  readonly fewest: number
  /** How long all requests failed. */
  readonly outage_ms: Millis
  /** How long fewer replicas worked than desired. */
  readonly short_ms: Millis
  /** The length of a full outage with as many failed requests: half of them for 10 s are 5 s. */
  readonly failed_ms: Millis
  /** Replicas that worked in the end, and the share of requests that they answered. */
  readonly running: number
  readonly answered: number
  /** Why the service does not run as it should when the scenario ends. */
  readonly reason?: string
  /**
   * Whether the service's own program is at fault: it exits, is unhealthy or never finishes. Not in the JSON report.
   */
  readonly programFails?: boolean
  /** Set if the service's containers started without the data that earlier ones left on another node. */
  readonly data?: { readonly volume: string; readonly from: string; readonly to: string }
  /** The final state of the service's update: "paused", "rollback_completed", ... */
  readonly update?: string
  /** Why a new task of the update still has no node when the scenario ends. */
  readonly waiting?: string
  /** Whether the service runs as it should once the scenario is undone, e.g. when the lost node is back. */
  readonly returned?: boolean
  /** Whether a deployment replaced the service's containers. */
  readonly isReplaced?: boolean
}

/** A part of a deployment that was refused, such as "config site", and the services that use it. */
export interface Refusal {
  readonly what: string
  /** Whether the refused object is a secret or config that exists with other content. */
  readonly isChangedFile?: boolean
  /** Whether the refused object is a service that exists in another mode. */
  readonly isChangedMode?: boolean
  readonly reason: string
  readonly services: ReadonlyArray<string>
}

/** What happened to a service, `at` milliseconds after `compose up` began. */
export interface Moment {
  readonly at: number
  readonly service: string
  readonly what: string
  /** The dependencies that the service waited for before it started, such as "db is healthy". */
  readonly after?: string
}

export interface ScenarioOutcome {
  readonly scenario: Scenario
  readonly lasted_ms: Millis
  readonly services: ReadonlyArray<ServiceOutcome>
  /** The services that ran on each node before the scenario, by node name. */
  readonly placed: Readonly<Record<string, ReadonlyArray<string>>>
  /** The leader after the stack's start. Only the outcome of the start scenario has this field. */
  readonly leader?: string | undefined
  readonly links?: Links
  /** The order in which a project's services started. `failure` below is the error of `compose up`. */
  readonly timeline?: ReadonlyArray<Moment>
  readonly failure?: string
  readonly refusals?: ReadonlyArray<Refusal>
  /** Why the leader has rolled back the whole release. */
  readonly undone?: string
  readonly recording?: string
}

export const noQuorum = "the managers have lost their quorum"

export const outcomeOf = (outcome: ScenarioOutcome, service: string): ServiceOutcome | undefined =>
  outcome.services.find((one) => one.service === service)

/** Whether all desired replicas work in the end. */
export const isWhole = ({ running, desired }: Pick<ServiceOutcome, "running" | "desired">): boolean =>
  running >= desired

/** The outcome for a service that was not affected. */
export const unharmed = ({ service, desired }: Pick<ServiceOutcome, "service" | "desired">): ServiceOutcome => ({
  service,
  desired,
  running: desired,
  fewest: desired,
  answered: 1,
  outage_ms: 0,
  short_ms: 0,
  failed_ms: 0,
})

/** The outcome for a service that was down for this long. */
export const goneFor = (time: Millis) => ({ fewest: 0, outage_ms: time, short_ms: time, failed_ms: time })

/** Sums up a service's samples between `from` and `to`: its outages, its missing replicas and its final state. */
export function measure(
  samples: ReadonlyArray<Sample>,
  from: Instant,
  to: Instant,
): Omit<ServiceOutcome, "service" | "reason" | "data" | "update" | "returned"> {
  let [outage_ms, short_ms, failed_ms] = [0, 0, 0]
  let fewest = Number.POSITIVE_INFINITY
  samples.forEach((sample, i) => {
    const begin = Math.max(sample.at, from)
    const span = Math.min(samples[i + 1]?.at ?? to, to) - begin
    if (span < 0 || (span === 0 && sample.at < from)) return
    const { desired, running, answered } = sample
    if (desired === 0) return
    fewest = Math.min(fewest, running)
    if (running === 0 || answered === 0) outage_ms += span
    if (running < desired) short_ms += span
    failed_ms += (1 - answered) * span
  })
  const last = samples.at(-1) ?? { desired: 0, running: 0, answered: 0 }
  const { desired, running, answered } = last
  return { desired, running, answered, outage_ms, short_ms, failed_ms, fewest: Math.min(fewest, running) }
}
