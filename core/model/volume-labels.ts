import { cleanPath } from "../go/path.ts"
import type { Labels } from "./common.ts"
import { hasKeepLabel } from "./kept-volumes.ts"
import type { ServiceSpec } from "./service.ts"
import { isVolumePolicy, type VolumePolicy } from "./volume.ts"

/** The service label with the policy of all its volumes. `drydock.volume./path` has that of one mount. */
export const volumeLabel = "drydock.volume"

/** The label of a service or a standalone container that may write to a protected volume beside others. */
export const shareLabel = "drydock.share"

export const hasShareLabel = (labels: Labels | null | undefined): boolean => labels?.[shareLabel] === "true"

/** The label of a service of which two containers may use its volumes at once, so that an update can start first. */
export const overlapLabel = "drydock.overlap"

const looksLikeOverlap = (key: string): boolean => /^\s*drydock[._-]overlap/i.test(key)

const mountPrefix = `${volumeLabel}.`

/** Labels that are reserved for features which do not exist, with what they would ask for. */
const unsupported: ReadonlyMap<string, string> = new Map([
  ["drydock.standby", "standby copies of volumes are not supported"],
  ["drydock.failover", "automatic failover of volumes is not supported"],
])

const isPolicyKey = (key: string): boolean => key === volumeLabel || key.startsWith(mountPrefix)

/** Also true for near misses such as "drydock.volumes", which would otherwise protect nothing in silence. */
const looksLikePolicy = (key: string, value: string): boolean =>
  /^drydock[._-]vol/i.test(key) || (/^drydock\b/i.test(key) && isVolumePolicy(value))

const unsupportedFeature = (key: string): string | undefined => unsupported.get(key.split(".", 2).join("."))

/** The policy that a service's labels give the mount at `target`. */
export function labelledPolicy(labels: Labels | undefined, target: string): VolumePolicy | undefined {
  const path = cleanPath(target)
  for (const [key, value] of Object.entries(labels ?? {})) {
    if (key.startsWith(mountPrefix) && cleanPath(key.slice(mountPrefix.length)) === path && isVolumePolicy(value))
      return value
  }
  const general = labels?.[volumeLabel]
  return isVolumePolicy(general) ? general : undefined
}

/** Whether the spec gives some volume a policy that it did not have before, and that Swarm does not have. */
export const asksForHomes = (spec: ServiceSpec, before?: ServiceSpec): boolean =>
  Object.entries(spec.Labels ?? {}).some(
    ([key, value]) => isPolicyKey(key) && value !== "per-node" && before?.Labels?.[key] !== value,
  )

/**
 * Why the volume labels of a spec cannot be accepted. Those that the service had before are not judged: an earlier
 * release may have stored them, and the service can still be scaled.
 */
export function volumeLabelError(spec: ServiceSpec, before?: ServiceSpec): string | undefined {
  const { Mounts = [] } = spec.TaskTemplate.ContainerSpec ?? {}
  const targets = Mounts.filter(({ Type }) => Type === "volume").map(({ Target = "" }) => cleanPath(Target))
  for (const [key, value] of Object.entries(spec.Labels ?? {})) {
    if (before?.Labels?.[key] === value) continue
    const feature = unsupportedFeature(key)
    if (feature !== undefined) return `label ${key}: ${feature}`
    if (looksLikeOverlap(key) && key !== overlapLabel) return `label ${key} is unknown: did you mean ${overlapLabel}?`
    if (key === overlapLabel && value !== "true" && value !== "false")
      return `label ${key} must be true or false, not ${JSON.stringify(value)}`
    if (!looksLikePolicy(key, value)) continue
    if (!isPolicyKey(key)) return `label ${key} is unknown: did you mean ${volumeLabel}?`
    if (!isVolumePolicy(value)) return `label ${key} must be follow, stay or per-node, not ${JSON.stringify(value)}`
    const path = key.slice(mountPrefix.length)
    // Only the node knows the volumes that the image declares.
    if (hasKeepLabel(spec.Labels) && path.startsWith("/")) continue
    if (key !== volumeLabel && !targets.includes(cleanPath(path)))
      return `label ${key}: the service mounts no volume at ${JSON.stringify(path)}`
  }
  return (
    misplacedLabel("containers", containerLabels(spec), containerLabels(before)) ??
    misplacedLabel("volumes", mountLabels(spec), mountLabels(before))
  )
}

const containerLabels = (spec: ServiceSpec | undefined): Labels => spec?.TaskTemplate.ContainerSpec?.Labels ?? {}

function mountLabels(spec: ServiceSpec | undefined): Labels {
  const mounts = spec?.TaskTemplate.ContainerSpec?.Mounts ?? []
  return Object.fromEntries(mounts.flatMap(({ VolumeOptions }) => Object.entries(VolumeOptions?.Labels ?? {})))
}

function misplacedLabel(place: string, labels: Labels, earlier: Labels): string | undefined {
  for (const [key, value] of Object.entries(labels)) {
    if (earlier[key] === value) continue
    const feature = unsupportedFeature(key)
    if (feature !== undefined) return `label ${key}: ${feature}`
    if (looksLikePolicy(key, value) || looksLikeOverlap(key))
      return `label ${key}: it must be a label of the service (deploy.labels, or 'drydock service create --label'), not of its ${place}`
  }
  return undefined
}
