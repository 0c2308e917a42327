// Lets nodes create the missing source of a bind mount, as docker compose does. A swarm would reject the task.

import { createsHostPath } from "../../compose/engine/mounts.ts"
import type { Mount } from "../../core/model/container-spec.ts"
import { pathKey } from "../../core/model/data/project-files.ts"
import { modeOf } from "../../core/model/defaults.ts"
import { constraintFor } from "../../core/model/in-place.ts"
import { createPathLabel } from "../../core/model/labels/project-labels.ts"
import { volumeLabel } from "../../core/model/labels/volume-labels.ts"
import { anchorTarget, mountsOf, usesOf } from "../../core/model/mounts.ts"
import type { ServiceSpec } from "../../core/model/service.ts"
import { scope } from "../../core/model/stack.ts"
import type { DeployableProject } from "./load.ts"
import { mayHaveRun, type PresentService } from "./present.ts"

/** The name of the anchor for a folder of the node. */
export const anchorOf = (namespace: string, folder: string): string => scope(namespace, `host-${pathKey(folder)}`)

/**
 * Lets nodes create a service's absolute paths. On another node, a service would then start on an empty folder. So the
 * users of a writable folder mount an "anchor": an empty volume with the policy `stay`, which keeps them on one node.
 * Global and pinned services need none, and neither does a `per-node` mount or a path of a checkout in place.
 */
export function withHostFolders(
  spec: ServiceSpec,
  { binds, checkout }: DeployableProject,
  namespace: string,
  present: ReadonlyArray<PresentService>,
): ServiceSpec {
  const labels: Record<string, string> = {}
  const anchors = new Map<string, Mount>()
  const deployed = present.flatMap((service) => (service.spec.Name === spec.Name ? mountsOf(service.spec) : []))
  // The checkout's constraint does not count as pinning: a service in place may share an absolute path with one that is
  // not constrained, so both need the anchor.
  const constraints = (spec.TaskTemplate.Placement?.Constraints ?? []).filter(
    (text) => !checkout || text !== constraintFor(checkout),
  )
  const isPlaced =
    modeOf(spec).startsWith("global") || constraints.some((text) => /^\s*node\.(hostname|id)\s*==/.test(text))

  for (const { mount, kind, hostPath, isWritable, policy } of usesOf(spec)) {
    const { Source = "", Target = "" } = mount
    const users = binds.filter(({ source, isOfProject }) => source === hostPath && !isOfProject)
    const mayCreate = users.some(({ mount }) => mount.target === Target && createsHostPath(mount))
    const target = anchorTarget(Source)
    // A system path is never created, because a folder in its place would break the host. The exception is one that is
    // already deployed with an anchor, since dropping that would restart the tasks.
    const isSystem = kind === "system" && !deployed.some((other) => other.Target === target)
    if (!mayCreate || isSystem || present.some((service) => needsExisting(service, Source))) continue
    labels[createPathLabel + Target] = "true"

    if (users.some(({ inPlaceAs }) => inPlaceAs)) continue
    if (isPlaced || users.every(({ mount }) => mount.read_only) || policy === "per-node") continue
    anchors.set(target, {
      Type: "volume",
      Source: anchorOf(namespace, Source),
      Target: target,
      ...(!isWritable && { ReadOnly: true }),
    })
    labels[`${volumeLabel}.${target}`] = "stay"
  }

  if (Object.keys(labels).length === 0) return spec
  const ContainerSpec = { ...spec.TaskTemplate.ContainerSpec, Mounts: [...mountsOf(spec), ...anchors.values()] }
  return { ...spec, Labels: { ...spec.Labels, ...labels }, TaskTemplate: { ...spec.TaskTemplate, ContainerSpec } }
}

/**
 * Whether a deployed service may have run with this path while nodes could not create it. The path must then stay
 * uncreated, because only its existence leads the service to the node with its data.
 */
const needsExisting = (service: PresentService, source: string): boolean =>
  mayHaveRun(service) &&
  mountsOf(service.spec).some(
    ({ Source, Target }) => Source === source && !service.spec.Labels?.[createPathLabel + Target],
  )
