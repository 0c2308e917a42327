import type { HistoryEntry, ImageSettings } from "./image.ts"

/** What changes the images of an engine: plain JSON. */
export type ImageRequest =
  | { readonly op: "pull"; readonly image: string; readonly auth?: string }
  /** The next piece (base64) of an archive of `size` bytes, for a "make-image" or "load-image" that names `id`. */
  | { readonly op: "upload"; readonly id: string; readonly size: number; readonly data: string }
  /** Makes an image of another one, or of none, and what a container has changed or an archive (tar, base64) holds. */
  | {
      readonly op: "make-image"
      readonly parent?: string
      readonly settings: ImageSettings
      readonly step: HistoryEntry
      readonly layer?: /** `digest`: of the archive of its changes, where that is known. */
        | { readonly containerId: string; readonly digest?: string }
        | { readonly archive: string }
        | { readonly upload: string }
      readonly author?: string
      readonly reference?: string
      /** It is a step of a build, kept for the next one: no image that anybody sees. */
      readonly isCache?: boolean
    }
  /** Adds an image as another engine has described it. `layers`: their archives (tar, base64); null where this engine is thought to have one. */
  | {
      readonly op: "load-image"
      readonly description: string
      readonly layers: ReadonlyArray<string | { readonly upload: string } | null>
      readonly references: ReadonlyArray<string>
    }
  /** Sends an image to the registry that its name has in front. The outcome's ID is its digest there. */
  | {
      readonly op: "push-image"
      readonly id: string
      readonly reference: string
      readonly auth?: string
    }
  | { readonly op: "tag-image"; readonly id: string; readonly reference: string }
  /** Takes a name from an image; the last one takes the image with it. Without a name: the image with all that it has. */
  | { readonly op: "remove-image"; readonly id: string; readonly reference?: string }

/** What came of a request: an image's ID, why there is none, or what was removed. */
export interface ImageOutcome {
  /** Of a push: the digest of its manifest. */
  readonly id?: string
  /** Length of the manifest that was pushed, in bytes. */
  readonly size?: number
  readonly error?: string
  readonly removed?: ReadonlyArray<{ readonly Untagged: string } | { readonly Deleted: string }>
}
