import { randomBytes } from "node:crypto"
import { reportUnless } from "../../../core/unexpected.ts"
import { sendProbe } from "../../api/shipping.ts"
import type { Engine } from "../../engine-client.ts"
import { isTemporary } from "../../errors.ts"

/**
 * The probes of the link: a size to send, and the time that it may take. A nearby link of 50 Mbit/s passes them all.
 * From about that rate, a layer of code is uploaded faster than a manager rebuilds it. The probes grow, so that a
 * distant link wastes no bytes, and a slow one few. The last outlasts the burst of a rate limit.
 */
const probes = [
  { bytes: 0, ms_max: 25 },
  { bytes: 2 ** 16, ms_max: 15 },
  { bytes: 2 ** 18, ms_max: 50 },
  { bytes: 2 ** 20, ms_max: 180 },
]
const patience_ms = 5_000

/** Whether the link to the manager is near and fast. Both answers lead to the same image, so a wrong one only costs time. */
export async function measureLink(
  manager: Engine,
  closed: AbortSignal,
  now = (): number => performance.now(),
): Promise<boolean> {
  const signal = AbortSignal.any([closed, AbortSignal.timeout(patience_ms)])
  try {
    for (const { bytes, ms_max } of probes) {
      // The bytes are random, because ssh may compress them.
      const body = randomBytes(bytes)
      const began = now()
      await sendProbe(manager, { body, signal })
      if (now() - began > ms_max) return false
    }
    return true
  } catch (error) {
    // If the manager is lost, the upload reports that.
    if (!signal.aborted && !isTemporary(error)) reportUnless("cannot measure the link to the manager", error)
    return false
  }
}

export interface LinkMeter {
  /** Whether the link is fast. The first call measures it. */
  readonly isFast: () => Promise<boolean>
  /** Cancels a measurement in progress. */
  readonly close: () => void
}

export function linkMeter(manager: Engine): LinkMeter {
  const closed = new AbortController()
  let measured: Promise<boolean> | undefined
  const isFast = (): Promise<boolean> => {
    measured ??= measureLink(manager, closed.signal)
    return measured
  }
  return { isFast, close: () => closed.abort() }
}
