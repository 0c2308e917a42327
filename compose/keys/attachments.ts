import { PortConfig } from "../../core/model/endpoint.ts"
import { defined, mapOf, orNone } from "../decoder.ts"
import { toBoolean, toInteger } from "../interpolate/casts.ts"
import * as json from "../schema/shapes.ts"
import * as expand from "../spec/canonical.ts"
import * as fill from "../spec/defaults.ts"
import * as merge from "../spec/merge.ts"
import * as path from "../spec/paths.ts"
import * as unique from "../spec/unique.ts"
import * as spec from "../spec/values.ts"
import { byKey, mergeEntries } from "../stack/merge.ts"
import { shortOrLongPorts } from "../stack/ports.ts"
import * as stack from "../stack/values.ts"
import { shortOrLongVolumes } from "../stack/volumes.ts"
import { byDialect, byName, listOf, object, stackDecoder, textOr } from "./collections.ts"
import type { InProject, Table } from "./key.ts"
import {
  boolean,
  castBoolean,
  driverOptions,
  fileMode,
  givenBoolean,
  integer,
  nameSet,
  oneOf,
  pairs,
  specValue,
  strictBoolean,
  text,
  textOrSet,
  textSet,
  unsigned32,
  wholeSize,
} from "./values.ts"

/* The keys for a service's secrets and configs, networks, ports, volumes, devices, files and dependencies. */

export const reference = textOr(
  "source",
  object({ source: text, target: text, uid: text, gid: text, mode: fileMode.stack({ cast: toInteger }) }).stackSchema(
    json.open,
  ),
)

const references = (item: typeof reference, folder: string) =>
  listOf(item)
    .stack({ merge: byKey(({ source = "" }) => source) })
    .spec({ unique: unique.byFile(folder) })

export const configs = references(reference, "")
export const secrets = references(
  reference
    .spec({ fill: fill.secretMount })
    // Swarm takes the names of secrets relative to their folder.
    .converted((secret) => defined({ ...secret, target: secret.target?.replace(/^\/run\/secrets\/(.+)$/, "$1") })),
  "/run/secrets",
)

const address = text.ignored({ stack: "silent", spec: "warning" })
const priority = specValue(spec.integer, json.type("number")).composeOnly()

const serviceNetwork = object({
  aliases: nameSet,
  driver_opts: driverOptions.since(13),
  gw_priority: priority,
  interface_name: text.composeOnly(),
  ipv4_address: address,
  ipv6_address: address,
  link_local_ips: nameSet.composeOnly(),
  mac_address: text.composeOnly(),
  priority,
})
  .schema(json.orNull)
  .stackSchema((schema) => ({ ...schema, firstOf: 1 }))

const namesOrMapping = { merge: merge.names, expand: expand.names }

export const networks = byName(serviceNetwork, null)
  .schema(json.orNames)
  .spec(namesOrMapping)
  .stack({
    decode: stack.namesOr(mapOf(stackDecoder(serviceNetwork), null)),
    // The later file's aliases replace the earlier ones, even if it has none. Its driver options are lost.
    merge: mergeEntries((base, over) => {
      if (base === null || over === null) return over ?? base
      const { aliases: _aliases, ...kept } = base
      const { aliases, driver_opts: _options, ...addresses } = over
      return { ...(aliases && { aliases }), ...kept, ...addresses }
    }),
  })

export const models = byName(object({ endpoint_var: text, model_var: text }).schema(json.orNull), null)
  .schema((schema) => json.open(json.orNames(schema)))
  .spec(namesOrMapping)

export const port = object({
  name: text.composeOnly().noEffectInCompose(),
  mode: text.noEffectInCompose().to(PortConfig, "PublishMode"),
  host_ip: text.specOnly(),
  target: unsigned32.cast(toInteger).to(PortConfig, "TargetPort"),
  /** The published port. In a project it may also be a range. */
  published: byDialect(unsigned32.cast(toInteger), specValue(spec.text, json.type("integer", "string"))).to(
    PortConfig,
    "PublishedPort",
  ),
  protocol: text.to(PortConfig, "Protocol"),
  app_protocol: text.composeOnly().noEffectInCompose(),
})
  .schema((long) => ({ ...long, ...json.firstOf("number", "string", "object") }))
  .stackSchema((either, minor) => ({ ...(minor >= 2 ? either : json.type("string", "number")), format: "ports" }))
  .spec({ fill: fill.filling({ protocol: "tcp", mode: "ingress" }) })

export const ports = listOf(port)
  .schema(json.unique)
  .stack({ decode: shortOrLongPorts(stackDecoder(port)), merge: byKey(({ published = 0 }) => published) })
  .spec({ expand: expand.ports, unique: unique.byPort })
  // A range is expanded, because a stack has one entry for each port.
  .converted((usual, given) =>
    usual.flatMap((one, index) => {
      const [from = 0, to = from] = (given[index]?.published ?? "").split("-").map(Number)
      return from === 0 ? one : Array.from({ length: to - from + 1 }, (_, i) => ({ ...one, published: from + i }))
    }),
  )

/** An object of a mount's options, in which stack files may have unknown keys. */
const options = <T extends Table>(table: T) => object(table).stackSchema(json.open)

export const mount = object({
  type: oneOf("bind", "volume", "tmpfs", "cluster", "npipe", "image").stackSchema(() => json.text),
  source: text,
  target: text,
  read_only: castBoolean,
  consistency: text,
  bind: options({
    selinux: oneOf("z", "Z").composeOnly(),
    propagation: text,
    create_host_path: givenBoolean.specOnly(),
    recursive: oneOf("enabled", "disabled", "writable", "readonly").specOnly(),
  }).converted(orNone),
  volume: options({
    labels: pairs.composeOnly(),
    nocopy: castBoolean,
    subpath: text.stackSchema(json.unchecked),
  }),
  tmpfs: options({
    size: byDialect(integer, wholeSize, Number).schema((schema) => ({ ...schema, minimum: 0 })),
    mode: specValue(spec.unsigned(32), json.numberOrText).specOnly(),
  }).since(6),
  image: options({ subpath: text }).since("spec"),
  cluster: options({}).stackOnly().since("spec"),
})
  .schema((long) => json.orText(json.required("type")(long)))
  .spec({ expand: expand.volume, path: path.mount })
  .converted(({ tmpfs, ...usual }) => defined({ ...usual, tmpfs, cluster: usual.type === "cluster" ? {} : undefined }))

export const volumes = listOf(mount)
  .stackSchema((either, minor) => (minor >= 2 ? either : json.unique(json.listOf(json.text))))
  .stack({ decode: shortOrLongVolumes(stackDecoder(mount)), merge: byKey(({ target = "" }) => target) })
  .specSchema(json.unique)
  .spec({ unique: unique.byTarget })

const deviceMapping = object({ source: text, target: text, permissions: text })
  .schema((long) => json.orText(json.required("source")(long)))
  .spec({ expand: expand.device })

export const devices = byDialect(textSet, listOf(deviceMapping).spec({ unique: unique.byDevice }))

export const hostPath = text.spec({ path: path.absolute })

const envFile = object({ path: hostPath, required: boolean.spec({ decode: spec.unlessFalse }), format: text })
  .schema(json.inextensible)
  .schema((long) => json.orText(json.required("path")(long)))

export const envFiles = byDialect(
  textOrSet,
  listOf(envFile).schema(json.orText).spec({ merge: merge.asLists, unique: unique.byPath, expand: expand.envFile }),
)

export const labelFiles = listOf(hostPath)
  .schema(json.orText)
  .spec({ merge: merge.asLists, expand: expand.toList, decode: spec.lines })

export const dependency = object({
  condition: oneOf("service_started", "service_healthy", "service_completed_successfully"),
  restart: boolean.spec({ cast: toBoolean }),
  required: strictBoolean.spec({ cast: toBoolean, decode: (cursor) => spec.givenBoolean(cursor) ?? true }),
}).schema(json.required("condition"))

const noDependency: InProject<typeof dependency> = {}

export const dependsOn = byDialect(
  textSet,
  byName(dependency, noDependency).schema(json.orNames).spec({ merge: merge.dependencies, expand: expand.dependsOn }),
  (all) => [...all.keys()],
)
