import { Ipam, IpamConfig, NetworkCreate } from "../../core/model/network.ts"
import { defined } from "../decoder.ts"
import { toBoolean } from "../interpolate/casts.ts"
import * as json from "../schema/shapes.ts"
import * as expand from "../spec/canonical.ts"
import * as merge from "../spec/merge.ts"
import * as path from "../spec/paths.ts"
import * as spec from "../spec/values.ts"
import { byName, listOf, object, stackDecoder } from "./collections.ts"
import type { Key, Table } from "./key.ts"
import { job, service } from "./service.ts"
import {
  bytes,
  castBoolean,
  driverOptions,
  givenBoolean,
  labels,
  pairs,
  specValue,
  text,
  textList,
  textOrSet,
} from "./values.ts"

/* The top level of a compose file, and the objects that it declares beside services. */

const externalName = object({ name: text })

/** The key `external`: `true`, or the deprecated `{name: x}`. */
const external = castBoolean
  .stack({
    schema: () => ({ ...json.object({ name: json.text }), type: ["boolean", "object"] }),
    decode: (cursor) =>
      cursor.node.kind === "scalar"
        ? cursor.node.value === true || undefined
        : stackDecoder(externalName)(cursor) && true,
  })
  .spec({ schema: { ...externalName.attributes.spec?.schema, type: ["boolean", "string", "object"] } })

const declared = <T extends Table>(table: T) =>
  object(table, { extensions: "everywhere" }).stackSchema(json.extensibleSince(7)).spec({ expand: expand.externalName })

const textsByName = specValue(spec.texts, json.closed(json.mappingOf(json.text)))

const pool = object({
  subnet: text.to(IpamConfig, "Subnet"),
  gateway: text.since("spec").to(IpamConfig, "Gateway"),
  ip_range: text.since("spec").to(IpamConfig, "IPRange"),
  aux_addresses: textsByName.composeOnly(),
})

const ipam = object(
  {
    driver: text.to(Ipam, "Driver"),
    config: listOf(pool).spec({ merge: merge.pools }).to(Ipam, "Config"),
    options: textsByName.composeOnly(),
  },
  { omitEmpty: "both" },
)

export const network = declared({
  name: text.since(5),
  driver: text.to(NetworkCreate, "Driver"),
  driver_opts: driverOptions.to(NetworkCreate, "Options"),
  ipam: ipam.to(NetworkCreate, "IPAM"),
  external,
  internal: castBoolean.to(NetworkCreate, "Internal"),
  attachable: castBoolean.since(2).to(NetworkCreate, "Attachable"),
  labels,
  enable_ipv4: givenBoolean.cast(toBoolean).composeOnly(),
  enable_ipv6: givenBoolean.cast(toBoolean).since("spec").to(NetworkCreate, "EnableIPv6"),
})
  .schema(json.orNull)
  // A stack prints the labels last.
  .converted(({ labels, extensions, ...rest }) => defined({ ...rest, labels, extensions }))

const open = <T extends Table>(table: T) => object(table).schema(json.open)
const topologies = listOf(open({ segments: pairs }))

/** The spec of a CSI volume. */
const clusterSpec = open({
  group: text,
  access_mode: open({
    scope: text,
    sharing: text,
    mount_volume: open({ fs_type: text, mount_flags: textList }),
    block_volume: open({}),
  }),
  accessibility_requirements: open({ requisite: topologies, preferred: topologies }),
  capacity_range: open({ required_bytes: bytes, limit_bytes: bytes }),
  secrets: listOf(open({ key: text, secret: text })).stackSchema(json.unchecked),
  availability: text,
})

export const volume = declared({
  name: text.since(4),
  driver: text,
  driver_opts: driverOptions,
  external,
  labels: pairs.spec({ merge: merge.asLists }),
  "x-cluster-spec": clusterSpec.since(10).stackOnly(),
})
  .schema(json.orNull)
  .spec({ path: path.boundDevice })

/** A secret or config. */
export const fileObject = declared({
  name: text.since(5),
  file: text.spec({ path: path.unixPath }),
  /**
   * The variable that holds the content. A stack that is made from a project keeps this key only if that variable is
   * unset.
   */
  environment: text.since("spec"),
  content: text.since("spec"),
  external: external.schema(json.inextensible).schema(json.open),
  labels: pairs,
  driver: text.since(8).noEffectInCompose(),
  driver_opts: driverOptions.since(8).noEffectInCompose(),
  template_driver: text.since(8).noEffectInCompose(),
})

export const model = object({
  name: text,
  model: text,
  context_size: specValue(spec.integer, json.type("integer")),
  runtime_flags: textList,
}).schema(json.required("model"))

const include = object({ path: textOrSet, env_file: textOrSet, project_directory: text })
  .schema(json.inextensible)
  .schema(json.orText)

export const file: Key<unknown, unknown> = object({
  version: text,
  name: text.specOnly(),
  include: listOf(include).specOnly(),
  services: byName(service, {}),
  jobs: byName(job, {}).specOnly(),
  models: byName(model, {}).schema(json.open).composeOnly().noEffectInCompose(),
  networks: byName(network, {}).schema(json.open),
  volumes: byName(volume, {}),
  secrets: byName(fileObject.schema(json.without("content")), {}).since(1),
  configs: byName(fileObject.schema(json.without("driver", "driver_opts")), {}).since(3),
}).stackSchema(json.extensibleSince(4))
