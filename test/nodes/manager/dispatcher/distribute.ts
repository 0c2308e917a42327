import type { Instant } from "../../../../core/instant.ts"
import type { Applied } from "../../../../core/store/change.ts"
import type { Reader } from "../../../../core/store/reader.ts"
import { complete } from "../../../../core/work.ts"
import type { Dispatcher } from "../../../../nodes/manager/dispatcher/dispatcher.ts"
import type { Dispatch } from "../../../../nodes/manager/dispatcher/session.ts"

/** All messages for a committed cycle, without the pauses between a leader's portions. */
export function distribute(
  dispatcher: Dispatcher,
  now: Instant,
  changes: ReadonlyArray<Applied>,
  store: Reader,
): ReadonlyArray<Dispatch> {
  complete(dispatcher.committed(now, changes, store))
  return dispatcher.takeMessages()
}
