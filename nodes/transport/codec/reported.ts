import * as Schema from "effect/Schema"
import { schemaOf } from "../../../core/go/json/schema.ts"
import { fromRfc3339, toRfc3339 } from "../../../core/instant.ts"
import { limits } from "../../../core/limits.ts"
import { type CheckResult, type CheckTrend, checkLines_max } from "../../../core/model/check.ts"
import { importEnds } from "../../../core/model/data/databases.ts"
import { places_max, type TaskVolume, taskVolumes_max, volumeText_max } from "../../../core/model/data/kept-volumes.ts"
import { PortConfig } from "../../../core/model/endpoint.ts"
import { detail_max, failureTypes } from "../../../core/model/history.ts"
import type { NodeDescription } from "../../../core/model/node.ts"
import { statusText_max, type TaskStatus, taskStates } from "../../../core/model/task.ts"

/*
 * Schemas of what nodes report. Every manager stores the reports and shows them to all clients, and the docker CLI
 * rejects a whole list if one value is invalid. So values are validated here.
 */

/** A text of limited length, without lone surrogates. */
export const Text = (length_max: number) =>
  Schema.String.check(Schema.isMaxLength(length_max), Schema.isPattern(/^[^\ud800-\udfff]*$/u))

/** A single line: a name, an ID or a version. */
export const Line = (length_max: number) => Schema.String.check(Schema.isMaxLength(length_max), Schema.isPattern(line))

const line = /^[^\p{Cc}\ud800-\udfff]*$/u

/**
 * The schema of a list of lines. It is several times faster than `list(Line(…))`. After an election, every node sends
 * the IDs of all its tasks.
 */
export const Lines = (length_max: number, count_max: number) =>
  Schema.declare(
    (input: unknown): input is ReadonlyArray<string> =>
      Array.isArray(input) &&
      input.length <= count_max &&
      input.every((one) => typeof one === "string" && one.length <= length_max && line.test(one)),
  )

/** A time as toRfc3339() writes it. */
export const Time = Schema.String.check(Schema.makeFilter((text: string) => isTime(text)))

const Integer = Schema.Number.check(Schema.isInt())
export const Count = Integer.check(Schema.isGreaterThanOrEqualTo(0))

/** Milliseconds since 1970, up to the year 9999. */
export const Moment = Count.check(Schema.isLessThan(Date.UTC(10_000)))

export const list = <S extends Schema.Top>(of: S, length_max: number) =>
  Schema.Array(of).check(Schema.isMaxLength(length_max))

/** The schema of a map from names to texts, such as labels. */
export const Table = (size_max: number) => Schema.Record(Line(256), Text(4_096)).check(Schema.isMaxProperties(size_max))

function isTime(text: string): boolean {
  const at = /^\d{4}-.{1,24}Z$/.test(text) ? fromRfc3339(text) : Number.NaN
  return Number.isFinite(at) && toRfc3339(at) === text
}

/** A schema that must list every field of `Message`, because decoding drops the fields that it lacks. */
export type Shape<Message> = Schema.Decoder<Message> & {
  readonly fields: { readonly [Field in keyof Message]-?: unknown }
}

const OfferedResource = Schema.Struct({
  NamedResourceSpec: Schema.optionalKey(Schema.Struct({ Kind: Line(256), Value: Line(256) })),
  DiscreteResourceSpec: Schema.optionalKey(Schema.Struct({ Kind: Line(256), Value: Count })),
})

/** One or more certificates in PEM. */
const Certificates = Text(16 * 1024).check(
  Schema.isPattern(/^(-----BEGIN CERTIFICATE-----[A-Za-z0-9+/=\s]+-----END CERTIFICATE-----\s*)+$/),
)
/** DER in base 64. */
const Bytes = Text(4_096).check(Schema.isBase64())

export const ReportedNode = Schema.Struct({
  Hostname: Line(256),
  Platform: Schema.Struct({ Architecture: Schema.optionalKey(Line(64)), OS: Schema.optionalKey(Line(64)) }),
  Resources: Schema.Struct({
    NanoCPUs: Count,
    MemoryBytes: Count,
    GenericResources: Schema.optionalKey(list(OfferedResource, 1_000)),
  }),
  Engine: Schema.Struct({
    EngineVersion: Line(256),
    Labels: Schema.optionalKey(Table(1_000)),
    Plugins: Schema.optionalKey(list(Schema.Struct({ Type: Line(256), Name: Line(256) }), 1_000)),
  }),
  TLSInfo: Schema.optionalKey(
    Schema.Struct({ TrustRoot: Certificates, CertIssuerSubject: Bytes, CertIssuerPublicKey: Bytes }),
  ),
}) satisfies Shape<NodeDescription>

const Port = Schema.optionalKey(Count.check(Schema.isLessThan(65_536)))

const ReportedPort = Schema.Struct({
  Name: Schema.optionalKey(Line(256)),
  Protocol: Schema.optionalKey(schemaOf(PortConfig.members.Protocol)),
  TargetPort: Port,
  PublishedPort: Port,
  PublishMode: Schema.optionalKey(schemaOf(PortConfig.members.PublishMode)),
}) satisfies Shape<PortConfig>

const ReportedFailure = Schema.Struct({
  Type: Schema.Literals(failureTypes),
  Detail: Schema.optionalKey(Text(detail_max)),
})

const ReportedTaskVolume = Schema.Struct({
  Name: Line(255),
  Target: Schema.optionalKey(Text(volumeText_max)),
  Path: Schema.optionalKey(Line(255)),
  Written: Schema.optionalKey(Text(volumeText_max)),
  Places: Schema.optionalKey(list(Text(volumeText_max), places_max)),
  SetAside: Schema.optionalKey(Text(volumeText_max)),
}) satisfies Shape<TaskVolume>

const ReportedCheck = Schema.Struct({
  Number: Count,
  IsFailing: Schema.Boolean,
  Reason: Schema.optionalKey(Text(detail_max)),
  Output: Schema.optionalKey(list(Text(detail_max), checkLines_max)),
  Gap: Schema.optionalKey(Text(detail_max)),
  PassedAt: Schema.optionalKey(Time),
}) satisfies Shape<CheckResult>

const ReportedTrend = Schema.Struct({
  Number: Count,
  Rate: Schema.optionalKey(Schema.Struct({ Failed: Count, Runs: Count, Reason: Text(detail_max), Since: Time })),
}) satisfies Shape<CheckTrend>

export const ReportedStatus = Schema.Struct({
  Timestamp: Time,
  State: Schema.Literals(taskStates),
  Message: Schema.optionalKey(Text(statusText_max)),
  Err: Schema.optionalKey(Text(statusText_max)),
  ContainerStatus: Schema.optionalKey(
    Schema.Struct({
      ContainerID: Schema.optionalKey(Line(128)),
      PID: Schema.optionalKey(Count),
      ExitCode: Schema.optionalKey(Integer),
    }),
  ),
  PortStatus: Schema.optionalKey(
    Schema.Struct({ Ports: Schema.optionalKey(list(ReportedPort, limits.reportedPorts)) }),
  ),
  Failure: Schema.optionalKey(ReportedFailure),
  Gap: Schema.optionalKey(Text(detail_max)),
  Volumes: Schema.optionalKey(list(ReportedTaskVolume, taskVolumes_max)),
  Check: Schema.optionalKey(ReportedCheck),
  CheckTrend: Schema.optionalKey(ReportedTrend),
  WasStopped: Schema.optionalKey(Schema.Literal(true)),
  WasKilled: Schema.optionalKey(Schema.Literal(true)),
  IsUnhealthy: Schema.optionalKey(Schema.Literal(true)),
  Spared: Schema.optionalKey(Schema.Struct({ Number: Count, Since: Schema.optionalKey(Time) })),
  FirstImport: Schema.optionalKey(Schema.Literals(["begun", ...importEnds])),
  ImportingSince: Schema.optionalKey(Time),
  OutOfMemoryAt: Schema.optionalKey(Time),
  OtherServer: Schema.optionalKey(
    Schema.Struct({
      Number: Count,
      Container: Schema.optionalKey(Text(255)),
      Remedy: Schema.optionalKey(Text(700)),
      CanShare: Schema.optionalKey(Schema.Literal(true)),
      IsUncertain: Schema.optionalKey(Schema.Literal(true)),
    }),
  ),
  NeverHealthy: Schema.optionalKey(Schema.Literal(true)),
  Revived: Schema.optionalKey(Schema.Struct({ Number: Count, IsRunning: Schema.Boolean })),
  Prefetched: Schema.optionalKey(Schema.Struct({ Revision: Count, Failure: Schema.optionalKey(ReportedFailure) })),
}) satisfies Shape<TaskStatus>
