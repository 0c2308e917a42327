import * as Schema from "effect/Schema"
import { schemaOf } from "../../../core/go/json/schema.ts"
import type { NodeDescription } from "../../../core/model/node.ts"
import { GenericResource } from "../../../core/model/resources.ts"

const names = Schema.NullOr(Schema.Array(Schema.String))

/** The part of GET /info that a node tells of itself. */
const Info = Schema.Struct({
  Name: Schema.String,
  Architecture: Schema.String,
  OSType: Schema.String,
  NCPU: Schema.Number,
  MemTotal: Schema.Number,
  ServerVersion: Schema.String,
  Labels: Schema.optionalKey(names),
  GenericResources: Schema.optionalKey(Schema.NullOr(Schema.Array(schemaOf(GenericResource)))),
  Plugins: Schema.optionalKey(Schema.Record(Schema.String, names)),
})

const decode = Schema.decodeUnknownSync(Info)

/** What the engine says of its host, as Swarm's nodes tell it. */
export function describeEngine(info: unknown): NodeDescription {
  const { Name, Architecture, OSType, NCPU, MemTotal, ServerVersion, ...more } = decode(info)
  const { Labels, Plugins = {}, GenericResources } = more
  const labels = (Labels ?? []).map((label) => {
    const [key = "", ...value] = label.split("=")
    return [key, value.join("=")] as const
  })
  return {
    Hostname: Name,
    Platform: { Architecture, OS: OSType },
    Resources: { NanoCPUs: NCPU * 1e9, MemoryBytes: MemTotal, ...(GenericResources && { GenericResources }) },
    Engine: {
      EngineVersion: ServerVersion,
      ...(labels.length > 0 && { Labels: Object.fromEntries(labels) }),
      Plugins: Object.entries(Plugins)
        .flatMap(([Type, all]) => (all ?? []).map((Name) => ({ Type, Name })))
        .sort((a, b) => (a.Type + a.Name < b.Type + b.Name ? -1 : 1)),
    },
  }
}

/** Whether GET /info is that of an engine that is a node of Docker's own swarm. */
export const isInSwarmMode: (info: unknown) => boolean = Schema.is(
  Schema.Struct({
    Swarm: Schema.Struct({ LocalNodeState: Schema.Literals(["pending", "active", "error", "locked"]) }),
  }),
)
