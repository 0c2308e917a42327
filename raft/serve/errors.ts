/**
 * The command or query threw an error, whose message this one has, or returned something invalid. The state is
 * unchanged.
 */
export class MachineError extends Error {
  /** The name of this class. */
  override readonly name = "MachineError"
}

/** The call had no effect and never will, so it is safe to repeat. A query without a result always ends in this way. */
export class NotAppliedError extends Error {
  /** The name of this class. */
  override readonly name = "NotAppliedError"
}

/** The command may have been applied, or may still be, at most once. Calling it again could apply it a second time. */
export class OutcomeUnknownError extends Error {
  /** The name of this class. */
  override readonly name = "OutcomeUnknownError"
}
