import * as Effect from "effect/Effect"
import * as Stream from "effect/Stream"
import { atLeast } from "../../../core/api-version.ts"
import { type ApiError, apiError } from "../../../core/errors.ts"
import type { TaskSpec } from "../../../core/model/task-spec.ts"
import { quoteEntries, tailFor, type WantedLog } from "../../diagnosis/evidence.ts"
import type { Quote } from "../../diagnosis/log-lines.ts"
import type { LogLines } from "../../manager/log-broker/chunk.ts"
import type { LogOptions, LogSelector } from "../../protocol/log-broker.ts"
import type { Gateway } from "../backend.ts"
import { ask } from "../control-request.ts"
import { objectAt } from "../http/json.ts"
import { ApiLevel } from "../http/protocol-version.ts"
import { json, streamed } from "../http/reply.ts"
import { type Call, fromAnswer, type Route, route } from "../http/route.ts"
import { parseTimestamp } from "../http/timestamps.ts"
import { frame, renderDetails, renderEntry } from "./log-frames.ts"

/** GET /services/{id}/logs and /tasks/{id}/logs, and the route for a task's last lines, which crash reports quote. */
export const logRoutes = (gateway: Gateway): ReadonlyArray<Route> => [
  route("GET", "/services/:name/logs", (call) =>
    Effect.gen(function* () {
      const service = yield* ask(gateway, { op: "service.inspect", name: call.param("name"), insertDefaults: false })
      const services = [String(objectAt(service).ID)]
      return yield* logs(gateway, call, { services, tasks: [] }, objectAt(service, "Spec", "TaskTemplate"))
    }),
  ),
  route("GET", "/tasks/:name/logs", (call) =>
    Effect.gen(function* () {
      const task = yield* ask(gateway, { op: "task.inspect", name: call.param("name") })
      const tasks = [String(objectAt(task).ID)]
      return yield* logs(gateway, call, { services: [], tasks }, objectAt(task, "Spec"))
    }),
  ),
  route("GET", "/drydock/tasks/:id/last-lines", (call) => lastLines(gateway, call)),
]

const lastLines = (gateway: Gateway, call: Call) =>
  Effect.map(quoteTaskLog(gateway, { Task: call.param("id"), Since: call.query("since") ?? "" }), (quote) =>
    json(quote),
  )

/**
 * Quotes the end of a task's log without its secrets. Only a manager can do that, because no client gets the secrets'
 * values.
 */
export const quoteTaskLog: (gateway: Gateway, wanted: WantedLog) => Effect.Effect<Quote, ApiError> = Effect.fnUntraced(
  function* (gateway, { Task: taskId, Since = "" }) {
    const secrets = gateway.secretsOfTask?.(taskId)
    if (secrets === undefined)
      return yield* Effect.fail(apiError(404, `task ${taskId} or the value of one of its secrets is not known`))

    const since = Date.parse(Since) || undefined
    const options = { follow: false, stdout: true, stderr: true, tail: tailFor(since) }
    const parts = yield* Stream.runCollect(gateway.logs({ services: [], tasks: [taskId] }, options))
    return quoteEntries(
      parts.flatMap(({ entries }) => entries),
      secrets,
      since,
    )
  },
)

const logs = Effect.fnUntraced(function* (gateway: Gateway, call: Call, selector: LogSelector, spec: TaskSpec) {
  const raw = spec.ContainerSpec?.TTY === true
  const options = yield* logOptions(call)
  if (!options.stdout && !options.stderr) {
    return yield* Effect.fail(apiError(500, "Bad parameters: you must choose at least one stream"))
  }
  const level = yield* ApiLevel
  const format = { timestamps: call.flag("timestamps"), raw }
  const attributes = call.flag("details") ? logAttributes(spec) : undefined
  const body = gateway.logs(selector, options).pipe(
    Stream.flatMap(({ member, entries }: LogLines) => {
      const details = attributes && renderDetails({ ...attributes, ...detailsOf(member) })
      return Stream.make(Buffer.concat(entries.map((entry) => renderEntry(entry, format, details))))
    }),
    // The HTTP status is already sent, so the error goes into a "systemerr" frame.
    Stream.catch((error) =>
      Stream.make(raw ? Buffer.from(`${error.message}\n`) : frame("systemerr", Buffer.from(error.message))),
    ),
  )
  return streamed(body, logContentType(level, raw))
})

const detailsOf = ({ nodeId, serviceId, taskId }: LogLines["member"]) => ({
  "com.docker.swarm.node.id": nodeId,
  "com.docker.swarm.service.id": serviceId,
  "com.docker.swarm.task.id": taskId,
})

export const logContentType = (level: string, raw: boolean): string =>
  `application/vnd.docker.${!raw && atLeast(level, "1.42") ? "multiplexed" : "raw"}-stream`

/** Parses the query of a request for logs. Errors: 500, as in Docker. */
export const logOptions = Effect.fnUntraced(function* (call: Call) {
  const tail = call.query("tail") ?? ""
  if (tail !== "" && tail !== "all" && !/^[+-]?\d+$/.test(tail)) {
    return yield* Effect.fail(apiError(500, 'tail value must be a positive integer or "all"'))
  }
  if (Number(tail) < 0) return yield* Effect.fail(apiError(500, "negative tail values not supported"))
  const since = yield* Effect.mapError(fromAnswer(parseTimestamp(call.query("since"))), (error) =>
    apiError(error.status, `could not parse since timestamp: ${error.message}`),
  )
  const options: LogOptions = {
    follow: call.flag("follow"),
    stdout: call.flag("stdout"),
    stderr: call.flag("stderr"),
    ...(tail !== "" && tail !== "all" && { tail: Number(tail) }),
    ...(since !== undefined && { since }),
  }
  return options
})

/** The labels and environment variables that the log driver's options add to each line. */
function logAttributes({ LogDriver, ContainerSpec }: TaskSpec): Readonly<Record<string, string>> {
  const { labels = "", env = "" } = LogDriver?.Options ?? {}
  const variables = (ContainerSpec?.Env ?? []).map((text): readonly [string, string] => {
    const [name = ""] = text.split("=", 1)
    return [name, text.slice(name.length + 1)]
  })
  const chosen = (names: string, pairs: ReadonlyArray<readonly [string, string]>) => {
    const wanted = new Set(names.split(","))
    return pairs.filter(([name]) => wanted.has(name))
  }
  return Object.fromEntries([...chosen(labels, Object.entries(ContainerSpec?.Labels ?? {})), ...chosen(env, variables)])
}
