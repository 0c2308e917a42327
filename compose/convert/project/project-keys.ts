import * as Result from "effect/Result"
import { absolutePath } from "../../../core/client-path.ts"
import { zoneOfAbbreviation } from "../../../core/cron.ts"
import { asksForCheck } from "../../../core/model/check.ts"
import { modeOf } from "../../../core/model/defaults.ts"
import { isRunOnce } from "../../../core/model/labels/values/dependencies.ts"
import type { ServiceSpec } from "../../../core/model/service.ts"
import type { ProjectSource, ReadFile } from "../../load.ts"
import { triggeredJobs } from "../../spec/jobs.ts"
import { startOrder } from "../../spec/start-order.ts"
import { type ConvertContext, descope, scope } from "../context.ts"
import { convertRestart } from "../deploy.ts"
import { withContainerKeys } from "./container-keys.ts"
import { withDependencies, withRoles } from "./dependencies.ts"
import { withHooks, withInitJobs } from "./hooks.ts"
import { withTriggers } from "./jobs.ts"
import { withMountOptions } from "./mount-options.ts"
import { checkNetworks } from "./restrictions.ts"
import { type Remarks, ServiceKeys } from "./service-keys.ts"
import type { DroppedKey, StackTarget } from "./target.ts"

export interface ProjectServices {
  readonly services: ReadonlyArray<ServiceSpec>
  readonly dropped: ReadonlyArray<DroppedKey>
  readonly notes: ReadonlyArray<string>
}

/**
 * Adds the keys of a project that a service's spec has no fields for, as far as the cluster can honour them. The
 * services are returned in the order of their dependencies, because none may be updated before those that it will wait
 * for.
 */
export function withProjectKeys(
  specs: ReadonlyArray<ServiceSpec>,
  context: ConvertContext,
  { project, directory }: ProjectSource,
  target: StackTarget | undefined,
): ProjectServices {
  const { namespace, config } = context
  const remarks: Remarks = { dropped: [], notes: [] }
  const readFile: ReadFile = (path) => context.readFile(absolutePath(directory, path))
  const byName = new Map(specs.map((spec) => [spec.Name, spec]))
  const jobs = triggeredJobs(project)
  const labelled = startOrder(config).flatMap((name) => {
    const plain = byName.get(scope(namespace, name))
    const service = project.services.get(name)
    if (plain === undefined || service === undefined) return []
    const keys = new ServiceKeys(name, service, plain, target, remarks)
    const spec = withHooks(
      withContainerKeys(withMountOptions(withRestartKey(plain, service.restart), keys), keys, project, readFile),
      keys,
    )
    adviseOn(keys, spec)
    checkNetworks(keys, context)
    for (const network of service.networks?.keys() ?? [])
      if (project.networks.get(network)?.enable_ipv4 === false)
        keys.refuse(`networks.${network}.enable_ipv4`, "an overlay network always has IPv4")
    const ordered = withDependencies(spec, keys, { namespace, project, target })
    return jobs.includes(name)
      ? withTriggers(ordered, name, service, context, target)
      : withInitJobs(ordered, keys, target)
  })
  const services = withRoles(labelled)
  for (const spec of services) {
    const name = descope(namespace, spec.Name)
    const { restart, deploy } = project.services.get(name) ?? {}
    if (restart === "no" && !deploy?.restart_policy && !isRunOnce(spec) && !asksForCheck(spec.Labels)) {
      const reason = 'tasks that exit are replaced. To prevent that, set deploy.restart_policy.condition to "none"'
      remarks.dropped.push({ service: name, key: "restart", reason })
    }
  }
  return { services, ...remarks }
}

/** Takes the condition from `restart` if `restart_policy` has none, as Compose does. */
function withRestartKey(spec: ServiceSpec, restart = ""): ServiceSpec {
  const { TaskTemplate } = spec
  const own = TaskTemplate.RestartPolicy
  const fromKey = Result.getOrUndefined(convertRestart(restart))
  if (own === undefined || own.Condition || fromKey === undefined) return spec
  return {
    ...spec,
    TaskTemplate: {
      ...TaskTemplate,
      RestartPolicy: { ...own, ...fromKey, ...(own.MaxAttempts && { MaxAttempts: own.MaxAttempts }) },
    },
  }
}

/** Drops, refuses or adds a note about the keys that cannot mean on a cluster what they mean on one host. */
function adviseOn(keys: ServiceKeys, spec: ServiceSpec): void {
  const { service, candidates } = keys
  const { timezone = "" } = service.triggers?.schedule?.[0] ?? {}
  const zone = zoneOfAbbreviation(timezone)
  if (zone !== undefined)
    keys.note(
      `runs by the time of ${zone}, which is what ${timezone} stands for. Name the zone that you mean, as in Europe/London`,
    )
  if ((service.storage_opt?.size ?? 0) > 0) keys.refuse("storage_opt", "a service has no storage options")
  if (service.container_name !== undefined)
    keys.drop(
      "container_name",
      "Swarm names the containers. Use the service's name, or add the name to its network's aliases",
    )
  if (service.volumes_from !== undefined)
    keys.drop(
      "volumes_from",
      "tasks may run on different nodes. Mount a named volume in both services, and place them on one node",
    )
  if (modeOf(spec).startsWith("global") && candidates.nodes.length < candidates.all.length)
    keys.note(
      `runs on ${candidates.nodes.length} of ${candidates.all.length} nodes: the others lack or do not allow what it needs`,
    )
}
