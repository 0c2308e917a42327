import * as Result from "effect/Result"
import { type ApiError, apiError } from "../../../core/errors.ts"
import type { ManagerAddress } from "../../protocol/dispatcher.ts"
import type { Identity } from "../identity.ts"
import type { Platform } from "../platform.ts"

/**
 * How long to wait for the other managers. A slow one must not be mistaken for a stopped one, and one without a quorum
 * reports that after ten seconds.
 */
const answer_ms = 15_000

const stillRunning = (addr: string): ApiError =>
  apiError(
    409,
    `the swarm still has a quorum at ${addr}, and a restore would discard its newer state: join this host to it, or stop all its managers first`,
  )

const notAccepted = (addr: string): ApiError =>
  apiError(
    409,
    `the manager at ${addr} still runs and no longer accepts this node, so a restore would start a second swarm: join this host to it, or stop all its managers first`,
  )

/**
 * Checks that the backup's other managers are stopped, by asking each to renew the certificate. The restore is refused
 * if one does so, which takes a quorum, or answers that it has removed this node.
 */
export function checkManagersStopped(
  platform: Platform,
  identity: Identity,
  managers: ReadonlyArray<ManagerAddress>,
  done: (refusal?: ApiError) => void,
): void {
  const waiting = new Set(managers)
  const setAlarm = platform.alarm(() => finish())
  const finish = (refusal?: ApiError): void => {
    waiting.clear()
    setAlarm(undefined)
    done(refusal)
  }

  if (waiting.size === 0) finish()
  else setAlarm(platform.now() + answer_ms)

  for (const manager of managers)
    platform.authority.renew({ ...identity, managers: [manager] }, (outcome) => {
      if (!waiting.delete(manager)) return
      if (outcome && Result.isSuccess(outcome)) finish(stillRunning(manager.addr))
      else if (outcome?.failure.status === 403) finish(notAccepted(manager.addr))
      else if (waiting.size === 0) finish()
    })
}
