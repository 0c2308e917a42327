import { CliError } from "../../client/errors.ts"
import { updateCapabilities } from "../../core/go/capabilities.ts"
import type {
  ContainerSpec,
  EndpointSpec,
  ResourceRequirements,
  ServiceMode,
  ServiceSpec,
  TaskSpec,
} from "../../core/model/index.ts"
import type { FlagValues } from "../args/flag.ts"
import { withFieldOptions } from "./flags.ts"
import {
  editDns,
  editEnv,
  editGenericResources,
  editHosts,
  editMap,
  editMounts,
  editPorts,
  editPreferences,
  editSorted,
  editUlimits,
} from "./options/edit.ts"
import { omitEmpty, omitEmptyLists, toMap } from "./options/key-value.ts"
import { hostsLine } from "./options/simple-values.ts"
import { healthcheck, restartPolicy, updateConfig } from "./policies.ts"
import type { updateFlags } from "./update-flags.ts"

export type UpdateFlagValues = FlagValues<typeof updateFlags>

/** Options and arguments of `service update`. */
export class Change {
  readonly flags: UpdateFlagValues
  readonly #changed: ReadonlySet<string>

  constructor(flags: UpdateFlagValues, changed: ReadonlySet<string>) {
    this.flags = flags
    this.#changed = changed
  }

  get names(): ReadonlySet<string> {
    return this.#changed
  }

  /** Whether any of the options was given. */
  has(...names: ReadonlyArray<keyof UpdateFlagValues>): boolean {
    return names.some((name) => this.#changed.has(name))
  }
}

/** The result of `fields` if `given` is true, and otherwise an empty object. */
const when = <A extends object>(given: boolean, fields: () => A): A | Record<never, never> => (given ? fields() : {})

/** The updated spec. Networks, secrets and configs need the cluster and are updated later. */
export function changeSpec(spec: ServiceSpec, change: Change): ServiceSpec {
  const { flags } = change
  const update = updateConfig("update", flags, change.names, spec.UpdateConfig)
  const rollback = updateConfig("rollback", flags, change.names, spec.RollbackConfig)
  return {
    ...spec,
    ...when(change.has("label-add", "label-rm"), () => ({
      Labels: editMap(spec.Labels, flags["label-add"], flags["label-rm"]),
    })),
    TaskTemplate: withFieldOptions(changeTask(spec.TaskTemplate, change), flags, change.names),
    ...when(change.has("replicas"), () => ({ Mode: changeReplicas(spec.Mode, flags.replicas ?? 0) })),
    ...(update !== undefined && { UpdateConfig: update }),
    ...(rollback !== undefined && { RollbackConfig: rollback }),
    ...when(change.has("endpoint-mode", "publish-add", "publish-rm"), () => ({
      EndpointSpec: changeEndpoint(spec.EndpointSpec, change),
    })),
  }
}

function changeTask(task: TaskSpec, change: Change): TaskSpec {
  const { flags } = change
  const restart = restartPolicy(flags, change.names, task.RestartPolicy)
  return {
    ...task,
    ContainerSpec: omitEmptyLists(changeContainer(task.ContainerSpec ?? {}, change)),
    ...changeResources(task.Resources, change),
    ...(restart !== undefined && { RestartPolicy: restart }),
    ...changePlacement(task, change),
    ...when(change.has("log-driver"), () => ({
      LogDriver: { Name: flags["log-driver"], ...omitEmpty({ Options: toMap(flags["log-opt"]) }) },
    })),
    ...when(flags.force, () => ({ ForceUpdate: (task.ForceUpdate ?? 0) + 1 })),
  }
}

function changePlacement({ Placement: placement }: TaskSpec, change: Change): Pick<TaskSpec, "Placement"> {
  const { flags } = change
  const fields = {
    ...when(change.has("constraint-add", "constraint-rm"), () => ({
      Constraints: editSorted(placement?.Constraints ?? [], flags["constraint-add"], flags["constraint-rm"]),
    })),
    ...when(change.has("placement-pref-add", "placement-pref-rm"), () => ({
      Preferences: editPreferences(
        placement?.Preferences ?? [],
        flags["placement-pref-add"],
        flags["placement-pref-rm"],
      ),
    })),
  }
  return Object.keys(fields).length === 0 ? {} : { Placement: omitEmptyLists({ ...placement, ...fields }) }
}

function changeResources(resources: ResourceRequirements | undefined, change: Change): Pick<TaskSpec, "Resources"> {
  const { flags } = change
  const reservations = {
    ...when(change.has("generic-resource-add", "generic-resource-rm"), () => ({
      GenericResources: editGenericResources(
        resources?.Reservations?.GenericResources ?? [],
        flags["generic-resource-add"],
        flags["generic-resource-rm"],
      ),
    })),
  }
  // As in docker, both Limits and Reservations are sent if an option sets either.
  if (![...change.names].some((name) => /^(limit|reserve|generic-resource)-/.test(name))) return {}
  return {
    Resources: {
      ...resources,
      Limits: { ...resources?.Limits },
      Reservations: { ...resources?.Reservations, ...reservations },
    },
  }
}

function changeContainer(container: ContainerSpec, change: Change): ContainerSpec {
  const { flags } = change
  return {
    ...container,
    ...changeProcess(container, change),
    ...when(change.has("container-label-add", "container-label-rm"), () => ({
      Labels: editMap(container.Labels, flags["container-label-add"], flags["container-label-rm"]),
    })),
    ...when(change.has("mount-add", "mount-rm"), () => ({
      Mounts: editMounts(container.Mounts ?? [], flags["mount-add"], flags["mount-rm"]),
    })),
    ...when(change.has("sysctl-add", "sysctl-rm"), () => ({
      Sysctls: editMap(container.Sysctls, flags["sysctl-add"], flags["sysctl-rm"]),
    })),
    ...when(change.has("ulimit-add", "ulimit-rm"), () => ({
      Ulimits: editUlimits(container.Ulimits ?? [], flags["ulimit-add"], flags["ulimit-rm"]),
    })),
    ...when(change.has("host-add", "host-rm"), () => ({
      Hosts: editHosts(container.Hosts ?? [], flags["host-add"].map(hostsLine), flags["host-rm"]),
    })),
    ...when(
      change.has("dns-add", "dns-rm", "dns-search-add", "dns-search-rm", "dns-option-add", "dns-option-rm"),
      () => ({
        DNSConfig: editDns(container.DNSConfig ?? {}, {
          Nameservers: [flags["dns-add"], flags["dns-rm"]],
          Search: [flags["dns-search-add"], flags["dns-search-rm"]],
          Options: [flags["dns-option-add"], flags["dns-option-rm"]],
        }),
      }),
    ),
    ...when(change.has("cap-add", "cap-drop"), () => changeCapabilities(container, change)),
    ...changeHealth(container, change),
  }
}

/** Applies the options for the image, command line, environment and groups. */
function changeProcess(container: ContainerSpec, change: Change): ContainerSpec {
  const { flags } = change
  return {
    ...when(change.has("image"), () => ({ Image: flags.image })),
    ...when(change.has("args"), () => ({ Args: flags.args ?? [] })),
    ...when(change.has("entrypoint"), () => ({ Command: flags.entrypoint ?? [] })),
    ...when(change.has("env-add", "env-rm"), () => ({
      Env: editEnv(container.Env ?? [], flags["env-add"], flags["env-rm"]),
    })),
    ...when(change.has("group-add", "group-rm"), () => ({
      Groups: editSorted(container.Groups ?? [], flags["group-add"], flags["group-rm"]),
    })),
  }
}

/** Applies --cap-add and --cap-drop. An added capability is no longer dropped, and the other way round. */
function changeCapabilities(container: ContainerSpec, { flags }: Change): ContainerSpec {
  const present = { add: container.CapabilityAdd ?? [], drop: container.CapabilityDrop ?? [] }
  const { add, drop } = updateCapabilities(present, { add: flags["cap-add"], drop: flags["cap-drop"] })
  return { CapabilityAdd: add, CapabilityDrop: drop }
}

function changeHealth(container: ContainerSpec, { flags }: Change): Pick<ContainerSpec, "Healthcheck"> {
  const check = healthcheck(flags)
  if (check === undefined) return {}
  if (flags["no-healthcheck"]) return { Healthcheck: check }
  const previous = container.Healthcheck?.Test?.[0] === "NONE" ? {} : container.Healthcheck
  return { Healthcheck: { ...previous, ...check } }
}

function changeEndpoint(endpoint: EndpointSpec | undefined, change: Change): EndpointSpec {
  const { flags } = change
  return {
    ...endpoint,
    // The engine validates this value.
    ...when(change.has("endpoint-mode"), () => ({ Mode: flags["endpoint-mode"] as "vip" })),
    ...when(change.has("publish-add", "publish-rm"), () => ({
      Ports: editPorts(endpoint?.Ports ?? [], flags["publish-add"].flat(), flags["publish-rm"].flat()),
    })),
  }
}

function changeReplicas(mode: ServiceMode | undefined, replicas: number): ServiceMode {
  if (mode?.Replicated === undefined) throw new CliError("replicas can only be used with replicated mode")
  return { Replicated: { ...mode.Replicated, Replicas: replicas } }
}
