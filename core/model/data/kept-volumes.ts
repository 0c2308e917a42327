// Data that a compose project has without naming a volume: anonymous volumes, and project paths that containers write to.
import type { Labels } from "../common.ts"
import type { Mount } from "../container-spec.ts"

/** The label of a service whose anonymous volumes outlast its tasks, as under docker compose. */
export const keepLabel = "drydock.keep"

export const hasKeepLabel = (labels: Labels | undefined): boolean => labels?.[keepLabel] === "true"

/** The label of a mount whose shipped files are writable. Mounts with the same value see the same files. */
export const sharedPathLabel = "drydock.shared-path"

export const sharedPathOf = (mount: Mount): string | undefined => mount.VolumeOptions?.Labels?.[sharedPathLabel]

/**
 * The prefix of a service label, followed by a mount's target. The service's user is given that folder while it is
 * empty.
 */
export const dataFolderLabel = "drydock.data-folder."

/** A service label with the ID of the user who owned the checkout at the first deploy. */
export const checkoutOwnerLabel = "drydock.checkout-owner"

/** A task's volume that the spec does not name. It has either a `Target` or a `Path`. */
export interface TaskVolume {
  readonly Name: string
  /** Where an anonymous volume is mounted. */
  readonly Target?: string
  /** The shared path of which the volume is a copy. */
  readonly Path?: string
  /**
   * The first file that was written to this copy of a shared path, or "." for the copy as a whole. From then on, the
   * copy counts as data.
   */
  readonly Written?: string
  /** Where containers have written: folders without shipped files, each with a final slash, and other entries. */
  readonly Places?: ReadonlyArray<string>
  /** Written files that this task's release has replaced, and where they are now. Empty if it has brought such files back. */
  readonly SetAside?: string
}

export const taskVolumes_max = 100
export const places_max = 8
export const volumeText_max = 500

/**
 * Counts the facts in a report about a task's volumes. A node only ever learns more, so the report with more facts is
 * the later one.
 */
export const factsIn = (volumes: ReadonlyArray<TaskVolume> = []): number =>
  volumes.reduce((count, volume) => count + Object.keys(volume).length + (volume.Places?.length ?? 0), 0)

/** What a recorded volume stands for, if no spec names it. */
export type VolumeOrigin = { readonly Stack?: string | undefined } & (
  | {
      readonly Kind: "anonymous"
      readonly Service: string
      /** Set for the data of a stack's database, which belongs to this service and to no later one of its name. */
      readonly ServiceID?: string | undefined
      readonly Slot: number
      readonly Target: string
      /** The last images whose tasks have mounted the volume. Leaders before 0.7.0 do not note them. */
      readonly Images?: ReadonlyArray<string> | undefined
    }
  | {
      /**
       * What kind of copy of a shared path the volume is. "path" holds the path's data. "stray" is another written
       * copy, whose changes are not merged into the "path" volume yet. "merged" is a copy whose changes have been
       * merged.
       */
      readonly Kind: "path" | "stray" | "merged"
      readonly Path: string
      readonly Written: string
      readonly Places?: ReadonlyArray<string> | undefined
      /** Files that were set aside, or why the merge fails. */
      readonly Note?: string | undefined
    }
)

/** The key of an origin in the store's index. */
export const originKey = (origin: VolumeOrigin): string =>
  origin.Kind === "anonymous" ? origin.Service : `/${origin.Path}`

/** Whether this is a random name that an engine gave to an anonymous volume. */
export const isRandomName = (name: string): boolean => /^[0-9a-f]{64}$/.test(name)

/** The label on the mount of an anonymous volume that has been given a name. */
export const namedAnonymousLabel = "drydock.anonymous"

/** The label that an engine gives to anonymous volumes, and by which a prune selects them. */
export const anonymousLabel = "com.docker.volume.anonymous"
