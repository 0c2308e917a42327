import { Driver } from "../../core/model/common.ts"
import { ContainerSpec, DnsConfig, Healthcheck } from "../../core/model/container-spec.ts"
import { EndpointSpec } from "../../core/model/endpoint.ts"
import { ResourceRequirements } from "../../core/model/resources.ts"
import { TaskSpec } from "../../core/model/task-spec.ts"
import { convertEnvironment, convertUlimits, hostsLine } from "../convert/values.ts"
import { mapOf } from "../decoder.ts"
import { toBoolean, toFloat, toInt64, toInteger } from "../interpolate/casts.ts"
import * as json from "../schema/shapes.ts"
import * as expand from "../spec/canonical.ts"
import * as merge from "../spec/merge.ts"
import * as unique from "../spec/unique.ts"
import * as spec from "../spec/values.ts"
import { mergeEnvironment, mergeLogging } from "../stack/merge.ts"
import * as stack from "../stack/values.ts"
import {
  configs,
  dependsOn,
  devices,
  envFiles,
  hostPath,
  labelFiles,
  models,
  networks,
  ports,
  secrets,
  volumes,
} from "./attachments.ts"
import { build, develop, hook, stepKeys } from "./build.ts"
import { listOf, object, textOr } from "./collections.ts"
import { blkio, deploy, device, ulimits } from "./deploy.ts"
import { Key, type Table } from "./key.ts"
import {
  castBoolean,
  command,
  float,
  givenBoolean,
  givenDuration,
  givenInteger,
  givenUnsigned,
  healthTest,
  hosts,
  integer,
  labels,
  matching,
  mergedByName,
  nameSet,
  oneOf,
  pairs,
  size,
  specValue,
  strictBoolean,
  text,
  textOrNumberSet,
  textOrSet,
  textSet,
  truncated,
  variables,
  wholeSize,
} from "./values.ts"

/**
 * A duration of a health check. Before format 3.4 the schema accepts any string, and the decoder refuses invalid ones.
 */
const period = givenDuration.stackSchema((checked, minor) => (minor >= 4 ? checked : json.text))

export const healthcheck = object(
  {
    test: healthTest.to(Healthcheck, "Test"),
    timeout: period.to(Healthcheck, "Timeout"),
    interval: period.to(Healthcheck, "Interval"),
    retries: truncated(givenUnsigned).cast(toInteger).to(Healthcheck, "Retries"),
    start_period: period.since(4).to(Healthcheck, "StartPeriod"),
    start_interval: period.since(12).to(Healthcheck, "StartInterval"),
    disable: castBoolean,
  },
  { extensions: "everywhere" },
)

const logOptions = pairs
  .schema(() => json.mappingOf(json.type("string", "number", "null")))
  .stack({ decode: stack.givenTexts })

const logging = object(
  { driver: text.to(Driver, "Name"), options: logOptions.to(Driver, "Options") },
  { extensions: "everywhere" },
)
  .stack({ merge: mergeLogging })
  .spec({ merge: merge.logging })

const credentialSpec = object(
  { config: text.since(8), file: text, registry: text },
  { omitEmpty: "stack", extensions: "everywhere" },
)

const providerOption = {
  ...json.type("string", "number", "boolean", "array"),
  items: json.type("string", "number", "boolean"),
}
const provider = object({
  type: text,
  options: specValue(mapOf(spec.lines, []), json.mappingOf(providerOption)),
}).schema(json.required("type"))

const extended = object({ service: text, file: hostPath })
  .schema(json.inextensible)
  .schema((long) => json.orText(json.required("service")(long)))
  .spec({ decode: undefined })

const gpus = listOf(device.schema(json.inextensible).schema(json.open))
  .schema(json.orText)
  .spec({ expand: expand.gpus })

const int64 = truncated(integer).spec({ cast: toInt64 })
const within = (range: json.Schema) => ({ schema: { ...json.firstOf("string", "integer"), ...range } })

const useResources = { forbidden: "Set resource limits using deploy.resources" }
/** The `ignored` attribute of keys that `compose up` ignores with a warning. */
const upWarns = { compose: "warning" } as const

/**
 * The keys of a service, in print order. Each is a kind of value (values.ts) with attributes (key.ts). A supported key
 * without `to` depends on others or can fail, so convert/service.ts converts it.
 */
const keys = {
  profiles: nameSet.specOnly(),
  annotations: labels.specOnly(),
  attach: givenBoolean.composeOnly(),
  build: build.unsupported(),
  develop: develop.composeOnly(),
  blkio_config: blkio.specOnly(),
  cap_add: nameSet,
  cap_drop: nameSet,
  cgroupns_mode: text.since(9).stackOnly().unsupported(),
  cgroup_parent: text.carried(),
  cgroup: oneOf("host", "private").specOnly(),
  cpu_count: int64.spec(within({ minimum: 0 })).composeOnly(),
  cpu_percent: float
    .cast(toFloat)
    .spec(within({ minimum: 0, maximum: 100 }))
    .composeOnly(),
  cpu_period: int64.specOnly(),
  cpu_quota: int64.specOnly().with(useResources),
  cpu_rt_period: int64.composeOnly(),
  cpu_rt_runtime: int64.composeOnly(),
  cpus: float.cast(toFloat),
  cpuset: text.specOnly().with(useResources),
  cpu_shares: int64.specOnly().with(useResources),
  command: command.to(ContainerSpec, "Args"),
  configs: configs.since(3),
  container_name: matching("[a-zA-Z0-9][a-zA-Z0-9_.-]+").with({
    deprecated: "Setting the container name is not supported.",
  }),
  credential_spec: credentialSpec.since(3).ignored(upWarns),
  depends_on: dependsOn.ignored({ stack: "silent" }),
  deploy,
  device_cgroup_rules: textSet.specOnly(),
  devices: devices.carried(),
  dns: textOrSet.spec({ ...mergedByName, expand: expand.toList }).to(DnsConfig, "Nameservers"),
  dns_opt: textSet.spec(mergedByName).since("spec").to(DnsConfig, "Options"),
  dns_search: textOrSet.spec(mergedByName).to(DnsConfig, "Search"),
  domainname: text.carried(),
  entrypoint: command.to(ContainerSpec, "Command"),
  provider: provider.composeOnly().ignored(upWarns),
  environment: variables
    .stack({ merge: mergeEnvironment })
    .spec(mergedByName)
    .to(ContainerSpec, "Env", convertEnvironment),
  env_file: envFiles,
  expose: textOrNumberSet.spec({ unique: unique.byText }).with({
    deprecated:
      "Exposing ports is unnecessary - services on the same network can access each other's containers on any port.",
  }),
  extends: extended.specOnly().with({ forbidden: "Support for `extends` is not implemented yet." }),
  external_links: textSet.unsupported(),
  extra_hosts: hosts.to(ContainerSpec, "Hosts", (entries) => entries.map(hostsLine)),
  group_add: textOrNumberSet.since("spec").to(ContainerSpec, "Groups"),
  gpus: gpus.specOnly(),
  hostname: text.to(ContainerSpec, "Hostname"),
  healthcheck,
  image: text,
  init: givenBoolean
    .since(7)
    .stack({ merge: (base, over) => base || over })
    .spec({ cast: toBoolean })
    .to(ContainerSpec, "Init"),
  ipc: text.carried(),
  isolation: text.since(5).to(ContainerSpec, "Isolation"),
  labels,
  label_file: labelFiles.specOnly(),
  links: nameSet.unsupported(),
  logging: logging.to(TaskSpec, "LogDriver"),
  mem_limit: size.specOnly().with(useResources),
  mem_reservation: wholeSize.specOnly(),
  memswap_limit: size.since("spec").with(useResources),
  mem_swappiness: wholeSize.since("spec").to(ResourceRequirements, "MemorySwappiness"),
  mac_address: text.unsupported(),
  models: models.composeOnly().ignored(upWarns),
  network_mode: text.carried(),
  networks,
  oom_kill_disable: castBoolean.specOnly(),
  oom_score_adj: integer
    .since(13)
    .stack({ cast: toInteger, decode: undefined })
    .ignored({ stack: "silent" })
    .spec({ cast: toInt64, ...within({ minimum: -1000, maximum: 1000 }) })
    .to(ContainerSpec, "OomScoreAdj"),
  pid: text.schema(json.orNull).carried(),
  pids_limit: int64.specOnly(),
  platform: text.composeOnly(),
  ports: ports.to(EndpointSpec, "Ports"),
  privileged: castBoolean.carried(),
  pull_policy: matching(
    "^(always|never|build|if_not_present|missing|refresh|daily|weekly|every_([0-9]+[wdhms])+)$",
  ).composeOnly(),
  pull_refresh_after: text.spec({ decode: undefined }).specOnly().noEffectInCompose(),
  read_only: castBoolean.to(ContainerSpec, "ReadOnly"),
  /** Docker warns that it ignores this key, but still makes a restart policy from it. */
  restart: text.ignored({ stack: "warning" }),
  runtime: text.specOnly(),
  scale: givenInteger.cast(toInteger).specOnly(),
  secrets: secrets.since(1),
  security_opt: textSet.carried(),
  shm_size: size.stack({ decode: stack.text }).carried(),
  stdin_open: castBoolean.to(ContainerSpec, "OpenStdin"),
  stop_grace_period: givenDuration.to(ContainerSpec, "StopGracePeriod"),
  stop_signal: text.to(ContainerSpec, "StopSignal"),
  storage_opt: specValue(spec.texts, json.type("object")).specOnly(),
  sysctls: labels.to(ContainerSpec, "Sysctls"),
  tmpfs: textOrSet.spec(mergedByName).ignored({ stack: "silent" }),
  tty: castBoolean.to(ContainerSpec, "TTY"),
  ulimits: ulimits.to(ContainerSpec, "Ulimits", convertUlimits),
  use_api_socket: strictBoolean.composeOnly().ignored(upWarns),
  user: text.to(ContainerSpec, "User"),
  userns_mode: text.carried(),
  uts: text.specOnly(),
  volume_driver: new Key<never, never>({
    forbidden:
      "Instead of setting the volume driver on the service, define a volume using the top-level `volumes` option and specify the driver there.",
  }),
  volumes,
  volumes_from: textSet.composeOnly().with({
    forbidden:
      "To share a volume between services, define it using the top-level `volumes` option and reference it from each service that shares it using the service-level `volumes` option.",
  }),
  working_dir: text.to(ContainerSpec, "Dir"),
}

/** The keys that apply only to a service that keeps running. */
const lifecycleKeys = [
  "attach",
  "container_name",
  "deploy",
  "develop",
  "extends",
  "external_links",
  "links",
  "provider",
  "restart",
  "scale",
] as const
const hookKeys = ["pre_start", "post_start", "pre_stop"]
/** The keys that services and jobs have, but a `pre_start` step does not. */
const workloadKeys = ["build", "depends_on", "expose", "healthcheck", "ports", "profiles", "stdin_open", "tty"] as const

const except = <T extends Table, K extends keyof T>(table: T, names: ReadonlyArray<K>) =>
  Object.fromEntries(Object.entries(table).filter(([name]) => !names.includes(name as K))) as Omit<T, K>

/** A `pre_start` step. The order of its first keys is part of a service's hash. */
export const preStartHook = object({
  ...stepKeys,
  ...except(keys, [
    ...lifecycleKeys,
    ...workloadKeys,
    "command",
    "image",
    "user",
    "privileged",
    "working_dir",
    "environment",
  ]),
})

const schedule = object({
  cron: text,
  timezone: text,
  concurrency: oneOf("forbid", "queue"),
  missed_fires: oneOf("one", "skip"),
}).schema(json.required("cron"))

const triggers = object({
  manual: givenBoolean.cast(toBoolean),
  schedule: listOf(textOr("cron", schedule)).noEffectInCompose(),
})

/** The keys of a service or a job. A loaded project has its jobs among its services: see spec/jobs.ts. */
const workload = object(
  {
    ...keys,
    pre_start: listOf(preStartHook).specOnly(),
    post_start: listOf(hook).specOnly(),
    pre_stop: listOf(hook).specOnly(),
    triggers: triggers.specOnly(),
  },
  { extensions: "everywhere" },
)

export const service = workload.stackSchema(json.extensibleSince(7)).specSchema(json.without("triggers"))

export const job = workload
  .specSchema(json.without(...lifecycleKeys, ...hookKeys))
  .specSchema(json.required("triggers"))
