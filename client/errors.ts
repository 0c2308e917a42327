import { messageOf } from "../core/thrown.ts"
/** Ends the command with a message on stderr (unless it is empty) and an exit code. */
export class CliError extends Error {
  override readonly name: string = "CliError"
  readonly exitCode: number
  constructor(message: string, exitCode = 1) {
    super(message)
    this.exitCode = exitCode
  }
}

/** Exit code after ctrl-C: 128 plus the signal's number. */
export const interrupted = 130

/**
 * An error response of the engine, or a 404 that the client makes in its place. `message` is formatted like docker's.
 */
export class ResponseError extends CliError {
  override readonly name = "ResponseError"
  readonly status: number
  constructor(status: number, message: string) {
    super(`Error response from daemon: ${message}`)
    this.status = status
  }
}

/**
 * A request got no complete answer, because of the connection, a timeout or an interrupt. It may or may not have taken
 * effect.
 */
export class ConnectionError extends CliError {
  /** What happened, without the likely cause that the message adds. */
  readonly fact: string
  constructor(fact: string, addition = "") {
    super(fact + addition)
    this.fact = fact
  }
}

/** A build needs BuildKit, which the caller has turned off. */
export class BuildKitOffError extends CliError {
  readonly feature: string
  constructor(feature: string, remedy = "set DOCKER_BUILDKIT=1") {
    super(`the classic builder doesn't support ${feature}, ${remedy} to use BuildKit`)
    this.feature = feature
  }
}

/** A project does not come up because of this service. */
export class ServiceError extends CliError {
  readonly service: string
  /** True if its program exits, is unhealthy or never finishes. False if its settings are wrong. */
  readonly programFails: boolean
  constructor(service: string, message: string, programFails: boolean) {
    super(message)
    this.service = service
    this.programFails = programFails
  }
}

/** Invalid arguments. Docker prints the command's usage after the message. */
export class UsageError extends Error {
  override readonly name = "HelpWanted"
}

export const isNotFound = (error: unknown): boolean => error instanceof ResponseError && error.status === 404

/* The Engine API has no codes for the next three errors, only Docker's messages. */

/** Whether the server lacks the route, as Docker and older releases of Drydock lack the newer ones. */
export const isUnknownRoute = (error: unknown): boolean =>
  isNotFound(error) && messageOf(error).endsWith("page not found")

/** Whether the object has changed since the version that an update names. */
export const isOutOfSequence = (error: unknown): boolean => messageOf(error).includes("update out of sequence")

/** Whether an update has tried to change the content of a secret or config. */
export const isImmutable = (error: unknown): boolean => messageOf(error).includes("only updates to Labels are allowed")

/** An error on one line, to be quoted in another message. */
export const reasonOf = ({ message }: Error): string =>
  message.replace("Error response from daemon: ", "").replace(/\s+/g, " ").trim()

/** Runs an action for each item in turn. CliErrors are thrown together at the end, and any other error at once. */
export async function forEach<A>(items: ReadonlyArray<A>, act: (item: A) => Promise<void>): Promise<void> {
  const errors: string[] = []
  for (const item of items) {
    try {
      await act(item)
    } catch (error) {
      if (!(error instanceof CliError)) throw error
      errors.push(error.message)
    }
  }
  if (errors.length > 0) throw new CliError(errors.join("\n"))
}

/** Refusals that Docker reports with status 500, which is also the status for a lost leader. */
const refusals = /code = ResourceExhausted|update out of sequence|too large|not found/

/** Whether a request that failed in this way may have taken effect. */
export const isUncertain = (error: unknown): error is CliError =>
  error instanceof ConnectionError ||
  (error instanceof ResponseError && error.status >= 500 && error.status !== 501 && !refusals.test(error.message))

/**
 * Whether an error means that the manager or its quorum was lost. Unlike `isUncertain`, it is false for an engine's own
 * refusals, which have status 500 and do not come from the swarm.
 */
export const isManagerLost = (error: unknown): error is CliError =>
  isUncertain(error) &&
  !(error instanceof ResponseError && error.status === 500 && !/rpc error|leader|deadline exceeded/.test(error.message))

export const isCliError = (error: unknown): error is CliError => error instanceof CliError

/**
 * Whether an error may pass, as after an election or a removal between two requests. A command that polls asks again.
 */
export const isTemporary = (error: unknown): error is CliError =>
  error instanceof ConnectionError || (error instanceof ResponseError && (error.status >= 500 || error.status === 404))

/** The answer to a request, or undefined if it fails. For details whose absence must not end the command. */
export const ifAnswered = <A>(answer: Promise<A>): Promise<A | undefined> =>
  answer.catch((error: unknown) => {
    if (error instanceof CliError) return undefined
    throw error
  })

/** Awaits a removal; an object that is gone already is no error. */
export async function unlessGone(removing: Promise<unknown>): Promise<void> {
  try {
    await removing
  } catch (error) {
    if (!isNotFound(error)) throw error
  }
}
