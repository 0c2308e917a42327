import * as Schema from "effect/Schema"
import { schemaOf } from "../../../core/go/json/schema.ts"
import { texts as Texts } from "../../../core/go/json/types.ts"
import { Healthcheck } from "../../../core/model/container-spec.ts"
import { PortConfig } from "../../../core/model/endpoint.ts"
import { Ipam, NetworkCreate } from "../../../core/model/network.ts"
import { ConfigSpec, SecretSpec } from "../../../core/model/secrets-and-configs.ts"
import { TaskSpec } from "../../../core/model/task-spec.ts"
import { ReportedMark } from "../../../nodes/transport/codec/volume-report.ts"
import { ImageSettings } from "../engine/images/image.ts"
import type { DurableEngine } from "../engine/simulated-engine.ts"

const texts = Schema.Array(Schema.String)
const Labels = schemaOf(Texts)
const json = Schema.Record(Schema.String, Schema.Unknown)

/** A stored image: its description, from which the rest follows, and the sizes of its layers. */
const Image = Schema.Struct({
  Text: Schema.String,
  Sizes: Schema.Array(Schema.Number),
  References: texts,
  Digests: texts,
  Parent: Schema.String,
})

/** A layer, whose archive is in a file of its own. */
const Layer = Schema.Struct({ DiffID: Schema.String, Size: Schema.Number })

const Request = Schema.Struct({
  name: Schema.String,
  spec: schemaOf(TaskSpec),
  labels: Labels,
  hostname: Schema.optionalKey(Schema.String),
  networks: Schema.optionalKey(
    Schema.Array(
      Schema.Struct({
        id: Schema.String,
        name: Schema.String,
        spec: Schema.optionalKey(schemaOf(NetworkCreate)),
        aliases: texts,
        addresses: texts,
        driverOpts: Schema.optionalKey(Labels),
      }),
    ),
  ),
  ports: Schema.optionalKey(Schema.Array(schemaOf(PortConfig))),
  secrets: Schema.optionalKey(Schema.Array(Schema.Struct({ id: Schema.String, spec: schemaOf(SecretSpec) }))),
  configs: Schema.optionalKey(Schema.Array(Schema.Struct({ id: Schema.String, spec: schemaOf(ConfigSpec) }))),
})

const Container = Schema.Struct({
  Id: Schema.String,
  Name: Schema.String,
  Created: Schema.String,
  Image: Schema.String,
  ImageID: Schema.String,
  Base: Schema.optionalKey(Schema.String),
  Defaults: Schema.optionalKey(ImageSettings),
  Argv: texts,
  Request,
  Healthcheck: Schema.optionalKey(schemaOf(Healthcheck)),
  StopSignal: Schema.String,
  StopExitCode: Schema.Number,
  Volumes: texts,
  Banner: Schema.optionalKey(Schema.String),
  StartupMillis: Schema.optionalKey(Schema.Number),
  Defect: Schema.optionalKey(Schema.Literals(["exits", "hangs"])),
  Settings: Schema.optionalKey(
    Schema.Struct({
      Config: json,
      HostConfig: json,
      Endpoints: Schema.optionalKey(Schema.Record(Schema.String, json)),
      RestartPolicy: Schema.optionalKey(
        Schema.Struct({
          Name: Schema.optionalKey(Schema.String),
          MaximumRetryCount: Schema.optionalKey(Schema.Number),
        }),
      ),
      AutoRemove: Schema.optionalKey(Schema.Boolean),
      IsBuildStep: Schema.optionalKey(Schema.Boolean),
    }),
  ),
  State: Schema.Struct({
    Status: Schema.Literals(["created", "running", "paused", "restarting", "exited"]),
    Pid: Schema.Number,
    ExitCode: Schema.Number,
    OOMKilled: Schema.Boolean,
    Error: Schema.String,
    StartedAt: Schema.String,
    FinishedAt: Schema.String,
    Health: Schema.optionalKey(Schema.Literals(["starting", "healthy", "unhealthy"])),
    RestartCount: Schema.optionalKey(Schema.Number),
    Addresses: Schema.optionalKey(
      Schema.Array(
        Schema.Struct({
          Network: Schema.String,
          NetworkID: Schema.String,
          EndpointID: Schema.String,
          Gateway: Schema.String,
          IPAddress: Schema.String,
          IPPrefixLen: Schema.Number,
          MacAddress: Schema.String,
          AttachmentID: Schema.optionalKey(Schema.String),
        }),
      ),
    ),
    Ports: Schema.optionalKey(Schema.Array(schemaOf(PortConfig))),
  }),
})

const Volume = Schema.Struct({
  Name: Schema.String,
  Driver: Schema.String,
  Mountpoint: Schema.String,
  CreatedAt: Schema.String,
  Scope: Schema.Literal("local"),
  Labels,
  Options: Labels,
})

const Network = Schema.Struct({
  Name: Schema.String,
  Id: Schema.String,
  Created: Schema.String,
  Scope: Schema.Literal("local"),
  Driver: Schema.String,
  IPAM: schemaOf(Ipam),
  HasOwnSubnet: Schema.optionalKey(Schema.Boolean),
  EnableIPv6: Schema.optionalKey(Schema.Boolean),
  Internal: Schema.optionalKey(Schema.Boolean),
  Attachable: Schema.optionalKey(Schema.Boolean),
  ConfigOnly: Schema.optionalKey(Schema.Boolean),
  ConfigFrom: Schema.optionalKey(Schema.Struct({ Network: Schema.String })),
  Options: Labels,
  Labels: Schema.optionalKey(Labels),
})

const Plugin = Schema.Struct({
  Id: Schema.String,
  Name: Schema.String,
  Reference: Schema.String,
  Type: Schema.Literals(["Volume", "Network", "Log"]),
  Enabled: Schema.Boolean,
  Env: texts,
})

const attributes = { mode: Schema.Number, uid: Schema.Number, gid: Schema.Number, time: Schema.Number }

/** The differences from the image, or from an empty folder, by path. Null means deleted. */
export const Files = Schema.Array(
  Schema.Tuple([
    Schema.String,
    Schema.NullOr(
      Schema.Union([
        Schema.Struct({ type: Schema.Literal("file"), data: Schema.String, ...attributes }),
        Schema.Struct({ type: Schema.Literal("folder"), ...attributes }),
        Schema.Struct({ type: Schema.Literal("symlink"), target: Schema.String, ...attributes }),
        Schema.Struct({ type: Schema.Literal("device"), device: Schema.String, ...attributes }),
      ]),
    ),
  ]),
)
export type FilesRecord = typeof Files.Type

const LogEntry = Schema.Struct({
  stream: Schema.Literals(["stdout", "stderr"]),
  at: Schema.Number,
  time: Schema.optionalKey(Schema.String),
  data: Schema.String,
})

const lists = {
  containers: Schema.Array(Container),
  volumes: Schema.Array(Volume),
  networks: Schema.Array(Network),
} satisfies {
  readonly [K in keyof Omit<
    DurableEngine,
    "images" | "layers" | "outputs" | "files" | "plugins" | "volumeMarks"
  >]: Schema.Schema<DurableEngine[K]>
}

export const engineFormat = 2

/** The containers' secrets, encrypted. `keyId` is part of the name of the key's file. */
const Sealed = Schema.Struct({ keyId: Schema.String.check(Schema.isPattern(/^[0-9a-f]{32}$/)), data: Schema.String })
export type Sealed = typeof Sealed.Type

/** Schema of the simulated engine's file. */
export const EngineRecord = Schema.Struct({
  format: Schema.Literal(engineFormat),
  release: Schema.optionalKey(Schema.String),
  diskId: Schema.optionalKey(Schema.String),
  images: Schema.Array(Image),
  layers: Schema.Array(Layer),
  ...lists,
  plugins: Schema.optionalKey(Schema.Array(Plugin)),
  volumeMarks: Schema.optionalKey(Schema.Array(Schema.Tuple([Schema.String, ReportedMark]))),
  sealed: Schema.optionalKey(Sealed),
  outputs: Schema.Array(Schema.Tuple([Schema.String, Schema.Array(LogEntry)])),
  files: Schema.optionalKey(
    Schema.Struct({
      containers: Schema.Array(Schema.Tuple([Schema.String, Files])),
      volumes: Schema.Array(Schema.Tuple([Schema.String, Files])),
      host: Files,
    }),
  ),
})
