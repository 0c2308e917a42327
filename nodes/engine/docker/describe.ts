import * as Schema from "effect/Schema"
import { schemaOf } from "../../../core/go/json/schema.ts"
import type { NodeDescription } from "../../../core/model/node.ts"
import { GenericResource } from "../../../core/model/resources.ts"

const names = Schema.NullOr(Schema.Array(Schema.String))

/** The part of GET /info that goes into a node's description. */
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

/** An element of GET /plugins. */
const isManagedPlugin = Schema.is(
  Schema.Struct({
    Name: Schema.String,
    Enabled: Schema.Boolean,
    Config: Schema.Struct({ Interface: Schema.Struct({ Types: Schema.Array(Schema.String) }) }),
  }),
)

const pluginTypes: ReadonlyMap<string, string> = new Map([
  ["volumedriver", "Volume"],
  ["networkdriver", "Network"],
  ["logdriver", "Log"],
])

interface Plugin {
  readonly Type: string
  readonly Name: string
}

/** The enabled plugins of GET /plugins, once for each interface such as "docker.logdriver/1.0". */
function managedPlugins(list: unknown): ReadonlyArray<Plugin> {
  const all: ReadonlyArray<unknown> = Array.isArray(list) ? list : []
  const enabled = all.filter(isManagedPlugin).filter(({ Enabled }) => Enabled)
  return enabled.flatMap(({ Name, Config }) =>
    Config.Interface.Types.flatMap((type) => {
      const capability = /^docker\.([^./]+)\//.exec(type)?.[1]
      return capability === undefined ? [] : [{ Type: pluginTypes.get(capability) ?? capability, Name }]
    }),
  )
}

/** A node's description from GET /info and GET /plugins (moby daemon/cluster/executor/container/executor.go). */
export function describeEngine(info: unknown, managed: unknown = []): NodeDescription {
  const { Name, Architecture, OSType, NCPU, MemTotal, ServerVersion, ...more } = decode(info)
  const { Labels, Plugins = {}, GenericResources } = more
  const labels = (Labels ?? []).map((label) => {
    const [key = "", ...value] = label.split("=")
    return [key, value.join("=")] as const
  })
  const builtIn = Object.entries(Plugins).flatMap(([Type, all]) => (all ?? []).map((Name) => ({ Type, Name })))
  // /info lists some managed plugins too.
  const plugins = new Map([...builtIn, ...managedPlugins(managed)].map((one) => [`${one.Type} ${one.Name}`, one]))
  return {
    Hostname: Name,
    Platform: { Architecture, OS: OSType },
    Resources: { NanoCPUs: NCPU * 1e9, MemoryBytes: MemTotal, ...(GenericResources && { GenericResources }) },
    Engine: {
      EngineVersion: ServerVersion,
      ...(labels.length > 0 && { Labels: Object.fromEntries(labels) }),
      Plugins: [...plugins.values()].sort((a, b) => (a.Type + a.Name < b.Type + b.Name ? -1 : 1)),
    },
  }
}

/** Whether GET /info is that of an engine that is a node of Docker's own swarm. */
export const isInSwarmMode: (info: unknown) => boolean = Schema.is(
  Schema.Struct({
    Swarm: Schema.Struct({ LocalNodeState: Schema.Literals(["pending", "active", "error", "locked"]) }),
  }),
)
