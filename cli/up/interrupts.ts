import { CliError } from "../../client/errors.ts"
import type { Cli } from "../cli.ts"
import { withParts } from "../written.ts"

/**
 * Runs `act`, and throws with the shell's exit code for the signal if one ends the command. Exiting directly would
 * leave the daemons running.
 */
export async function untilInterrupted<A>(cli: Cli, act: () => Promise<A>): Promise<A> {
  let forget = () => {}
  const interrupted = new Promise<never>((_, reject) => {
    forget = onEnd(cli, (code) => reject(new CliError("interrupted", code)))
  })
  try {
    return await Promise.race([act(), interrupted])
  } finally {
    forget()
  }
}

/** Calls `act` with the exit code for a terminating signal, until the returned function is called. */
export function onEnd(cli: Cli, act: (code: number) => void): () => void {
  const forget = cli.onInterrupt(() => act(130))
  const term = () => act(143)
  const hangUp = () => act(129)
  process.on("SIGTERM", term).on("SIGHUP", hangUp)
  return () => {
    forget()
    process.off("SIGTERM", term).off("SIGHUP", hangUp)
  }
}

/**
 * Runs work that must clean up after itself. No signal ends the process before `act` has returned. Instead, the `sleep`
 * of its Cli throws from then on, and its `onInterrupt` calls back.
 */
export async function withInterrupts<A>(caller: Cli, act: (cli: Cli) => Promise<A>): Promise<A> {
  const controller = new AbortController()
  const { signal } = controller
  const forget = onEnd(caller, (code) => controller.abort(new CliError("interrupted", code)))
  const forgetOutput = caller.onLostOutput?.(() => controller.abort(new CliError("")))
  const cli = withParts(caller, {
    async sleep(span_ms: number) {
      signal.throwIfAborted()
      await caller.sleep(span_ms)
      signal.throwIfAborted()
    },
    onInterrupt(listener: () => void) {
      if (signal.aborted) queueMicrotask(listener)
      signal.addEventListener("abort", listener)
      return () => signal.removeEventListener("abort", listener)
    },
  })
  try {
    return await act(cli)
  } catch (error) {
    throw signal.aborted ? signal.reason : error
  } finally {
    forget()
    forgetOutput?.()
  }
}
