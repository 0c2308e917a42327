// The mistakes in labels that a leader refuses, because they would put data at risk. label-warnings.ts has the others.

import { editDistance } from "../../edit-distance.ts"
import { cleanPath } from "../../go/path.ts"
import type { Labels } from "../common.ts"
import { hasKeepLabel } from "../data/kept-volumes.ts"
import type { ServiceSpec } from "../service.ts"
import { isVolumePolicy } from "../volume.ts"
import { allLabelsOf, isRollbackChoice, rollbackLabel } from "./rollback-label.ts"
import { labelValueError } from "./user-labels.ts"
import { isPolicyKey, mountPrefix, overlapLabel, volumeLabel } from "./volume-labels.ts"

/** Labels that are reserved for features which do not exist, each with the reason to refuse it. */
const unsupported: ReadonlyMap<string, string> = new Map([
  ["drydock.standby", "standby copies of volumes are not supported"],
  ["drydock.failover", "automatic failover of volumes is not supported"],
])

const looksLikeOverlap = (key: string): boolean => /^\s*drydock[._-]overlap/i.test(key)

/**
 * Whether a label is meant as a volume policy. That includes near misses such as "drydock.volumes", which would
 * otherwise silently protect nothing.
 */
const looksLikePolicy = (key: string, value: string): boolean =>
  /^drydock[._-]vol/i.test(key) || (/^drydock\b/i.test(key) && isVolumePolicy(value))

const unsupportedFeature = (key: string): string | undefined => unsupported.get(key.split(".", 2).join("."))

/**
 * Why the volume labels of a spec cannot be accepted. Labels that the service already had are not checked: an earlier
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
    const wrongValue = key === overlapLabel || isPolicyKey(key) ? labelValueError(key, value) : undefined
    if (wrongValue !== undefined) return wrongValue
    if (!looksLikePolicy(key, value)) continue
    if (!isPolicyKey(key)) return `label ${key} is unknown: did you mean ${volumeLabel}?`
    const path = key.slice(mountPrefix.length)
    // A path may name a volume that the image declares, which only the node knows.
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

/**
 * Whether a label is a misspelling of the rollback label, which would protect nothing. Its value tells it from a user's
 * own label with a similar name.
 */
const isMisspelt = (key: string, value: string): boolean =>
  key !== rollbackLabel && isRollbackChoice(value) && editDistance(key.toLowerCase(), rollbackLabel) <= 2

/**
 * Why a spec's rollback label cannot be accepted. Labels that the service already had are not checked, so that it can
 * still be updated.
 */
export function rollbackLabelError(spec: ServiceSpec, before?: ServiceSpec): string | undefined {
  const earlier = allLabelsOf(before)
  for (const [key, value] of Object.entries(allLabelsOf(spec))) {
    if (earlier[key] === value) continue
    const wrongValue = key === rollbackLabel ? labelValueError(key, value) : undefined
    if (wrongValue !== undefined) return wrongValue
    if (isMisspelt(key, value)) return `label ${key} is unknown: did you mean ${rollbackLabel}?`
  }
  return undefined
}
