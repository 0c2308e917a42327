// Says which services stop with a node, because they wait for their data there.

import * as api from "../../client/api/index.ts"
import { imageOf } from "../../client/deploy/convert.ts"
import { ifAnswered } from "../../client/errors.ts"
import { taggedImage } from "../../core/image-name.ts"
import { modeOf } from "../../core/model/defaults.ts"
import { anchorTarget, imageVolume, type MountUse, useOf, usesOf } from "../../core/model/mounts.ts"
import type { ServiceSpec } from "../../core/model/service.ts"
import { descope, stackNameOf } from "../../core/model/stack.ts"
import { connectedTo, tiesBetween } from "../../core/model/together.ts"
import { volumeLabel } from "../../core/model/volume-labels.ts"
import type { Deployed } from "../../nodes/protocol/release.ts"
import { constraintsOf, nodeMatches } from "../../scheduler/placement/constraint.ts"
import type { Cli } from "../cli.ts"
import { stackFilter } from "../stack/namespace.ts"
import { linesOf } from "../stack/output.ts"
import { tagOf } from "./held-tags.ts"
import { findOnNodes } from "./moved-tags.ts"
import type { BuiltDeployment } from "./shipments.ts"

/**
 * Prints one line about what is new. Call it after the release, when a node has pulled each image and knows its volumes.
 *
 * @param isComplete - Also repeats what earlier deploys have said.
 */
export async function showWaiting(
  cli: Cli,
  built: BuiltDeployment,
  { Steps }: Deployed,
  isComplete = false,
): Promise<void> {
  const { specs, nodes, namespace } = built
  // A deploy that has failed has not come this far.
  const deployed = isComplete || !built.hasWorked ? [] : built.deployed
  const isKept = (name: string): boolean => Steps.some((step) => step.Name === name && step.Action === "keep")
  // A service that is constrained to one node cannot fail over with any label.
  const isPinned = ({ TaskTemplate }: ServiceSpec): boolean =>
    nodes.length > 1 && nodes.filter((node) => nodeMatches(constraintsOf(TaskTemplate), node)).length < 2
  const mayFailOver = (spec: ServiceSpec): boolean => modeOf(spec) === "replicated" && !isPinned(spec)
  const candidates = specs.services.filter((spec) => mayFailOver(spec) && !(deployed.length > 0 && isKept(spec.Name)))
  if (candidates.length === 0) return

  const declaredBy = await declaredVolumes(cli, built, candidates)
  const dataNow = (spec: ServiceSpec) =>
    awaitedData(spec, declaredBy(spec) ?? recordedTargets(built, spec), specs.services, built)
  const dataBefore = (spec: ServiceSpec) => awaitedData(spec, recordedTargets(built, spec), deployed, built)

  const phrases = specs.services.filter(mayFailOver).flatMap((spec) => {
    const before = deployed.find(({ Name }) => Name === spec.Name)
    const known = before ? neededBy(before, deployed, dataBefore) : []
    const awaited = neededBy(spec, specs.services, dataNow)
    const isNews = awaited.some((name) => !known.includes(name))

    const mayDeclare = !declaredBy(spec) && !before && spec.Labels?.[volumeLabel] !== "per-node"
    const data = [...(isNews ? awaited : []), ...(mayDeclare ? ["any volume that its image declares"] : [])]
    return data.length > 0 ? `${descope(namespace, spec.Name)} waits for ${data.join(", ")}` : []
  })
  if (phrases.length === 0) return
  const advice = `To let a service fail over without its data, add "${volumeLabel}: per-node" to its deploy.labels`
  cli.err(linesOf([`If its node is lost, ${phrases.join("; ")}. ${advice}`]))
}

/** A service's own data. One without any is of no use until its group is back, so it waits for those that have some. */
function neededBy(
  spec: ServiceSpec,
  stack: ReadonlyArray<ServiceSpec>,
  dataOf: (spec: ServiceSpec) => ReadonlyArray<string>,
): ReadonlyArray<string> {
  const own = dataOf(spec)
  if (own.length > 0) return own
  const group = connectedTo(spec, (member) =>
    stack.filter((other) => tiesBetween(member, other).some(({ isFirm }) => isFirm)),
  )
  return group
    .filter((member) => dataOf(member).length > 0)
    .map((member) => descope(stackNameOf(member) ?? "", member.Name))
}

/** Looks up the images of these services. A service's volumes are undefined if neither the builder nor a node has its image. */
async function declaredVolumes(
  cli: Cli,
  { inspected, namespace, nodes }: BuiltDeployment,
  specs: ReadonlyArray<ServiceSpec>,
): Promise<(spec: ServiceSpec) => ReadonlyArray<string> | undefined> {
  // A node knows an image that it has pulled by digest only under that digest.
  const services = (await ifAnswered(api.listServices(cli.engine, { filters: [stackFilter(namespace)] }))) ?? []
  const pulledAs = (spec: ServiceSpec): string => {
    const present = services.find(({ Spec }) => Spec.Name === spec.Name && tagOf(Spec) === taggedImage(imageOf(spec)))
    return imageOf(present?.Spec ?? spec)
  }

  const builtAs = ({ Name }: ServiceSpec) => inspected.get(descope(namespace, Name))
  const pulled = await findOnNodes(cli, specs.filter((spec) => !builtAs(spec)).map(pulledAs), nodes)
  return (spec) => {
    const image = builtAs(spec)
    return image ? Object.keys(image.Config?.Volumes ?? {}) : pulled.get(pulledAs(spec))?.Volumes
  }
}

/** The anonymous volumes that a service had before this deploy. Those of a release that was undone do not count. */
function recordedTargets({ volumes, deployed }: BuiltDeployment, { Name }: ServiceSpec): ReadonlyArray<string> {
  const [image = ""] = deployed.filter((spec) => spec.Name === Name).map(imageOf)
  return volumes.flatMap(({ Origin }) => {
    if (Origin?.Kind !== "anonymous" || Origin.Service !== Name) return []
    return (Origin.Images?.includes(image) ?? true) ? Origin.Target : []
  })
}

/** The volumes by name, and other data by its path. `declared`: the volumes of the image. `stack`: all its services. */
function awaitedData(
  spec: ServiceSpec,
  declared: ReadonlyArray<string>,
  stack: ReadonlyArray<ServiceSpec>,
  { volumes }: BuiltDeployment,
): ReadonlyArray<string> {
  const own = usesOf(spec)
  const ofImage = declared.map((path) => useOf(imageVolume(`/${path}`), spec))
  const unmounted = ofImage.filter(({ target }) => !own.some((use) => use.target === target))

  const nameIfAwaited = ({ kind, volume = "", target, isDisposable, isWritable }: MountUse): string | false => {
    switch (kind) {
      case "anonymous":
        return !isDisposable && target
      case "path": {
        // At a volume of the image, it counts as written from the start.
        const isWritten = volumes.some(({ Name, Origin }) => (Origin?.Kind === "path" ? Origin.Path : Name) === volume)
        return (isWritten || (isWritable && ofImage.some((use) => use.target === target))) && target
      }
      case "named": {
        // One service's label counts for all that share the volume.
        const policies = stack.flatMap(usesOf).flatMap((use) => (use.volume === volume && use.policy) || [])
        const recorded = volumes.flatMap(({ Name, Policy }) => (Name === volume ? Policy : []))
        return [...policies, ...recorded].some((policy) => policy !== "per-node") && volume
      }
      case "host":
        return own.some((use) => use.target === anchorTarget(volume)) && volume
      default:
        return false
    }
  }
  const bound = [...own, ...unmounted].filter(({ policy }) => policy !== "per-node")
  return [...new Set(bound.flatMap((use) => nameIfAwaited(use) || []))]
}
