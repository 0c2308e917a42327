import * as Effect from "effect/Effect"
import type { ApiError } from "../../../core/errors.ts"
import { serviceIdLabel, taskIdLabel } from "../../agent/container-request.ts"
import { objectAt } from "../../api/http/json.ts"
import type { UnixAddress } from "../../engine/client/client.ts"
import { containerUsage, type Stats } from "../../engine/container-usage.ts"
import type { ContainerUsage, MeasuredTasks } from "../../protocol/usage.ts"
import { isMeasured } from "../../protocol/usage.ts"
import { callEngine } from "../engine/engine-client.ts"

/** The maximum number of requests at a time. Each takes the engine one to two seconds, nearly all of it waiting. */
const atOnce_max = 128

/** Measures the running tasks of this node. */
export const measureTasks: (
  engine: UnixAddress,
  wanted: MeasuredTasks,
) => Effect.Effect<ReadonlyArray<ContainerUsage>, ApiError> = Effect.fnUntraced(function* (engine, wanted) {
  const listed = yield* callEngine(engine, { path: "/containers/json", query: { filters: { label: [taskIdLabel] } } })
  const containers = (Array.isArray(listed) ? listed : [])
    .map((one) => objectAt(one))
    .filter(({ Labels }) =>
      isMeasured(wanted, String(objectAt(Labels)[serviceIdLabel]), String(objectAt(Labels)[taskIdLabel])),
    )
  const measured = yield* Effect.forEach(
    containers,
    ({ Id }) =>
      callEngine(engine, { path: `/containers/${Id}/stats`, query: { stream: 0 } }).pipe(
        // The container may have been removed since it was listed.
        Effect.catch((error) => (error.status === 404 ? Effect.void : Effect.fail(error))),
      ),
    { concurrency: atOnce_max },
  )
  return measured.filter(isStats).map(containerUsage)
})

/**
 * Whether a response has complete statistics. It does not if the container was removed while the engine measured it.
 */
function isStats(body: unknown): body is Stats {
  const { id, name, cpu_stats } = objectAt(body)
  return typeof id === "string" && id !== "" && typeof name === "string" && cpu_stats !== undefined
}
