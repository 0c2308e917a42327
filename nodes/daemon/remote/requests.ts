import type { Duplex } from "node:stream"
import * as Effect from "effect/Effect"
import * as Result from "effect/Result"
import * as Schedule from "effect/Schedule"
import * as Schema from "effect/Schema"
import { type ApiError, apiError } from "../../../core/errors.ts"
import { folderStates } from "../../../core/model/data/folders.ts"
import { ReportedMark } from "../../transport/codec/volume-report.ts"

/* What a manager asks of another node, each on a stream of its own. */

/** The `type` in the header of these streams. */
export const requestType = "node-request"

const Id = Schema.String.check(Schema.isPattern(/^\w{1,64}$/))

export const ExpectedCopy = Schema.Struct({
  mark: ReportedMark,
  adopts: Schema.optional(Schema.Literals(["any", "new", "own"])),
})

const NodeRequest = Schema.Union([
  /** Starts an exec session, which the stream then carries. `by` is the manager whose client asked, for the log. */
  Schema.Struct({ op: Schema.Literal("exec"), taskId: Id, containerId: Schema.optional(Id), by: Id }),
  Schema.Struct({
    op: Schema.Literal("task-stats"),
    serviceIds: Schema.Array(Id),
    taskIds: Schema.Array(Id),
  }),
  Schema.Struct({ op: Schema.Literal("usage") }),
  Schema.Struct({ op: Schema.Literal("image"), name: Schema.String, data: Schema.optional(Schema.String) }),
  Schema.Struct({ op: Schema.Literal("pull"), image: Schema.String, auth: Schema.optional(Schema.String) }),
  Schema.Struct({ op: Schema.Literal("folder"), path: Schema.String }),
  Schema.Struct({ op: Schema.Literal("processes"), containerId: Id }),
  Schema.Struct({ op: Schema.Literal("kill"), containerId: Id }),
  Schema.Struct({ op: Schema.Literal("volumes") }),
  Schema.Struct({ op: Schema.Literal("volume"), name: Schema.String }),
  Schema.Struct({ op: Schema.Literal("remove-volume"), name: Schema.String }),
  Schema.Struct({
    op: Schema.Literal("start-replica"),
    containerId: Id,
    stop: Schema.optional(Schema.Struct({ t: Schema.optional(Schema.String), signal: Schema.optional(Schema.String) })),
  }),
  /** Exports a volume. The stream then carries its archive: see archive-streams.ts. */
  Schema.Struct({
    op: Schema.Literal("export-volume"),
    name: Schema.String,
    expected: Schema.optional(ExpectedCopy),
    pause_ms_max: Schema.Finite,
  }),
  Schema.Struct({ op: Schema.Literal("stage-volume"), name: Schema.String }),
  /** A step of a backup or restore. Its request can be too long for a header, so it is the stream's first frame. */
  Schema.Struct({ op: Schema.Literal("copies") }),
  /** Asks the leader which node has a volume. It is the only request that a worker may send. */
  Schema.Struct({ op: Schema.Literal("volume-home"), name: Schema.String }),
  /** Asks the leader for the usage of all nodes, which it measures on behalf of all managers. */
  Schema.Struct({ op: Schema.Literal("cluster-usage") }),
])

export type NodeRequest = typeof NodeRequest.Type

export const decodeRequest = Schema.decodeUnknownResult(NodeRequest)

/**
 * Retries `open` for a few seconds while there is no link: after an election, workers need a moment to connect to the
 * new leader. Measurements of nodes do not wait, because they are repeated anyway.
 */
export const awaitLink = <A>({ op }: NodeRequest, open: Effect.Effect<A, ApiError>): Effect.Effect<A, ApiError> =>
  op === "usage" || op === "cluster-usage"
    ? open
    : Effect.retry(open, { while: ({ status }) => status === 503, schedule: Schedule.spaced(100), times: 30 })

/** The format and limits of a node's response. A worker may send anything, so size and shape are checked. */
export interface AnswerFormat<A> {
  readonly decode: (value: unknown) => Result.Result<A, unknown>
  readonly bytes_max: number
  readonly timeout_ms: number
  /** The statuses of a node's errors that are passed on to the client. Any other becomes 502. */
  readonly statuses?: ReadonlyArray<number>
}

const Amount = Schema.Finite.check(Schema.isGreaterThanOrEqualTo(0))
const measured = { NanoCPUs: Schema.optionalKey(Amount), MemoryBytes: Schema.optionalKey(Amount) }

export const usageAnswer = {
  decode: Schema.decodeUnknownResult(Schema.Struct(measured)),
  bytes_max: 512,
  timeout_ms: 3_000,
}

export const clusterUsageAnswer = {
  decode: Schema.decodeUnknownResult(
    Schema.Record(Schema.String, Schema.Struct({ ...measured, Unknown: Schema.optionalKey(Schema.String) })),
  ),
  bytes_max: 16 * 2 ** 20,
  timeout_ms: 3_000,
}

export const taskStatsAnswer = {
  decode: Schema.decodeUnknownResult(
    Schema.Array(
      Schema.Struct({
        ID: Id,
        Name: Schema.String,
        CPUPercent: Amount,
        MemoryBytes: Amount,
        MemoryLimitBytes: Amount,
        ReceivedBytes: Amount,
        SentBytes: Amount,
        ReadBytes: Amount,
        WrittenBytes: Amount,
        PIDs: Amount,
      }),
    ),
  ),
  bytes_max: 2 ** 20,
  timeout_ms: 30_000,
}

export const imageAnswer = {
  decode: Schema.decodeUnknownResult(
    Schema.Struct({
      Volumes: Schema.Array(Schema.String),
      RepoDigests: Schema.Array(Schema.String),
      Created: Schema.optionalKey(Schema.String),
      Container: Schema.optionalKey(Schema.String),
    }),
  ),
  bytes_max: 2 ** 20,
  timeout_ms: 30_000,
}

const Cells = Schema.Array(Schema.String)

export const processesAnswer = {
  decode: Schema.decodeUnknownResult(Schema.Struct({ Titles: Cells, Processes: Schema.NullOr(Schema.Array(Cells)) })),
  bytes_max: 16 * 2 ** 20,
  timeout_ms: 30_000,
}

export const volumesAnswer = {
  decode: Schema.decodeUnknownResult(
    Schema.Array(Schema.Struct({ Name: Schema.String, Stack: Schema.optionalKey(Schema.String) })),
  ),
  bytes_max: 16 * 2 ** 20,
  timeout_ms: 30_000,
}

export const volumeAnswer = {
  decode: Schema.decodeUnknownResult(Schema.Struct({ IsEmpty: Schema.Boolean, HasWriter: Schema.Boolean })),
  bytes_max: 2 ** 16,
  timeout_ms: 30_000,
}

export const folderAnswer = {
  decode: Schema.decodeUnknownResult(
    Schema.Struct({
      State: Schema.Literals(folderStates),
      IsSimulated: Schema.optionalKey(Schema.Literal(true)),
      ID: Schema.optionalKey(Schema.String),
    }),
  ),
  bytes_max: 2 ** 16,
  timeout_ms: 10_000,
}

export const homeAnswer = {
  decode: Schema.decodeUnknownResult(Schema.UndefinedOr(Schema.String)),
  bytes_max: 2 ** 16,
  timeout_ms: 10_000,
}

export const killAnswer = {
  decode: Schema.decodeUnknownResult(Schema.Null),
  bytes_max: 2 ** 16,
  timeout_ms: 30_000,
  statuses: [403, 404, 409],
}

/**
 * The format of a response without a value. Its timeout is long, because deleting millions of files takes minutes, and
 * so can a container's grace period.
 */
export const doneAnswer = {
  decode: Schema.decodeUnknownResult(Schema.Null),
  bytes_max: 2 ** 16,
  timeout_ms: 600_000,
}

/** The format of the response to a pull. It has no timeout, because the client decides how long to wait. */
export const pullAnswer = { ...doneAnswer, timeout_ms: Number.POSITIVE_INFINITY }

/** Sends the result as JSON, `{ value }` or `{ error }`. The work stops if the manager gives up. */
export function sendAnswer(stream: Duplex, answer: Effect.Effect<unknown, ApiError>): void {
  const gone = new AbortController()
  stream.once("close", () => gone.abort()).resume()
  const body = Effect.match(answer, {
    onSuccess: (value) => ({ value }),
    onFailure: ({ message, status }) => ({ error: message, status }),
  })
  Effect.runFork(
    Effect.map(body, (one) => stream.end(JSON.stringify(one))),
    { signal: gone.signal },
  )
}

/** Reads the answer of the node `name`, and closes the stream. */
export const readAnswer = <A>(stream: Duplex, name: string, format: AnswerFormat<A>): Effect.Effect<A, ApiError> =>
  Effect.tryPromise({ try: () => readJson(stream, format.bytes_max), catch: () => notAnswering(name) }).pipe(
    Effect.timeoutOrElse({ duration: format.timeout_ms, orElse: () => Effect.fail(notAnswering(name)) }),
    Effect.ensuring(Effect.sync(() => stream.destroy())),
    Effect.flatMap(({ value, error, status }) => {
      const passedOn = format.statuses?.find((known) => known === status)
      if (typeof error === "string") return Effect.fail(apiError(passedOn ?? 502, `node ${name}: ${error}`))
      return Result.match(format.decode(value), {
        onSuccess: (decoded) => Effect.succeed(decoded),
        onFailure: () => Effect.fail(apiError(502, `node ${name} sent an invalid answer`)),
      })
    }),
  )

export const notAnswering = (name: string): ApiError => apiError(503, `node ${name} is unreachable`)

async function readJson(stream: Duplex, bytes_max: number): Promise<Readonly<Record<string, unknown>>> {
  const chunks: Array<Buffer> = []
  let size = 0
  for await (const chunk of stream.end()) {
    size += chunk.length
    if (size > bytes_max) return {}
    chunks.push(chunk)
  }
  return Object(JSON.parse(Buffer.concat(chunks).toString()))
}
