import type { AssignmentMessage } from "../protocol/dispatcher.ts"

/** The messages whose network changes the host has not applied yet. */
export class UnappliedChanges {
  readonly #messages: Array<Pick<AssignmentMessage, "session" | "sequence">> = []

  add({ session, sequence }: AssignmentMessage): void {
    this.#messages.push({ session, sequence })
  }

  /** The host has applied the oldest message. Returns that message's session. */
  applied(): string | undefined {
    return this.#messages.shift()?.session
  }

  /**
   * The `applied` field of an acknowledgement: the sequence before the first unapplied message. Empty if all are
   * applied.
   */
  confirmation(session: string): { readonly applied?: number } {
    const [first] = this.#messages
    return first ? { applied: first.session === session ? first.sequence - 1 : 0 } : {}
  }
}
