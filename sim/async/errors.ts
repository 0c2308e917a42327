/**
 * A reason why a run may not repeat with the same seed.
 *
 * - `race`: jobs in Node's thread pool (files, zlib, crypto) overlap, and can end in any order.
 * - `clock`: a timer runs on the wall clock.
 * - `random`: random bytes that the seed does not decide.
 * - `outside`: a connection to something other than a simulated host (it is refused), a child process that the tool
 *   starts, a worker, or a promise that the real world settles.
 * - `process`: a child process that `command` starts.
 */
export type Unrepeatable = "race" | "clock" | "random" | "outside" | "process"

export const unrepeatables: ReadonlyArray<Unrepeatable> = ["race", "clock", "random", "outside", "process"]

/** A tool did something that the seed does not decide. The stack of `cause` shows where. */
export class NotRepeatableError extends Error {
  override readonly name = "NotRepeatableError"
  /** The kind that the option `allow` must list to accept this behaviour. */
  readonly kind: Unrepeatable

  constructor(kind: Unrepeatable, message: string, options?: ErrorOptions) {
    super(message, options)
    this.kind = kind
  }
}

/** A condition that was given to `always` does not hold. */
export class InvariantError extends Error {
  override readonly name = "InvariantError"
}

/** A tool threw an error that it did not catch, which is the `cause`, or it keeps virtual time from passing. */
export class ToolError extends Error {
  override readonly name = "ToolError"
}

/** An error as Node's sockets report it. */
export const socketError = (syscall: string, code: string, detail = ""): Error =>
  Object.assign(new Error(`${syscall} ${code}${detail && ` ${detail}`}`), { code, syscall })
