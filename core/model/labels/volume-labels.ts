import { cleanPath } from "../../go/path.ts"
import type { Labels } from "../common.ts"
import type { ServiceSpec } from "../service.ts"
import { isVolumePolicy, type VolumePolicy } from "../volume.ts"

/** The service label with the policy of all its volumes. `drydock.volume./path` has that of one mount. */
export const volumeLabel = "drydock.volume"

/** The label of a service or a standalone container that may write to a protected volume beside others. */
export const shareLabel = "drydock.share"

export const hasShareLabel = (labels: Labels | null | undefined): boolean => labels?.[shareLabel] === "true"

/** The label of a service of which two containers may use its volumes at once, so that an update can start first. */
export const overlapLabel = "drydock.overlap"

export const mountPrefix = `${volumeLabel}.`

export const isPolicyKey = (key: string): boolean => key === volumeLabel || key.startsWith(mountPrefix)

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

/** The service label that leaves all its data out of backups. `drydock.backup./path` leaves out one mount. */
export const backupLabel = "drydock.backup"

export const isBackupKey = (key: string): boolean => key === backupLabel || key.startsWith(`${backupLabel}./`)

/** Whether a service's labels leave the mount at `target` out of backups. */
export const skipsBackup = (labels: Labels | undefined, target: string): boolean =>
  Object.entries(labels ?? {}).some(
    ([key, value]) =>
      isBackupKey(key) &&
      value === "skip" &&
      (key === backupLabel || cleanPath(key.slice(backupLabel.length + 1)) === cleanPath(target)),
  )
