// Which problems a manager reports to `--on-problem`, and when.
//
// - A problem is reported once it has been seen for 30 s in all, and is over once it has been absent for as long. So a
//   crash loop is one problem.
// - It is not over while its subject has another failure, which may only hide it, as when a node's full disk has
//   stopped its engine.
// - A failure is reported again when it has affected a further service for 30 s, because a lost host may do no harm at
//   first.
// - The leader reports. Followers keep count too, so that a new leader can report that its predecessor's problem is
//   over.
// - Every manager reports a missing quorum or leader itself. Meanwhile its store is out of date, so the state of all
//   other problems is frozen.

import { listed } from "../../core/counted.ts"
import { type Instant, type Millis, minutes, seconds } from "../../core/instant.ts"
import { shownLine } from "../../core/shown-text.ts"
import type { Problem } from "../protocol/problem.ts"

export const alertLook_ms = seconds(5)
const lasting_ms = seconds(30)
const backoff_ms_max = minutes(5)
/**
 * How often the alert that a problem is resolved may fail to arrive, which takes about half an hour. The alert for a
 * lasting problem has no such limit.
 */
const resolutionFailures_max = 12
const deliveries_max = 4

export interface Alert {
  readonly state: "firing" | "resolved"
  readonly problem: Problem
}

interface Watched {
  problem: Problem
  present_ms: Millis
  absent_ms: Millis
  /** The level that this manager has delivered. A warning that becomes a failure is reported again. */
  reported: Problem["Level"] | undefined
  /** How long the problem has affected each service. `reportedServices` has those that a delivered alert has named. */
  readonly affected_ms: Map<string, Millis>
  readonly reportedServices: Set<string>
  isSending: boolean
  failures: number
  retryAt: Instant
}

const isAboutQuorum = ({ Kind }: Problem): boolean => Kind === "quorum"

const subjectOf = ({ Subject }: Problem): string => `${Subject.Kind} ${Subject.ID}`

export class Alerts {
  readonly #watched = new Map<string, Watched>()
  #isLeader = false

  /** Records the present problems. Call it every `alertLook_ms`. */
  see(problems: ReadonlyArray<Problem>, isLeader: boolean): void {
    this.#isLeader = isLeader
    const isStale = problems.some(isAboutQuorum) && !isLeader
    const present = new Map(problems.map((problem) => [problem.ID, problem]))
    const failing = new Set(problems.filter(({ Level }) => Level === "failure").map(subjectOf))
    for (const [id, watched] of this.#watched) {
      if (isStale && !isAboutQuorum(watched.problem)) continue
      const problem = present.get(id)
      watched.problem = problem ?? watched.problem
      watched.present_ms += problem ? alertLook_ms : 0
      for (const name of new Set(problem?.Services))
        watched.affected_ms.set(name, (watched.affected_ms.get(name) ?? 0) + alertLook_ms)
      if (watched.present_ms >= lasting_ms && failing.has(subjectOf(watched.problem))) watched.absent_ms = 0
      watched.absent_ms = problem ? 0 : watched.absent_ms + alertLook_ms
      if (watched.absent_ms >= lasting_ms && !watched.isSending && this.#owed(watched) === undefined)
        this.#watched.delete(id)
    }

    const fresh = { present_ms: 0, absent_ms: 0, reported: undefined, isSending: false, failures: 0, retryAt: 0 }
    for (const [id, problem] of present)
      if (!this.#watched.has(id))
        this.#watched.set(id, { problem, ...fresh, affected_ms: new Map(), reportedServices: new Set() })
  }

  /** The alerts to send now. Each needs a call of `sent`. */
  take(now: Instant): ReadonlyArray<Alert> {
    // Alerts that keep failing must not keep the others waiting.
    const idle = [...this.#watched.values()]
      .filter(({ isSending }) => !isSending)
      .sort((a, b) => a.failures - b.failures)
    const room = deliveries_max - (this.#watched.size - idle.length)
    const alerts: Array<Alert> = []
    for (const watched of idle) {
      const state = this.#owed(watched)
      if (state === undefined || now < watched.retryAt || alerts.length >= room) continue
      watched.isSending = true
      alerts.push({ state, problem: watched.problem })
    }
    return alerts
  }

  sent(now: Instant, { state, problem }: Alert, hasArrived: boolean): void {
    const watched = this.#watched.get(problem.ID)
    if (watched === undefined) return
    watched.isSending = false
    watched.retryAt = hasArrived ? now : now + Math.min(alertLook_ms * 2 ** watched.failures, backoff_ms_max)
    watched.failures = hasArrived ? 0 : watched.failures + 1
    if (state === "firing" && hasArrived) {
      watched.reported = problem.Level
      for (const name of new Set(problem.Services)) watched.reportedServices.add(name)
    }
    if (state === "resolved" && (hasArrived || watched.failures >= resolutionFailures_max))
      this.#watched.delete(problem.ID)
  }

  #owed(watched: Watched): Alert["state"] | undefined {
    const { problem, present_ms, absent_ms, reported, affected_ms, reportedServices } = watched
    const isOwn = this.#isLeader || isAboutQuorum(problem)
    if (!isOwn || present_ms < lasting_ms) return undefined
    if (absent_ms >= lasting_ms) return "resolved"
    const isWorse = reported !== "failure" && reported !== problem.Level
    const isNews = ([name, span]: [string, Millis]): boolean =>
      span >= lasting_ms && !reportedServices.has(name) && problem.Services.includes(name)
    const hasSpread = problem.Level === "failure" && [...affected_ms].some(isNews)
    return absent_ms === 0 && (isWorse || hasSpread) ? "firing" : undefined
  }
}

const namedServices_max = 10

/** An alert as one sentence, which names the services that suffer. It quotes no log. */
export function messageOf({ state, problem }: Alert, reporter: string): string {
  const { Level, Cause, Services, MayStillServe } = problem
  // The sentence starts with a fixed word, so that a program cannot take it for an option or a file.
  const word = state === "resolved" ? "Resolved" : { failure: "Problem", warning: "Warning" }[Level]
  const words = Cause.split(/[^\w-]+/)
  const names = [...new Set(Services)]
  const heading = MayStillServe ? "Its containers were left running, without supervision" : "Affected"
  const affected = names.every((name) => words.includes(name))
    ? ""
    : `. ${heading}: ${listed(names, namedServices_max)}`
  return shownLine(`${word}: ${Cause}${affected} (reported by ${reporter})`)
}
