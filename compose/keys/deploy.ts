import { Limits, Reservations } from "../../core/model/resources.ts"
import { UpdateConfig } from "../../core/model/service.ts"
import { Placement, RestartPolicy, TaskSpec } from "../../core/model/task-spec.ts"
import { orNone, type Whole } from "../decoder.ts"
import { toInteger } from "../interpolate/casts.ts"
import * as json from "../schema/shapes.ts"
import * as fill from "../spec/defaults.ts"
import * as merge from "../spec/merge.ts"
import * as spec from "../spec/values.ts"
import * as stack from "../stack/values.ts"
import { byName, listOf, object, specDecoder, stackDecoder } from "./collections.ts"
import type { InProject, InStack, Key } from "./key.ts"
import {
  bytes,
  cpus,
  duration,
  givenDuration,
  givenInteger,
  givenUnsigned,
  integer,
  labels,
  oneOf,
  pairs,
  ratio,
  specValue,
  text,
  textList,
  textSet,
  truncated,
  unsigned,
  wholeSize,
} from "./values.ts"

/* The keys under `deploy`, and the other limits of a container. */

export const update = object({
  parallelism: givenUnsigned.cast(toInteger).to(UpdateConfig, "Parallelism"),
  delay: duration.to(UpdateConfig, "Delay"),
  failure_action: text.to(UpdateConfig, "FailureAction"),
  monitor: duration.to(UpdateConfig, "Monitor"),
  max_failure_ratio: ratio.to(UpdateConfig, "MaxFailureRatio"),
  order: oneOf("start-first", "stop-first").since(4).to(UpdateConfig, "Order"),
}).noEffectInCompose()

/** A reserved device or GPU. */
export const device = object({
  capabilities: textSet,
  driver: text,
  count: specValue(spec.deviceCount, json.type("integer", "string")),
  device_ids: textSet,
  options: pairs,
}).spec({ fill: fill.deviceRequest })

const integerOrZero = integer.spec({ decode: (cursor) => spec.givenInteger(cursor) ?? 0 })

const discrete = object(
  { kind: text.spec({ decode: (cursor) => spec.text(cursor) ?? "" }), value: truncated(integerOrZero) },
  { extensions: "nowhere" },
)
/** Fills in `kind` and `value`, because a stack prints both even when they are empty. */
const complete = (given: InStack<typeof discrete> | undefined) => given && { kind: "", value: 0, ...given }

const genericResource = object(
  {
    discrete_resource_spec: discrete
      .stack({ decode: (cursor) => complete(stackDecoder(discrete)(cursor)) })
      .converted(complete),
  },
  { extensions: "nowhere" },
)

export const limits = object({
  cpus,
  memory: bytes.to(Limits, "MemoryBytes"),
  pids: integer.since(9).to(Limits, "Pids"),
}).converted(orNone)

export const reservations = object({
  cpus: cpus.noEffectInCompose(),
  memory: bytes.to(Reservations, "MemoryBytes"),
  devices: listOf(device.schema(json.required("capabilities"))).specOnly(),
  generic_resources: listOf(genericResource)
    .since(5)
    .noEffectInCompose()
    .to(Reservations, "GenericResources", (all) =>
      all.flatMap(({ discrete_resource_spec: one }) =>
        one ? { DiscreteResourceSpec: { Kind: one.kind ?? "", Value: Number(one.value) } } : [],
      ),
    ),
}).converted(orNone)

const restartPolicy = object(
  {
    condition: text.to(RestartPolicy, "Condition"),
    delay: givenDuration.noEffectInCompose().to(RestartPolicy, "Delay"),
    max_attempts: givenUnsigned.cast(toInteger).to(RestartPolicy, "MaxAttempts"),
    window: givenDuration.noEffectInCompose().to(RestartPolicy, "Window"),
  },
  { extensions: "everywhere" },
)

const placement = object(
  {
    constraints: textList.to(Placement, "Constraints"),
    preferences: listOf(object({ spread: text }, { extensions: "nowhere" }))
      .since(3)
      .to(Placement, "Preferences", (all) => all.map(({ spread = "" }) => ({ Spread: { SpreadDescriptor: spread } }))),
    max_replicas_per_node: unsigned.cast(toInteger).since(8).to(Placement, "MaxReplicas"),
  },
  { omitEmpty: "both", extensions: "everywhere" },
)

export const deploy = object(
  {
    mode: text.noEffectInCompose(),
    replicas: givenInteger.cast(toInteger),
    labels: labels.noEffectInCompose(),
    update_config: update,
    rollback_config: update.since(7),
    resources: object({ limits, reservations }, { omitEmpty: "both" }).converted(orNone),
    restart_policy: restartPolicy.to(TaskSpec, "RestartPolicy"),
    placement: placement.noEffectInCompose().to(TaskSpec, "Placement"),
    endpoint_mode: text.since(2).noEffectInCompose(),
  },
  { omitEmpty: "stack" },
)
  .schema(json.orNull)
  .converted(orNone)

/** A ulimit: one number, or a soft and a hard one. */
function ulimitOf(number: Key<Whole, Whole>) {
  const both = object({ soft: number, hard: number }).schema(json.required("soft", "hard"))
  const limit: Key<Whole | InStack<typeof both>, Whole | InProject<typeof both>> = both
  return limit
    .stackSchema((schema) => ({ ...schema, ...json.firstOf("integer", "object") }))
    .specSchema((schema) => ({ ...schema, type: ["integer", "string", "object"], firstOf: 2 }))
    .stack({ decode: stack.ulimit(stackDecoder(both)) })
    .spec({ decode: spec.ulimit(specDecoder(both)) })
    .with({ toStack: (same) => same })
}

/** A mapping of ulimits by name. The schema does not check names with capitals. */
const named = (limit: ReturnType<typeof ulimitOf>) => byName(limit, null, "^[a-z]+$").schema(json.open)

export const buildUlimits = named(ulimitOf(integerOrZero))
export const ulimits = named(
  ulimitOf(integerOrZero.cast(toInteger)).cast(toInteger).spec({ merge: merge.override }),
).converted((all) => new Map([...all].filter(([, limit]) => limit !== null)))

const weight = integer.spec({ decode: spec.unsigned(16) })
const throttles = listOf(
  object({ path: text, rate: wholeSize.spec({ decode: spec.bytesOrZero }) }).schema(json.inextensible),
)

export const blkio = object({
  weight,
  weight_device: listOf(object({ path: text, weight }).schema(json.inextensible)),
  device_read_bps: throttles,
  device_read_iops: throttles,
  device_write_bps: throttles,
  device_write_iops: throttles,
}).schema(json.inextensible)
