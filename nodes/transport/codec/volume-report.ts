import * as Schema from "effect/Schema"
import type { MoveProgress } from "../../../core/model/volume.ts"
import type { CopyMark } from "../../../core/model/volume-mark.ts"
import {
  sharers_max,
  type VolumeReport,
  volumeError_max,
  volumeReportStates,
} from "../../../core/model/volume-orders.ts"
import { Count, Line, Lines, type Shape, Text } from "./reported.ts"

const Progress = Schema.Struct({
  Pass: Count,
  Bytes: Count,
  DoneBytes: Count,
  Size: Count,
  LastPass_ms: Schema.optionalKey(Count),
}) satisfies Shape<MoveProgress>

export const ReportedMark = Schema.Struct({
  id: Line(64),
  generation: Count,
  revision: Schema.optionalKey(Count),
  left: Schema.optionalKey(Schema.Struct({ at: Line(64), digest: Line(64) })),
}) satisfies Shape<CopyMark>

export const ReportedVolume = Schema.Struct({
  name: Line(255),
  id: Line(64),
  state: Schema.Literals(volumeReportStates),
  engine: Schema.optionalKey(Line(64)),
  mark: Schema.optionalKey(Schema.Union([ReportedMark, Schema.Literal("none")])),
  isEmpty: Schema.optionalKey(Schema.Boolean),
  isOlder: Schema.optionalKey(Schema.Boolean),
  sharers: Schema.optionalKey(Lines(255, sharers_max)),
  wasUnused: Schema.optionalKey(Schema.Boolean),
  progress: Schema.optionalKey(Progress),
  digest: Schema.optionalKey(Line(64)),
  isSetAside: Schema.optionalKey(Schema.Boolean),
  error: Schema.optionalKey(Text(volumeError_max)),
  isPermanent: Schema.optionalKey(Schema.Boolean),
}) satisfies Shape<VolumeReport>
