import type { Caller } from "./caller.ts"
import { CliError, interrupted } from "./errors.ts"

/**
 * Runs `act` with a signal that aborts when the user interrupts. After an interrupt, it throws CliError with exit
 * code 130.
 *
 * @example
 * await interruptible(caller, async (signal) => {
 *   for await (const chunk of caller.engine.stream("/events", { signal })) caller.out(chunk)
 * })
 */
export async function interruptible(
  caller: Pick<Caller, "onInterrupt">,
  act: (signal: AbortSignal) => Promise<unknown>,
): Promise<void> {
  const controller = new AbortController()
  const forget = caller.onInterrupt(() => controller.abort())
  try {
    await act(controller.signal)
  } catch (error) {
    // An interrupted operation may fail with any error.
    if (!controller.signal.aborted) throw error
  } finally {
    forget()
  }
  if (controller.signal.aborted) throw new CliError("", interrupted)
}

/** A signal that aborts when `signal` does, for one of many listeners: Node warns of more than ten on one signal. */
export const branchOf = (signal: AbortSignal): AbortSignal => AbortSignal.any([signal])
