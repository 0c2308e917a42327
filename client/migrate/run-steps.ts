import type { Clock, User } from "../caller.ts"
import { CliError, ConnectionError, interrupted } from "../errors.ts"
import { limitAfter, poll } from "../poll.ts"

/**
 * A step of a migration. `run` and `undo` check the current state and do only what is missing, so either may follow an
 * interrupted run of either.
 */
export interface MigrationStep {
  readonly title: string
  /**
   * The stacks that this step helps to move. A move is never left half done: it is finished on ctrl-C, and undone on a
   * failure.
   */
  readonly stacks?: ReadonlyArray<string>
  run(): Promise<unknown>
  undo?(): Promise<unknown>
}

/** How many steps are done. The next one may be partly done. */
export interface Progress {
  readonly done: number
  record(done: number): void
}

/** Runs the steps before `end`. */
export async function goForward(
  waiting: Waiting,
  steps: ReadonlyArray<MigrationStep>,
  progress: Progress,
  end = steps.length,
): Promise<void> {
  const { user } = waiting
  let isInterrupted = false
  for (const step of steps.slice(progress.done, end)) {
    const { stacks } = step
    const first = steps.findIndex((one) => one.stacks === stacks)
    if (isInterrupted && (!stacks || first === progress.done)) break
    const forget =
      stacks && !isInterrupted
        ? user.onInterrupt(() => {
            isInterrupted = true
            forget?.()
            user.err(
              `\nStopping after ${stacks.join(", ")}. Another ctrl-C stops at once, and services may then be down until you continue.\n`,
            )
          })
        : undefined
    user.out(`[${progress.done + 1}/${steps.length}] ${titleOf(step)}\n`)
    try {
      await persistently(waiting, step.run)
    } catch (error) {
      if (!stacks || !(error instanceof CliError)) throw error
      user.err(`${withoutAdvice(error.message)}\n`)
      await goBack(waiting, steps, progress, first)
      throw new CliError(`${stacks.join(", ")}: not moved, and running as before.`)
    } finally {
      forget?.()
    }
    progress.record(progress.done + 1)
  }
  if (isInterrupted) throw new CliError("Interrupted.", interrupted)
}

/** Undoes the steps from the present one back to `first`. */
export async function goBack(
  waiting: Waiting,
  steps: ReadonlyArray<MigrationStep>,
  progress: Progress,
  first = 0,
): Promise<void> {
  for (let index = progress.done; index >= first; index--) {
    const step = steps[index]
    progress.record(index)
    if (step?.undo === undefined) continue
    waiting.user.out(`[${index + 1}/${steps.length}] undoing: ${titleOf(step)}\n`)
    await persistently(waiting, step.undo)
  }
}

const attempts_max = 3

/** Runs a step, and retries it if the connection breaks: a single failure is no reason to undo a move. */
async function persistently({ user, clock }: Waiting, act: () => Promise<unknown>): Promise<unknown> {
  for (let attempt = 1; ; attempt++) {
    try {
      return await act()
    } catch (error) {
      if (!(error instanceof ConnectionError) || attempt === attempts_max) throw error
      user.out(`   trying again: ${withoutAdvice(error.message)}\n`)
      await clock.sleep(1_000)
    }
  }
}

/** An error's message without the client's advice, which applies only to simulations. */
export const withoutAdvice = (message: string): string => message.replace(/: is [\w ]+\? try: drydock.*/, "")

const titleOf = ({ title, stacks }: MigrationStep): string => (stacks ? `${stacks.join(", ")}: ${title}` : title)

/** An error that waiting longer will not cure. */
export class PermanentError extends CliError {}

export const ranTwice = (services: ReadonlyArray<string>, where: string): CliError =>
  new CliError(
    `${services.join(", ")} RAN TWICE, also ${where}, and now only on Drydock. Check the data, and find out what started the second copy.`,
  )

export interface Waiting {
  readonly user: User
  readonly clock: Clock
  readonly timeout_ms: number
}

const poll_ms = 250
const report_ms = 20_000

/**
 * Polls until `missing` returns nothing, and throws CliError after the timeout. Failed requests are retried: a leader
 * may change, or a daemon restart. A PermanentError is thrown at once.
 */
export async function waitFor(
  { user, clock, timeout_ms }: Waiting,
  missing: () => Promise<string | undefined>,
): Promise<void> {
  const limit = limitAfter(clock, timeout_ms)
  let reported = clock.now()
  let reason: string | undefined
  const look = async (): Promise<true | undefined> => {
    reason = await missing().catch((error: unknown) => {
      if (!(error instanceof CliError) || error instanceof PermanentError) throw error
      return withoutAdvice(error.message)
    })
    if (reason === undefined) return true
    if (clock.now() - reported < report_ms || limit.isOver) return undefined
    reported = clock.now()
    user.out(`   waiting: ${reason}\n`)
    return undefined
  }
  if (!(await poll(clock, look, { every_ms: poll_ms, limit })))
    throw new CliError(`gave up after ${Math.round(timeout_ms / 1_000)} s: ${reason}`)
}
