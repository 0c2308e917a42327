import type { Millis } from "../../../core/instant.ts"
import { AwaitedCondition, CheckMisuse, holds } from "../property/check.ts"
import { fencingError } from "./fencing.ts"
import type { Observer } from "./observer.ts"
import type { ElectionSpec } from "./spec.ts"
import type { ElectionWorld } from "./world.ts"

/** For how many timeouts a leader must stay. An election that never settles nearly always has some leader. */
export const steady_timeouts = 5

/** The checks that look at every event of one run. */
export class EventChecks {
  /** The names of the `sometimes` checks whose case was reached. */
  readonly reached = new Set<string>()
  /** The `eventually` checks that have not held yet, with their time limits. */
  readonly pending = new Map<{ readonly name: string }, Millis>()
  readonly #awaited = new Map<object, AwaitedCondition<Observer>>()
  readonly #spec: ElectionSpec
  readonly #world: ElectionWorld
  readonly #run: Observer
  readonly #winners = new Map<number, string>()
  #electionsSeen = 0
  #grantsSeen = 0
  #overlapSince: Millis | undefined
  #lastLeaders: ReadonlyArray<string> = []
  /** The time after which the schedule's faults no longer excuse a change of leader. */
  #calmFrom: Millis = Number.POSITIVE_INFINITY

  constructor(spec: ElectionSpec, world: ElectionWorld, run: Observer) {
    this.#spec = spec
    this.#world = world
    this.#run = run
  }

  /** Starts the time limits of the `eventually` checks. */
  noteHealing(): void {
    // Late messages, expiring leases and clients that reconnect outlast the fault that caused them.
    this.#calmFrom = this.#run.now + (this.#world.hasHadFault ? steady_timeouts * this.#spec.timeout_ms : 0)
    for (const check of this.#spec.checks) {
      if (typeof check === "string" || check.rule?.kind !== "eventually") continue
      this.pending.set(check, this.#run.now + check.rule.within)
      this.#awaited.set(check, new AwaitedCondition(check.name, check.rule.condition))
      this.#lookAfter(check.rule.within)
    }
  }

  /** Runs faults of the checks "minority" or "failover", whose changes of leader do not count against "stability". */
  async excuseChanges(faults: () => Promise<void>): Promise<void> {
    this.#calmFrom = Number.POSITIVE_INFINITY
    await faults()
    this.#calmFrom = this.#run.now
  }

  check(): void {
    for (const check of this.#spec.checks) {
      if (check === "term") this.#checkTerms()
      if (check === "fencing") this.#checkFencing()
      if (check === "overlap") this.#checkOverlap()
      if (check === "stability") this.#checkStability()
      if (typeof check === "string" || check.rule === undefined || check.rule.kind === "workload") continue
      const { name } = check
      const rule = check.rule
      const isTrue = (): boolean => holds(name, rule.condition, this.#run)
      const deadline = this.pending.get(check)
      try {
        if (rule.kind === "always" && !isTrue()) this.#world.fail(name, "it does not hold")
        if (rule.kind === "sometimes" && !this.reached.has(name) && isTrue()) this.reached.add(name)
        const awaited = this.#awaited.get(check)
        if (rule.kind !== "eventually" || deadline === undefined || awaited === undefined) continue
        if (awaited.holds(this.#run)) this.pending.delete(check)
        else if (this.#run.now >= deadline) this.#world.fail(name, awaited.describeMiss(rule.within))
      } catch (error) {
        if (error instanceof CheckMisuse) throw error
        // An assertion in a user's condition fails that check.
        this.#world.fail(name, error instanceof Error ? error.message : String(error))
      }
    }
  }

  #checkTerms(): void {
    const { elections } = this.#run
    for (const { leader, term } of elections.slice(this.#electionsSeen)) {
      if (term === undefined) throw new CheckMisuse(`the check "term" needs a term in the status of a leader`)
      const winner = this.#winners.get(term) ?? leader
      if (winner !== leader) this.#world.fail("term", `${winner} and ${leader} both won term ${term}`)
      this.#winners.set(term, leader)
    }
    this.#electionsSeen = elections.length
  }

  #checkFencing(): void {
    const { grants, elections } = this.#run
    if (grants.length < elections.length)
      throw new CheckMisuse(`the check "fencing" needs the token as the term in the status of a leader`)
    for (const grant of grants.slice(this.#grantsSeen)) {
      const error = fencingError(grant, grants.slice(0, this.#grantsSeen++))
      if (error !== undefined) this.#world.fail("fencing", error)
    }
  }

  #checkOverlap(): void {
    const { leaders, now } = this.#run
    const { overlap_ms = 0 } = this.#spec
    if (leaders.length < 2) {
      this.#overlapSince = undefined
      return
    }
    if (this.#overlapSince === undefined) this.#lookAfter(overlap_ms)
    this.#overlapSince ??= now
    if (now - this.#overlapSince < overlap_ms) return
    const span = overlap_ms > 0 ? ` for ${overlap_ms} ms` : ""
    this.#world.fail("overlap", `${leaders.join(" and ")} lead at the same time${span}`)
  }

  #checkStability(): void {
    const { leaders, now } = this.#run
    const { hasHadFault, active } = this.#world
    const former = this.#lastLeaders.filter((id) => !leaders.includes(id))
    this.#lastLeaders = leaders
    if (hasHadFault && now < this.#calmFrom) return

    // A leader that a fault has hit may lose the lead. Each run ends with such a crash, to test the successor.
    const unharmed = former.find((id) => ![...active].some(({ host }) => host === id))
    if (unharmed) this.#world.fail("stability", `${unharmed} lost the lead, although no fault hit it`)
  }

  #lookAfter(span: Millis): void {
    this.#world.timeline.after(span, () => {
      this.#world.isDirty = true
    })
  }
}
