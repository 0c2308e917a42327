// Determines which data a project's service would wait for if its node were lost.

import { replicasOf } from "../../core/model/defaults.ts"
import { hasTriggers } from "../../core/model/labels/values/triggers.ts"
import { anchorTarget, imageVolume, type MountUse, useOf, usesOf } from "../../core/model/mounts.ts"
import type { ServiceSpec } from "../../core/model/service.ts"
import { descope, stackNameOf } from "../../core/model/stack.ts"
import { connectedTo, tiesBetween } from "../../core/model/together.ts"
import { boundClaims } from "../volumes/claims.ts"
import type { ShownVolume } from "../volumes/view.ts"

/**
 * The data that a service would wait for: volumes by name, and other data by its path. `declared`: the volumes of the
 * image. `stack`: all its services.
 */
export function awaitedData(
  spec: ServiceSpec,
  declared: ReadonlyArray<string>,
  stack: ReadonlyArray<ServiceSpec>,
  volumes: ReadonlyArray<ShownVolume>,
): ReadonlyArray<string> {
  const own = usesOf(spec)
  const ofImage = declared.map((path) => useOf(imageVolume(`/${path}`), spec))
  const unmounted = ofImage.filter(({ target }) => !own.some((use) => use.target === target))

  const nameIfAwaited = ({ kind, volume = "", target, isDisposable, isWritable }: MountUse): string | false => {
    switch (kind) {
      case "anonymous":
        return !isDisposable && target
      case "path": {
        // A project path counts if it was written to, or if it is mounted writable where the image declares a volume.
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
        return pinningAnchors(spec, stack, volumes).some((use) => use.target === anchorTarget(volume)) && volume
      default:
        return false
    }
  }
  const bound = [...own, ...unmounted].filter(({ policy }) => policy !== "per-node")
  return [...new Set(bound.flatMap((use) => nameIfAwaited(use) || []))]
}

/**
 * The mounts that keep all replicas of a service on one node, because their volume has a home or will get one from a
 * service that starts now. A service with several replicas gives a volume no home: they spread over the nodes.
 * Scheduled jobs and services without replicas start too late to give it one first.
 */
export function pinningMounts(
  spec: ServiceSpec,
  stack: ReadonlyArray<ServiceSpec>,
  volumes: ReadonlyArray<ShownVolume>,
): ReadonlyArray<MountUse> {
  const withHome = volumes
    .filter(({ Home, Policy }) => Home !== undefined && Policy !== "per-node")
    .map(({ Name, Origin }) => (Origin?.Kind === "path" ? Origin.Path : Name))
  const startsNow = (other: ServiceSpec): boolean => !hasTriggers(other) && replicasOf(other) > 0
  const claimed = [spec, ...stack.filter(startsNow)].flatMap((user) => boundClaims(user)).map(({ name }) => name)

  return usesOf(spec).filter(
    ({ volume = "", policy }) => policy !== "per-node" && (withHome.includes(volume) || claimed.includes(volume)),
  )
}

/** The pinning mounts that are anchors, which stand for a host folder. */
export const pinningAnchors: typeof pinningMounts = (spec, stack, volumes) =>
  pinningMounts(spec, stack, volumes).filter(({ kind }) => kind === "anchor")

/**
 * What a service waits for if its node is lost: its own data, or if it has none, the members of its group that have
 * data, since it is of no use without them.
 */
export function neededBy(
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
