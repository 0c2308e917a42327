import { CliError } from "../../client/errors.ts"
import { effectiveCapabilities } from "../../core/go/capabilities.ts"
import type { ContainerSpec, EndpointSpec, ServiceMode, ServiceSpec, TaskSpec } from "../../core/model/index.ts"
import { type FlagValues, labels, list, many, text } from "../args/flag.ts"
import { serviceFlags, withFieldOptions } from "./flags.ts"
import { omitEmpty, toMap } from "./options/key-value.ts"
import { parseMount } from "./options/mount.ts"
import { parseNetwork } from "./options/network.ts"
import { parsePort } from "./options/port.ts"
import { parseReference } from "./options/reference.ts"
import {
  hostsLine,
  parseEnv,
  parseExtraHost,
  parseGenericResource,
  parsePreference,
  parseUlimit,
} from "./options/simple-values.ts"
import { healthcheck, restartPolicy, updateConfig } from "./policies.ts"

/** Options of `service create`. */
export const createFlags = {
  ...serviceFlags,
  config: many("config", "Specify configurations to expose to the service", parseReference),
  constraint: list("Placement constraints"),
  "container-label": labels("Container labels"),
  dns: list("Set custom DNS servers"),
  "dns-option": list("Set DNS options"),
  "dns-search": list("Set custom DNS search domains"),
  env: many("list", "Set environment variables", parseEnv, { short: "e" }),
  "env-file": list("Read in a file of environment variables"),
  "generic-resource": many("list", "User defined resources", parseGenericResource),
  group: list("Set one or more supplementary user groups for the container"),
  host: many("list", "Set one or more custom host-to-IP mappings (host:ip)", parseExtraHost),
  label: labels("Service labels", { short: "l" }),
  mode: text('Service mode ("replicated", "global", "replicated-job", "global-job")', { initial: "replicated" }),
  mount: many("mount", "Attach a filesystem mount to the service", parseMount),
  name: text("Service name"),
  network: many("network", "Network attachments", parseNetwork),
  "placement-pref": many("pref", "Add a placement preference", parsePreference),
  publish: many("port", "Publish a port as a node port", parsePort, { short: "p" }),
  secret: many("secret", "Specify secrets to expose to the service", parseReference),
  sysctl: list("Sysctl options"),
  ulimit: many("ulimit", "Ulimit options", parseUlimit),
}

export type CreateFlagValues = FlagValues<typeof createFlags>

interface SpecInput {
  readonly flags: CreateFlagValues
  readonly changed: ReadonlySet<string>
  readonly image: string
  readonly args: ReadonlyArray<string>
  readonly env: ReadonlyArray<string>
}

/** The service spec for the options of `service create`, without networks, secrets and configs. */
export function buildSpec(input: SpecInput): ServiceSpec {
  const { flags, changed } = input
  const mode = buildMode(flags)
  const update = updateConfig("update", flags, changed)
  const rollback = updateConfig("rollback", flags, changed)
  if ((mode.ReplicatedJob ?? mode.GlobalJob) !== undefined && (update ?? rollback) !== undefined) {
    throw new CliError("update and rollback configuration is not supported for jobs")
  }
  const restart = restartPolicy(flags, changed)
  const task: TaskSpec = {
    ContainerSpec: buildContainer(input),
    Resources: { Limits: {}, Reservations: omitEmpty({ GenericResources: flags["generic-resource"] }) },
    ...(restart !== undefined && { RestartPolicy: restart }),
    Placement: omitEmpty({
      Constraints: flags.constraint,
      Preferences: flags["placement-pref"],
    }),
    ...(flags["log-driver"] !== "" && {
      LogDriver: { Name: flags["log-driver"], ...omitEmpty({ Options: toMap(flags["log-opt"]) }) },
    }),
    ForceUpdate: 0,
  }
  return {
    Name: flags.name,
    Labels: toMap(flags.label),
    TaskTemplate: withFieldOptions(task, flags, changed),
    Mode: mode,
    ...(update !== undefined && { UpdateConfig: update }),
    ...(rollback !== undefined && { RollbackConfig: rollback }),
    EndpointSpec: buildEndpoint(flags),
  }
}

function buildContainer({ flags, image, args, env }: SpecInput): ContainerSpec {
  const caps = effectiveCapabilities({ add: flags["cap-add"], drop: flags["cap-drop"] })
  return {
    ...omitEmpty({
      Image: image,
      Labels: toMap(flags["container-label"]),
      Command: flags.entrypoint,
      Args: args,
      Env: env,
      Groups: flags.group,
      Mounts: flags.mount,
      Hosts: flags.host.map(hostsLine),
      Healthcheck: healthcheck(flags),
      Sysctls: toMap(flags.sysctl),
      CapabilityAdd: caps.add,
      CapabilityDrop: caps.drop,
      Ulimits: flags.ulimit,
    }),
    Init: false,
    DNSConfig: omitEmpty({ Nameservers: flags.dns, Search: flags["dns-search"], Options: flags["dns-option"] }),
  }
}

/** Builds the endpoint. The engine validates its mode. */
const buildEndpoint = (flags: CreateFlagValues): EndpointSpec => ({
  Mode: (flags["endpoint-mode"] === "" ? "vip" : flags["endpoint-mode"].toLowerCase()) as "vip",
  ...omitEmpty({ Ports: flags.publish.flat() }),
})

function buildMode(flags: CreateFlagValues): ServiceMode {
  const { mode, replicas, "max-concurrent": concurrent, "replicas-max-per-node": perNode = 0 } = flags
  const isGlobal = mode === "global" || mode === "global-job"
  if (isGlobal && replicas !== undefined)
    throw new CliError("replicas can only be used with replicated or replicated-job mode")
  if (isGlobal && perNode > 0)
    throw new CliError("replicas-max-per-node can only be used with replicated or replicated-job mode")
  if (mode !== "replicated-job" && concurrent !== undefined)
    throw new CliError("max-concurrent can only be used with replicated-job mode")
  switch (mode) {
    case "replicated":
      return { Replicated: replicas === undefined ? {} : { Replicas: replicas } }
    case "global":
      return { Global: {} }
    case "global-job":
      return { GlobalJob: {} }
    case "replicated-job": {
      const atOnce = concurrent ?? replicas
      return {
        ReplicatedJob: {
          ...(atOnce !== undefined && { MaxConcurrent: atOnce }),
          ...(replicas !== undefined && { TotalCompletions: replicas }),
        },
      }
    }
    default:
      throw new CliError(`Unknown mode: ${mode}, only replicated and global supported`)
  }
}
