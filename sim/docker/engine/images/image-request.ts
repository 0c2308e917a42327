import type { HistoryEntry, ImageSettings } from "./image.ts"

/** A request that changes the images of an engine, as plain JSON. */
export type ImageRequest =
  | { readonly op: "pull"; readonly image: string; readonly auth?: string }
  /** The next piece (base64) of an archive of `size` bytes, for a "make-image" or "load-image" that names `id`. */
  | { readonly op: "upload"; readonly id: string; readonly size: number; readonly data: string }
  /** Makes an image from a parent, if any, and a layer: a container's changes, or an archive (tar, base64). */
  | {
      readonly op: "make-image"
      readonly parent?: string
      readonly settings: ImageSettings
      readonly step: HistoryEntry
      readonly layer?: /** `digest`: that of the archive of its changes, if it is known. */
        | { readonly containerId: string; readonly digest?: string }
        | { readonly archive: string }
        | { readonly upload: string }
      readonly author?: string
      readonly reference?: string
      /** Whether the image is a step of a build, cached for the next build and hidden from users. */
      readonly isCache?: boolean
    }
  /** Adds an image as another engine has described it. `layers`: their archives (tar, base64); null where this engine is thought to have one. */
  | {
      readonly op: "load-image"
      readonly description: string
      readonly layers: ReadonlyArray<string | { readonly upload: string } | null>
      readonly references: ReadonlyArray<string>
    }
  /** Sends an image to the registry that its name begins with. The outcome's ID is its digest there. */
  | {
      readonly op: "push-image"
      readonly id: string
      readonly reference: string
      readonly auth?: string
    }
  | { readonly op: "tag-image"; readonly id: string; readonly reference: string }
  /**
   * Removes a name from an image, and the image with its last name. Without a name, it removes the image and all its
   * names.
   */
  | { readonly op: "remove-image"; readonly id: string; readonly reference?: string }

/** The result of a request: an image's ID, why there is none, or what was removed. */
export interface ImageOutcome {
  /** The image's ID, or after a push the digest of its manifest. */
  readonly id?: string
  /** Length of the manifest that was pushed, in bytes. */
  readonly size?: number
  readonly error?: string
  readonly removed?: ReadonlyArray<{ readonly Untagged: string } | { readonly Deleted: string }>
}
