import type { Instant } from "../../../core/instant.ts"
import { type Copies, type Copy, noWrite, type Write } from "./copies.ts"

/** The operator's permission to go on from another copy, and so to give up writes. */
export interface CopyChoice {
  readonly host?: string
  /** What the chosen copy held. */
  latest: Write
  readonly askedAt: Instant
  /**
   * When the managers accepted the choice. If absent, there was no response, so it may take effect at any time, or
   * never.
   */
  acceptedAt?: Instant
}

/** What the tasks of one protected volume must find in it. */
export class Protection {
  readonly since: Instant
  /** The latest write of the volume's services, which its tasks must find. */
  required: Write
  /** Whether the operator has deleted a copy that the volume's next task might have used. */
  isDeleted = false
  readonly choices = new Set<CopyChoice>()
  readonly #copies: Copies
  /**
   * When the last choice took effect. A task that was assigned earlier may run on an abandoned copy until its node
   * learns of the choice.
   */
  #chosenAt: Instant

  /** Without `required`, it is not clear which copy is the data, and the next task may start on any. */
  constructor(copies: Copies, now: Instant, required: Write | undefined) {
    this.#copies = copies
    this.since = now
    this.#chosenAt = now
    this.required = required ?? noWrite
    if (required === undefined) this.choices.add({ latest: noWrite, askedAt: now, acceptedAt: now })
  }

  /** Whether a task may run on a copy that holds `found`. */
  allows(assignedAt: Instant, found: Write): boolean {
    return this.#isCurrent(found) || assignedAt < this.#chosenAt || this.#findChoice(assignedAt, found) !== undefined
  }

  /** Notes that a task has added `written` to a copy that held `found`. */
  noteWrite(assignedAt: Instant, found: Write, written: Write): void {
    if (!this.#isCurrent(found)) {
      const choice = this.#findChoice(assignedAt, found)
      if (choice === undefined || assignedAt < this.#chosenAt) return
      this.#chosenAt = assignedAt
      if (choice.acceptedAt === undefined) this.choices.delete(choice)
    }
    this.required = written
    // A choice counts once: after a task has run under it, that task's writes are protected again.
    for (const choice of this.choices) {
      if (choice.acceptedAt === undefined || choice.acceptedAt > assignedAt) continue
      this.#chosenAt = Math.max(this.#chosenAt, choice.acceptedAt)
      this.choices.delete(choice)
    }
    if (this.choices.size === 0) this.isDeleted = false
  }

  noteDeletion({ host, latest }: Copy): void {
    if (this.#isCurrent(latest)) this.isDeleted = true
    for (const choice of this.choices) {
      if (this.#copies.includes(latest, choice.latest)) this.isDeleted = true
      // The command names a node, and means whatever that node has when it gets the order.
      if (choice.host === host) choice.latest = noWrite
    }
  }

  #isCurrent(found: Write): boolean {
    return this.#copies.includes(found, this.required)
  }

  #findChoice(assignedAt: Instant, found: Write): CopyChoice | undefined {
    return [...this.choices].find(
      ({ askedAt, latest }) => askedAt <= assignedAt && this.#copies.includes(found, latest),
    )
  }
}
