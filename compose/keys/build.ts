import { defined } from "../decoder.ts"
import * as json from "../schema/shapes.ts"
import * as expand from "../spec/canonical.ts"
import * as fill from "../spec/defaults.ts"
import * as merge from "../spec/merge.ts"
import * as path from "../spec/paths.ts"
import * as unique from "../spec/unique.ts"
import * as spec from "../spec/values.ts"
import * as stack from "../stack/values.ts"
import { hostPath, reference } from "./attachments.ts"
import { listOf, object, textOr } from "./collections.ts"
import { buildUlimits } from "./deploy.ts"
import {
  boolean,
  command,
  hosts,
  labels,
  mergedByName,
  oneOf,
  specValue,
  strictBoolean,
  text,
  textList,
  textOrSet,
  variables,
  wholeSize,
} from "./values.ts"

/* The keys under `build` and `develop`, and those of a container's lifecycle hooks. */

const context = text.spec({ path: path.context })
const attestation = specValue(spec.text, json.type("boolean", "string")).spec({ expand: expand.toText })
const ssh = specValue(spec.ssh, json.mappingOrList(json.type("string", "number", "boolean", "null")))
  .spec({ expand: expand.ssh })
  .with({ inner: { "*": text.spec({ path: path.unixPath }) } })

const longBuild = object(
  {
    context,
    dockerfile: text,
    dockerfile_inline: text.specOnly(),
    entitlements: textList.specOnly(),
    args: variables.spec(mergedByName),
    provenance: attestation,
    sbom: attestation,
    ssh,
    labels: labels.since(3),
    cache_from: textList.stackSchema(json.unique).stack({ decode: stack.lineOrLines }).since(2),
    cache_to: textList.specOnly(),
    no_cache: boolean.specOnly(),
    no_cache_filter: textOrSet.specOnly(),
    additional_contexts: labels
      .spec({ expand: expand.keyValues })
      .with({ inner: { "*": context } })
      .specOnly(),
    pull: boolean.specOnly(),
    extra_hosts: hosts.since(9),
    isolation: text.specOnly().noEffectInCompose(),
    network: text.since(4),
    target: text.since(4),
    secrets: listOf(reference).specOnly(),
    shm_size: wholeSize.since(5).stack({ decode: undefined }).ignored({ stack: "silent" }),
    tags: textList.spec({ unique: unique.byName }).specOnly(),
    ulimits: buildUlimits.specOnly(),
    platforms: textList.specOnly(),
    privileged: boolean.specOnly(),
  },
  { omitEmpty: "stack" },
)

export const build = textOr("context", longBuild)
  .stackSchema((schema, minor) => (minor >= 11 ? json.open(schema) : schema))
  .spec({ merge: merge.build, fill: fill.filling({ context: "." }) })
  .converted(({ context, dockerfile }) => defined({ context, dockerfile }))

/** The keys that any `pre_start` step can have. */
export const stepKeys = {
  command,
  image: text,
  user: text,
  privileged: boolean,
  working_dir: text,
  environment: variables,
  per_replica: boolean,
}

export const hook = object(stepKeys).schema(json.without("image", "per_replica")).schema(json.required("command"))

const patterns = textOrSet.spec({ expand: expand.toList })

const trigger = object({
  path: hostPath,
  action: oneOf("rebuild", "sync", "restart", "sync+restart", "sync+exec"),
  target: text,
  exec: hook,
  include: patterns,
  ignore: patterns,
  initial_sync: strictBoolean,
}).schema(json.required("path", "action"))

export const develop = object({ watch: listOf(trigger) }).schema(json.orNull)
