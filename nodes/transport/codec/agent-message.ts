import * as Result from "effect/Result"
import * as Schema from "effect/Schema"
import type * as SchemaIssue from "effect/SchemaIssue"
import { limits } from "../../../core/limits.ts"
import { markedVolumes_max } from "../../../core/model/data/volume-mark.ts"
import { diskStates, nodeProblems_max, nodeProblemTypes } from "../../../core/model/node.ts"
import { type AgentMessage, engineError_max } from "../../protocol/dispatcher.ts"
import { logEntry_bytes } from "../../protocol/log-entry.ts"
import { Address } from "./redirect.ts"
import { Count, Line, Lines, list, Moment, ReportedNode, ReportedStatus, type Shape } from "./reported.ts"
import { ReportedMark, ReportedVolume } from "./volume-report.ts"

/**
 * Schemas of the messages from agents. Workers are not trusted: state machines receive only messages of these shapes.
 */
type Shapes = { readonly [Type in AgentMessage["type"]]: Shape<Extract<AgentMessage, { readonly type: Type }>> }

const id_max = 128
const Id = Line(id_max)
const EngineError = Line(engineError_max)
const LogPosition = Schema.Struct({ at: Moment, skip: Count })

const LogPart = Schema.Struct({
  taskId: Id,
  from: Schema.optionalKey(LogPosition),
  to: Schema.optionalKey(LogPosition),
  entries: list(
    Schema.Struct({
      stream: Schema.Literals(["stdout", "stderr"]),
      at: Moment,
      time: Schema.optionalKey(Schema.String.check(Schema.isPattern(/^\d{4}-[\dT:.Z+-]{1,31}$/))),
      // biome-ignore lint/suspicious/noControlCharactersInRegex: bytes, one a character
      data: Schema.String.check(Schema.isPattern(/^[\x00-\xff]*$/)),
    }),
    limits.logBatchBytes / logEntry_bytes + 1,
  ),
  done: Schema.Boolean,
  hasGap: Schema.optionalKey(Schema.Boolean),
})

const ReportedDisk = Schema.Struct({
  State: Schema.Literals(diskStates),
  FlushMillis: Schema.optionalKey(Count),
})

export const isDiskReport = Schema.is(ReportedDisk)

const shapes: Shapes = {
  register: Schema.Struct({
    type: Schema.Literal("register"),
    attempt: Id,
    description: ReportedNode,
    addr: Schema.String.check(Schema.isPattern(/^[0-9A-Za-z:.%_-]{0,64}$/)),
    managerAddr: Schema.optionalKey(Address),
    networks: Schema.optionalKey(
      Schema.Record(Id, Line(64)).check(Schema.isMaxProperties(limits.networkDigestsPerNode)),
    ),
    tasks: Schema.optionalKey(Line(64)),
    engineError: Schema.optionalKey(EngineError),
    running: Schema.optionalKey(Lines(id_max, limits.statusesPerBatch)),
    features: Schema.optionalKey(list(Id, 100)),
  }),
  volumes: Schema.Struct({
    type: Schema.Literal("volumes"),
    session: Id,
    reports: list(ReportedVolume, limits.volumeReportsPerBatch),
  }),
  leave: Schema.Struct({ type: Schema.Literal("leave") }),
  heartbeat: Schema.Struct({
    type: Schema.Literal("heartbeat"),
    session: Id,
    engineError: Schema.optionalKey(EngineError),
    problems: Schema.optionalKey(
      list(Schema.Struct({ Type: Schema.Literals(nodeProblemTypes), Subject: Id }), nodeProblems_max),
    ),
    answering: Schema.optionalKey(list(Id, nodeProblems_max)),
    disk: Schema.optionalKey(ReportedDisk),
    marks: Schema.optionalKey(list(Schema.Struct({ name: Line(255), mark: ReportedMark }), markedVolumes_max)),
    clone: Schema.optionalKey(Schema.Struct({ nodeId: Id, address: Line(64) })),
    unsent: Schema.optionalKey(Line(engineError_max)),
    confirms: Schema.optionalKey(Schema.Finite),
    stopping: Schema.optionalKey(Schema.Boolean),
  }),
  assigned: Schema.Struct({
    type: Schema.Literal("assigned"),
    session: Id,
    sequence: Count,
    applied: Schema.optionalKey(Count),
    pages: Schema.optionalKey(Count),
  }),
  draining: Schema.Struct({
    type: Schema.Literal("draining"),
    session: Id,
    tasks: list(Id, limits.statusesPerBatch),
    withdraw: Schema.optionalKey(Schema.Boolean),
  }),
  statuses: Schema.Struct({
    type: Schema.Literal("statuses"),
    session: Id,
    batch: Count,
    statuses: list(Schema.Struct({ taskId: Id, status: ReportedStatus }), limits.statusesPerBatch),
  }),
  attachments: Schema.Struct({
    type: Schema.Literal("attachments"),
    session: Id,
    batch: Count,
    put: list(
      Schema.Struct({
        id: Schema.String.check(Schema.isPattern(/^[0-9a-z]{25}$/)),
        network: Line(256),
        names: list(Line(256), limits.namesPerAttachment),
        address: Schema.optionalKey(Schema.String.check(Schema.isPattern(/^[0-9.]{7,15}$/))),
      }),
      limits.attachmentsPerBatch,
    ),
    drop: list(Id, limits.attachmentsPerNode),
  }),
  "log-batch": Schema.Struct({
    type: Schema.Literal("log-batch"),
    id: Id,
    reader: Id,
    batch: Schema.Struct({ batchId: Id, parts: list(LogPart, limits.logBatchBytes / logEntry_bytes + 1) }),
  }),
}

type Decoded = Result.Result<AgentMessage, Schema.SchemaError>

const decoders: ReadonlyMap<string, (input: unknown) => Decoded> = new Map(
  Object.entries(shapes).map(([type, shape]: [string, Schema.Decoder<AgentMessage>]) => [
    type,
    Schema.decodeUnknownResult(shape),
  ]),
)

/** Validates a message from an agent. Returns undefined if it is invalid. */
export function agentMessage(input: unknown): AgentMessage | undefined {
  if (typeof input !== "object" || input === null || !("type" in input) || typeof input.type !== "string")
    return undefined
  const decode = decoders.get(input.type)
  return decode && Result.getOrUndefined(decode(input))
}

/**
 * The last message that was valid. It is remembered because an agent checks a message, and then its link does so again.
 */
let lastValid: AgentMessage | undefined

/** The path of the first field that a manager would refuse, such as "put.0.address". It never quotes the value. */
export function invalidField(message: AgentMessage): string | undefined {
  const decode = decoders.get(message.type)
  if (decode === undefined) return "type"
  if (message === lastValid || Result.isSuccess(decode(message))) {
    lastValid = message
    return undefined
  }
  // JSON leaves out the fields that are undefined.
  const received = decode(JSON.parse(JSON.stringify(message)))
  return Result.isSuccess(received) ? undefined : pathOf(received.failure.issue).join(".")
}

function pathOf(issue: SchemaIssue.Issue | undefined): ReadonlyArray<string> {
  if (issue?._tag === "Pointer") return [...issue.path.map(String), ...pathOf(issue.issue)]
  return issue && "issues" in issue ? pathOf(issue.issues[0]) : []
}
