import * as Effect from "effect/Effect"
import * as Stream from "effect/Stream"
import { apiError } from "../../../core/errors.ts"
import { renderEntry } from "../../../nodes/api/docker/log-frames.ts"
import { logContentType } from "../../../nodes/api/docker/logs.ts"
import { ApiLevel } from "../../../nodes/api/http/protocol-version.ts"
import { streamed } from "../../../nodes/api/http/reply.ts"
import { type Call, fromAnswer } from "../../../nodes/api/http/route.ts"
import { parseTimestamp } from "../../../nodes/api/http/timestamps.ts"
import type { SimulatedContainer } from "../engine/containers/container.ts"
import type { LocalEngine } from "./local-engine.ts"

/** GET /containers/{id}/logs. There are no attributes of the log driver, so `details` adds only a blank. */
export const containerLogs = Effect.fnUntraced(function* (
  engine: LocalEngine,
  container: SimulatedContainer,
  call: Call,
) {
  const streams = { stdout: call.flag("stdout"), stderr: call.flag("stderr") }
  if (!streams.stdout && !streams.stderr) {
    return yield* Effect.fail(apiError(400, "Bad parameters: you must choose at least one stream"))
  }
  if (container.Request.spec.LogDriver?.Name === "none")
    return yield* Effect.fail(apiError(501, "configured logging driver does not support reading"))
  const since = yield* fromAnswer(parseTimestamp(call.query("since")))
  const until = yield* fromAnswer(parseTimestamp(call.query("until")))
  const tail = Number(call.query("tail") || "all")
  const raw = container.Request.spec.ContainerSpec?.TTY === true
  const format = { timestamps: call.flag("timestamps"), raw }
  const details = call.flag("details") ? "" : undefined
  const entries = engine.logs(container.Id, {
    follow: call.flag("follow"),
    ...(Number.isInteger(tail) && tail >= 0 && { tail }),
    ...(since !== undefined && { since }),
    ...(until !== undefined && { until }),
  })
  const body = entries.pipe(
    Stream.filter((entry) => streams[entry.stream]),
    Stream.map((entry) => renderEntry(entry, format, details)),
  )
  return streamed(body, logContentType(yield* ApiLevel, raw))
})
