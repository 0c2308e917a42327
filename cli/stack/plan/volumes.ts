// Finds the mounts among a service's changes.

import type { Mount } from "../../../core/model/container-spec.ts"
import { sharedPathLabel, sharedPathOf } from "../../../core/model/kept-volumes.ts"
import { filesImageOf } from "../../../core/model/project-files.ts"
import type { Change } from "../../../scheduler/spec-diff.ts"

/** A service gets other data at `target`. A side is undefined if it has no volume or folder with a name. */
export interface VolumeChange {
  readonly target: string
  readonly before: string | undefined
  readonly after: string | undefined
  /** Whether either side may have what the service has stored. */
  readonly mayHoldData: boolean
}

export const mountPath: RegExp = /^TaskTemplate\.ContainerSpec\.Mounts\.\[(.*?)\](?:\.(.*))?$/s

const textOf = (value: unknown): string | undefined => (typeof value === "string" ? value : undefined)

/** Undefined if the change is not about where a mount's data is. */
export function volumeChangeOf({ path, before, after }: Change): VolumeChange | undefined {
  const [, target, field] = mountPath.exec(path) ?? []
  if (target === undefined) return undefined

  if (field === "Source" || (field === `VolumeOptions.Labels.${sharedPathLabel}` && before && after))
    return { target, before: textOf(before), after: textOf(after), mayHoldData: true }
  if (field === "VolumeOptions.Subpath" || field === "VolumeOptions") {
    const [from, to] = [before, after].map((side) => `subpath ${textOf(side) ?? Object(side).Subpath ?? "."}`)
    return from === to ? undefined : { target, before: from, after: to, mayHoldData: true }
  }
  if (field !== undefined) return undefined

  // The whole mount is added or removed.
  const mount: Mount = Object(before ?? after)
  const name = mount.Source ?? sharedPathOf(mount)
  if (name === undefined && (mount.Type !== "volume" || filesImageOf(mount))) return undefined
  const side = (value: unknown): string | undefined => (value ? (name ?? "an anonymous volume") : undefined)
  return { target, before: side(before), after: side(after), mayHoldData: !mount.ReadOnly }
}

export const describeVolumeChange = ({ target, before = "none", after = "none" }: VolumeChange): string =>
  `volume at ${target}: ${before} -> ${after}`
