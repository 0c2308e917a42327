import { earliest, type Instant, seconds } from "../../../core/instant.ts"
import type { AssertionSubject } from "../../../core/model/cluster.ts"
import { type ReleaseRecord, stackNameOf } from "../../../core/model/stack.ts"
import { hasWorked } from "../../../core/model/worked.ts"
import { isolated, isolatedCall, unstoppable, unstoppableCall } from "../../../core/store/assertions.ts"
import type { Applied } from "../../../core/store/change.ts"
import type { Transaction } from "../../../core/store/transaction.ts"
import { Timers } from "../../../core/timers.ts"
import { scan, type Work } from "../../../core/work.ts"
import { hasEndedByItself } from "../../../scheduler/condition/slot.ts"
import { allConfirmed, type Confirmations, type HasConfirmed } from "../../../scheduler/confirmations.ts"
import type { ControlContext } from "../controlapi/context.ts"
import { forgetPreviousSpec } from "../controlapi/services.ts"
import { freeChecks, takeCheckSteps } from "./check-runs.ts"
import { Examiner, mustBeUndone } from "./examiner.ts"
import { reviewLateFailures } from "./late-failures.ts"
import { advance } from "./outcomes.ts"
import { isSameSpec, releasesOf } from "./records.ts"
import { undoRelease } from "./release.ts"
import { watchUpload } from "./uploads.ts"

/**
 * The shortest time for which a stack's changes are collected before the next look. A look reads all tasks of a stack,
 * so a large one waits longer: 1 ms for every `tasksPerMilli` tasks.
 */
const delay_ms_min = 50
const tasksPerMilli = 5

/**
 * The delay before a failed release is undone. It lets a waiting client read the failed service's logs, which the
 * rollback may remove.
 */
const undoDelay_ms = seconds(5)

/** After a failed assertion, a stack is looked at again this much later. */
const failedLook_ms = seconds(10)

/** What the leader remembers of a stack's last release, as long as its record stays the same. */
interface Watch {
  readonly version: string
  readonly since: Instant
  readonly examiner: Examiner
}

/** How long a waiting client may be silent before it is forgotten. It asks several times a second. */
const waiterSilence_ms_max = seconds(30)

/**
 * Takes each stack's last release to its outcome, and undoes it if it fails. It runs at the start of a control cycle:
 * it sees what the other loops have made of earlier requests, and a rollback is committed whole, as a request is.
 */
export class ReleaseSupervisor {
  readonly #timers = new Timers()
  /**
   * The watches of the stacks whose last release is not good, by stack. Other stacks cost nothing until a task fails.
   */
  readonly #watches = new Map<string, Watch>()
  /** The stacks that have changed since their last look. */
  readonly #changed = new Set<string>()
  /** The examiners of waiting clients, by release and client. */
  readonly #waiters = new Map<string, { readonly examiner: Examiner; readonly askedAt: Instant }>()
  readonly #confirmations: Confirmations
  /** The stacks that wait for a node's confirmation, and how many answers this supervisor has seen. */
  readonly #unconfirmed = new Set<string>()
  #answers = 0
  #hasBegun = false

  constructor(confirmations = allConfirmed) {
    this.#confirmations = confirmations
  }

  #askingFor(stack: string): HasConfirmed {
    return (nodeId, since) => {
      if (this.#confirmations.hasConfirmed(nodeId, since)) return true
      this.#unconfirmed.add(stack)
      return false
    }
  }

  /**
   * The examiner for a client that waits. While the release is deploying, the client gets a copy of the release's
   * examiner, so that waiting changes no outcome. Afterwards it keeps its last copy, because some services may still be
   * undecided.
   */
  examinerFor(record: ReleaseRecord, waiter: number, now: Instant): Examiner {
    this.#forgetWaiters(now)
    const key = `${record.ID} ${waiter}`
    const watch = this.#watches.get(record.Stack)
    const isOpen = watch?.version === versionOf(record) && record.Release.Outcome?.State === "deploying"
    const examiner = isOpen
      ? watch.examiner.copy()
      : (this.#waiters.get(key)?.examiner ?? new Examiner(this.#confirmations.hasConfirmed))
    this.#waiters.set(key, { examiner, askedAt: now })
    return examiner
  }

  #forgetWaiters(now: Instant): void {
    for (const [key, { askedAt }] of this.#waiters) if (now - askedAt > waiterSilence_ms_max) this.#waiters.delete(key)
  }

  nextWake(): Instant | undefined {
    return this.#timers.next()
  }

  *turn(context: ControlContext, now: Instant): Work<void> {
    for (const stack of this.#timers.due(now)) {
      this.#changed.delete(stack)
      this.#unconfirmed.delete(stack)
      const looked = yield* isolated(context.tx, subjectOf(stack), this.#look(context, stack, now))
      const next = looked ? looked.value : now + failedLook_ms
      if (next !== undefined) this.#timers.set(stack, Math.max(next, now + 1))
    }
  }

  /** Notes which stacks a cycle has changed. Call it at the end of the cycle. */
  *observe(tx: Transaction, now: Instant): Work<void> {
    this.#forgetWaiters(now)
    const stacks = new Set<string | undefined>()
    if (!this.#hasBegun) yield* scan(tx.all("releases"), ({ Stack }) => stacks.add(Stack))
    this.#hasBegun = true
    if (tx.count("releases") + this.#watches.size === 0) return

    yield* scan(tx.steps, (step) => {
      const stack = this.#stackOf(tx, step)
      stacks.add(stack)
      const serviceId = step.table === "tasks" ? (step.after ?? step.before)?.ServiceID : step.id
      this.#watches.get(stack ?? "")?.examiner.settled?.delete(serviceId ?? "")
    })
    const hasNodeChanged = tx.steps.some(({ table }) => table === "nodes")
    for (const [stack, { examiner }] of hasNodeChanged ? this.#watches : []) {
      stacks.add(stack)
      examiner.settled?.clear()
    }
    if (tx.steps.some(({ table }) => table === "images")) for (const stack of this.#watches.keys()) stacks.add(stack)
    if (hasNodeChanged || this.#answers !== this.#confirmations.answers)
      for (const stack of this.#unconfirmed) stacks.add(stack)
    this.#answers = this.#confirmations.answers
    for (const stack of stacks) if (stack !== undefined) this.#lookSoon(tx, stack, now)
  }

  #stackOf(tx: Transaction, step: Applied): string | undefined {
    if (step.table === "releases") return (step.after ?? step.before)?.Stack
    if (step.table === "services") return stackNameOf((step.after ?? step.before)?.Spec ?? {})
    const task = step.table === "tasks" ? (step.after ?? step.before) : undefined
    const stack = task && stackNameOf(tx.get("services", task.ServiceID)?.Spec ?? {})
    return stack && (this.#watches.has(stack) || hasEndedByItself(task)) ? stack : undefined
  }

  #lookSoon(tx: Transaction, stack: string, now: Instant): void {
    if (this.#changed.has(stack)) return
    this.#changed.add(stack)

    const services = tx.find("services", "stack", stack)
    const tasks = services.reduce((sum, { ID }) => sum + tx.find("tasks", "service", ID).length, 0)
    const at = now + Math.max(delay_ms_min, Math.ceil(tasks / tasksPerMilli))
    if (at < (this.#timers.at(stack) ?? Number.POSITIVE_INFINITY)) this.#timers.set(stack, at)
  }

  /** Looks at a stack's releases. Returns when to look again if nothing is written. */
  *#look(context: ControlContext, stack: string, now: Instant): Work<Instant | undefined> {
    const { tx } = context
    const subject = subjectOf(stack)
    const mayFailLater = releasesOf(tx, stack).some(hasWorked)
    const review = reviewLateFailures(tx, stack, { now, hasConfirmed: this.#askingFor(stack) })
    const reviewAt = mayFailLater ? (yield* isolated(tx, subject, review))?.value : undefined
    const nextReview = reviewAt === undefined ? undefined : now + reviewAt - tx.wallTime
    const last = releasesOf(tx, stack).at(-1)
    const silence_ms = last && watchUpload(tx, last)
    const record = last && tx.get("releases", last.ID)
    if (record) isolatedCall(tx, subject, () => freeChecks(context, record))
    if (record === undefined || record.Release.Outcome?.State === "good") {
      this.#watches.delete(stack)
      return nextReview
    }

    const { since, examiner } = this.#watch(record, now)
    if (record.Release.Outcome?.State === "failed later") return nextReview
    if (record.Release.Outcome?.Undo?.State === "pending") {
      if (now < since + undoDelay_ms) return since + undoDelay_ms
      yield* unstoppable(tx, subject, undoRelease(context, record))
      return undefined
    }

    const findings = yield* examiner.examine(tx, record, now)
    const conclude = (): void =>
      forgetUndoneSpecs(context, advance(tx, takeCheckSteps(tx, record, findings.checkSteps), findings))
    if (record.Release.Action === "rollback" || mustBeUndone(record, findings)) unstoppableCall(tx, subject, conclude)
    else conclude()
    return earliest(earliest(nextReview, findings.until), silence_ms === undefined ? undefined : now + silence_ms)
  }

  #watch(record: ReleaseRecord, now: Instant): Watch {
    const version = versionOf(record)
    const known = this.#watches.get(record.Stack)
    if (known?.version === version) return known

    const watch = { version, since: now, examiner: new Examiner(this.#askingFor(record.Stack)) }
    watch.examiner.settled = new Set()
    this.#watches.set(record.Stack, watch)
    return watch
  }
}

const subjectOf = (Name: string): AssertionSubject => ({ Kind: "stack", Name })

const versionOf = ({ ID, UpdatedAt }: ReleaseRecord): string => `${ID} ${UpdatedAt}`

/** Forgets the previous specs once a release is undone, so that `service rollback` cannot bring a part of it back. */
function forgetUndoneSpecs(context: ControlContext, { Release, Services }: ReleaseRecord): void {
  if (Release.Undoes === undefined || Release.Outcome?.State !== "good") return
  for (const spec of Services.filter(({ Name }) => Release.Updated.includes(Name))) {
    const [service] = context.tx.find("services", "name", spec.Name)
    if (service && isSameSpec(spec, service.Spec)) forgetPreviousSpec(context, service.ID)
  }
}
