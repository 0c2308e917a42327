// Finds the services that stay down while a node is down, because their data is on it.

import { taggedImage } from "../../../core/image-name.ts"
import { needsItsData } from "../../../core/model/data/servers.ts"
import { modeOf } from "../../../core/model/defaults.ts"
import { inPlaceLabel } from "../../../core/model/in-place.ts"
import { volumeLabel } from "../../../core/model/labels/volume-labels.ts"
import type { ServiceSpec } from "../../../core/model/service.ts"
import { descope } from "../../../core/model/stack.ts"
import type { Deployed } from "../../../nodes/protocol/release.ts"
import { awaitedData, neededBy } from "../../../scheduler/data/awaited.ts"
import { constraintsOf, nodeMatches } from "../../../scheduler/placement/constraint.ts"
import * as api from "../../api/index.ts"
import { ifAnswered } from "../../errors.ts"
import { stackFilter } from "../../release/namespace.ts"
import { imageOf } from "../convert.ts"
import type { BuiltDeployment } from "../deployment.ts"
import type { DataWait, Deployer } from "../events.ts"
import { tagOf } from "../images/held-tags.ts"
import { findOnNodes } from "../images/moved-tags.ts"

/**
 * Finds the services that now depend on one node's data, and did not before this deploy. Call it after the release,
 * when a node has pulled each image and knows its volumes.
 *
 * @param isComplete - Also includes the services that earlier deploys have reported.
 */
export async function findDataWaits(
  caller: Deployer,
  built: BuiltDeployment,
  { Steps }: Deployed,
  isComplete = false,
): Promise<ReadonlyArray<DataWait>> {
  const { specs, nodes, namespace } = built
  // Until a release has worked, all waits count as new, because a failed deploy does not report them.
  const deployed = isComplete || !built.hasWorked ? [] : built.deployed
  const isKept = (name: string): boolean => Steps.some((step) => step.Name === name && step.Action === "keep")
  // A service that is constrained to one node cannot fail over with any label.
  const isPinned = ({ TaskTemplate }: ServiceSpec): boolean =>
    nodes.length > 1 && nodes.filter((node) => nodeMatches(constraintsOf(TaskTemplate), node)).length < 2
  const mayFailOver = (spec: ServiceSpec): boolean =>
    modeOf(spec) === "replicated" && !isPinned(spec) && !spec.Labels?.[inPlaceLabel]
  const candidates = specs.services.filter((spec) => mayFailOver(spec) && !(deployed.length > 0 && isKept(spec.Name)))
  if (candidates.length === 0) return []

  const declaredBy = await declaredVolumes(caller, built, candidates)
  const dataNow = (spec: ServiceSpec) =>
    awaitedData(spec, declaredBy(spec) ?? recordedTargets(built, spec), specs.services, built.volumes)
  const dataBefore = (spec: ServiceSpec) => awaitedData(spec, recordedTargets(built, spec), deployed, built.volumes)

  return specs.services.filter(mayFailOver).flatMap((spec) => {
    const before = deployed.find(({ Name }) => Name === spec.Name)
    const known = before ? neededBy(before, deployed, dataBefore) : []
    const awaited = neededBy(spec, specs.services, dataNow)
    const isNews = awaited.some((name) => !known.includes(name))

    const mayDeclare = !declaredBy(spec) && !before && spec.Labels?.[volumeLabel] !== "per-node"
    const data = isNews ? awaited : []

    return isNews || mayDeclare
      ? {
          key: descope(namespace, spec.Name),
          data,
          mayDeclare,
          isDatabase: needsItsData(spec),
        }
      : []
  })
}

/**
 * Returns a function that gives the volumes that a service's image declares, or undefined if neither the builder nor a
 * node has the image.
 */
async function declaredVolumes(
  caller: Deployer,
  { inspected, namespace, nodes }: BuiltDeployment,
  specs: ReadonlyArray<ServiceSpec>,
): Promise<(spec: ServiceSpec) => ReadonlyArray<string> | undefined> {
  // A node knows an image that it has pulled by digest only under that digest.
  const services = (await ifAnswered(api.listServices(caller.engine, { filters: [stackFilter(namespace)] }))) ?? []
  const pulledAs = (spec: ServiceSpec): string => {
    const present = services.find(({ Spec }) => Spec.Name === spec.Name && tagOf(Spec) === taggedImage(imageOf(spec)))
    return imageOf(present?.Spec ?? spec)
  }

  const builtAs = ({ Name }: ServiceSpec) => inspected.get(descope(namespace, Name))
  const pulled = await findOnNodes(caller, specs.filter((spec) => !builtAs(spec)).map(pulledAs), nodes)
  return (spec) => {
    const image = builtAs(spec)
    return image ? Object.keys(image.Config?.Volumes ?? {}) : pulled.get(pulledAs(spec))?.Volumes
  }
}

/**
 * The targets of the anonymous volumes that a service had before this deploy. Those of a release that was undone do not
 * count.
 */
function recordedTargets({ volumes, deployed }: BuiltDeployment, { Name }: ServiceSpec): ReadonlyArray<string> {
  const [image = ""] = deployed.filter((spec) => spec.Name === Name).map(imageOf)
  return volumes.flatMap(({ Origin }) => {
    if (Origin?.Kind !== "anonymous" || Origin.Service !== Name) return []
    return (Origin.Images?.includes(image) ?? true) ? Origin.Target : []
  })
}
