// What a project's services get on a cluster, unless its file says otherwise.

import type { Project } from "../../compose/spec/types.ts"
import { isCheck } from "../../core/model/check.ts"
import type { Mount } from "../../core/model/container-spec.ts"
import { isJobMode, modeOf, replicasOf } from "../../core/model/defaults.ts"
import { mayStopFirstLabel, noRetryLabel } from "../../core/model/labels/project-labels.ts"
import { volumeLabel } from "../../core/model/labels/volume-labels.ts"
import { mountsOf, usesOf } from "../../core/model/mounts.ts"
import type { ServiceSpec } from "../../core/model/service.ts"
import { usesHostNetwork } from "../../core/model/together.ts"
import { needsOneWriter } from "../../scheduler/data/holdings.ts"
import { allowsOverlap } from "../../scheduler/data/sharing.ts"
import { mayFinishLabel } from "../../scheduler/orchestrator/restart-policy.ts"
import { claimsOfSpec } from "../../scheduler/volumes/claims.ts"
import type { PresentService } from "./present.ts"

/**
 * Gives the policy `follow` to each named volume that has none yet. The label goes on the replicated services that
 * write to the volume or, if there are none, on all that mount it.
 */
export function withFollowingVolumes(specs: ReadonlyArray<ServiceSpec>): ReadonlyArray<ServiceSpec> {
  // A check's volume is not labelled if other services mount it, since its home would decide where they run.
  const ofOthers = specs.flatMap((spec) => (isCheck(spec) ? [] : mountsOf(spec).map(({ Source }) => Source)))
  const claims = specs
    .flatMap((spec) => claimsOfSpec(spec).map((claim) => ({ ...claim, spec })))
    .filter(({ spec, mount }) => !isCheck(spec) || !ofOthers.includes(mount.Source))
  const isOwner = ({ spec, isWritable }: (typeof claims)[number]): boolean =>
    modeOf(spec) === "replicated" && isWritable
  const following = claims.filter((claim) => {
    const users = claims.filter(({ name }) => name === claim.name)
    const isDecided = claim.label !== undefined || users.some(({ label }) => label === "stay" || label === "follow")
    // Where a replicated service writes to the volume, jobs and readers get no label, so that they go where the data is
    // and do not influence its home.
    return !isDecided && (isOwner(claim) || !users.some(isOwner))
  })
  return specs.map((spec) => {
    const own = following.filter((claim) => claim.spec === spec)
    const labels = own.map(({ mount }) => [`${volumeLabel}.${mount.Target}`, "follow"])
    return { ...spec, Labels: { ...spec.Labels, ...Object.fromEntries(labels) } }
  })
}

/** Volumes that a service's replicas share on one host, and that nothing would keep in one place on a cluster. */
export function splitVolumes(spec: ServiceSpec, all: ReadonlyArray<ServiceSpec>): ReadonlyArray<Mount> {
  const isPinned = spec.TaskTemplate.Placement?.Constraints?.some((one) => /^\s*node\.(hostname|id)\s*==/.test(one))
  if (modeOf(spec) !== "replicated" || replicasOf(spec) < 2 || isPinned) return []
  const claims = all.flatMap((other) => (isCheck(other) ? [] : claimsOfSpec(other)))
  return usesOf(spec).flatMap(({ mount, kind, volume = "", isWritable, policy }) => {
    const hasHome = claims.some(({ name, label }) => name === volume && label !== "per-node")
    return kind === "named" && isWritable && !volume.includes("{{") && !hasHome && !policy ? mount : []
  })
}

/** Why two tasks of one slot should not run at once; undefined if they can. */
export function whyStopFirst(spec: ServiceSpec, imageHasCheck = false): string | undefined {
  const { TaskTemplate, EndpointSpec } = spec
  const overlaps = allowsOverlap(spec)
  // The overlap label covers volumes, but not devices and other system paths.
  if (usesOf(spec).some(({ mount, kind }) => needsOneWriter(mount) && (!overlaps || kind === "system")))
    return "writable volume"
  if (usesHostNetwork(spec) || EndpointSpec?.Ports?.some(({ PublishMode }) => PublishMode === "host"))
    return "host port"
  // With a limit per node, the new task might find no node while the old one runs.
  if (TaskTemplate.Placement?.MaxReplicas) return "max_replicas_per_node"
  if (overlaps) return undefined
  const [check] = TaskTemplate.ContainerSpec?.Healthcheck?.Test ?? []
  return (check === undefined ? imageHasCheck : check !== "NONE") ? undefined : "no health check"
}

export function withSafeUpdates(spec: ServiceSpec, imageHasCheck = false): ServiceSpec {
  if (isJobMode(modeOf(spec))) return spec
  const Order = spec.UpdateConfig?.Order ?? (whyStopFirst(spec, imageHasCheck) ? "stop-first" : "start-first")
  const { NanoCPUs, MemoryBytes, GenericResources } = spec.TaskTemplate.Resources?.Reservations ?? {}
  const mayLackCapacity = Order === "start-first" && Boolean(NanoCPUs || MemoryBytes || GenericResources?.length)
  return {
    ...spec,
    ...(mayLackCapacity && !spec.UpdateConfig?.Order && { Labels: { ...spec.Labels, [mayStopFirstLabel]: "true" } }),
    UpdateConfig: { Parallelism: 1, FailureAction: "rollback", Order, ...spec.UpdateConfig },
    RollbackConfig: { Parallelism: 1, Order, ...spec.RollbackConfig },
  }
}

/**
 * Lets a service finish if it has `restart: on-failure`, or has no restart policy and nothing that marks it as a
 * server. Docker compose runs a script once, but a swarm would run it every five seconds. With `restart: "no"`, a
 * script is not run again after a failure either.
 */
export function withRestartDefault(
  spec: ServiceSpec,
  key: string,
  { services }: Project,
  present: PresentService | undefined,
): ServiceSpec {
  const { ports, expose, healthcheck, restart } = services.get(key) ?? {}
  const isServer = ports || expose || (healthcheck && !healthcheck.disable && healthcheck.test?.[0] !== "NONE")
  const { TaskTemplate } = spec
  if (isJobMode(modeOf(spec))) return spec
  if (TaskTemplate.RestartPolicy?.Condition === "on-failure")
    return present && lacksOnlyMayFinish(present.spec) ? spec : withMayFinish(spec)
  if (isServer || TaskTemplate.RestartPolicy?.Condition || TaskTemplate.RestartPolicy?.MaxAttempts) return spec
  if (restart === "no") return withMayFinish({ ...spec, Labels: { ...spec.Labels, [noRetryLabel]: "true" } })
  if (TaskTemplate.RestartPolicy) return spec

  // A service that has been running as a server is left alone: a new policy would restart it, and it may be a database.
  if (present && !present.spec.TaskTemplate.RestartPolicy && !present.isLooping) return spec
  return withMayFinish(spec)
}

/**
 * Whether a service has `restart: on-failure` as release 0.5.0 deployed it. Adding the label would restart its tasks.
 */
const lacksOnlyMayFinish = ({ TaskTemplate: { RestartPolicy, ContainerSpec } }: ServiceSpec): boolean =>
  RestartPolicy?.Condition === "on-failure" && !ContainerSpec?.Labels?.[mayFinishLabel]

/** Lets a service end when it exits with 0 by itself, but not when its engine stops it. */
function withMayFinish(spec: ServiceSpec): ServiceSpec {
  const { TaskTemplate } = spec
  const Labels = { ...TaskTemplate.ContainerSpec?.Labels, [mayFinishLabel]: "true" }
  const ContainerSpec = { ...TaskTemplate.ContainerSpec, Labels }
  const RestartPolicy = { ...TaskTemplate.RestartPolicy, Condition: "on-failure" } as const
  return { ...spec, TaskTemplate: { ...TaskTemplate, ContainerSpec, RestartPolicy } }
}
