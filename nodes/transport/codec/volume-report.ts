import * as Schema from "effect/Schema"
import {
  type FolderFacts,
  folderStorages,
  type StandaloneServer,
  standaloneServers_max,
} from "../../../core/model/data/folders.ts"
import { share_max } from "../../../core/model/data/network-data.ts"
import type { CopyMark } from "../../../core/model/data/volume-mark.ts"
import {
  sharers_max,
  type VolumeReport,
  volumeError_max,
  volumeReportStates,
} from "../../../core/model/data/volume-orders.ts"
import type { MoveProgress } from "../../../core/model/volume.ts"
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

const Facts = Schema.Struct({
  RealPath: Schema.optionalKey(Line(255)),
  Inode: Schema.optionalKey(Line(64)),
  Birth: Schema.optionalKey(Line(64)),
  Storage: Schema.optionalKey(Schema.Literals(folderStorages)),
}) satisfies Shape<FolderFacts>

const Server = Schema.Struct({
  Container: Line(volumeError_max),
  Family: Line(64),
  Directory: Line(volumeError_max),
  MayBeBelow: Schema.optionalKey(Schema.Literal(true)),
  HasOnlyMountPoint: Schema.optionalKey(Schema.Literal(true)),
  Remedy: Line(volumeError_max),
}) satisfies Shape<StandaloneServer>

export const ReportedVolume = Schema.Struct({
  name: Line(255),
  id: Line(64),
  state: Schema.Literals(volumeReportStates),
  engine: Schema.optionalKey(Line(64)),
  mark: Schema.optionalKey(Schema.Union([ReportedMark, Schema.Literal("none")])),
  createdAt: Schema.optionalKey(Schema.Int),
  isEmpty: Schema.optionalKey(Schema.Boolean),
  facts: Schema.optionalKey(Facts),
  share: Schema.optionalKey(Line(share_max)),
  servers: Schema.optionalKey(Schema.Array(Server).check(Schema.isMaxLength(standaloneServers_max))),
  isOlder: Schema.optionalKey(Schema.Boolean),
  sharers: Schema.optionalKey(Lines(255, sharers_max)),
  wasUnused: Schema.optionalKey(Schema.Boolean),
  progress: Schema.optionalKey(Progress),
  digest: Schema.optionalKey(Line(64)),
  isSetAside: Schema.optionalKey(Schema.Boolean),
  error: Schema.optionalKey(Text(volumeError_max)),
  isPermanent: Schema.optionalKey(Schema.Boolean),
}) satisfies Shape<VolumeReport>
