/** What a node's engine knows about an image, beyond what a registry's manifest contains. */
export interface NodeImage {
  /** The paths that the image declares with VOLUME. */
  readonly Volumes: ReadonlyArray<string>
  /** The image's names with digests in registries, such as "nginx@sha256:...". */
  readonly RepoDigests: ReadonlyArray<string>
  /** When the image was built. */
  readonly Created?: string
  /** The container through which the image was found, if any. The image's tag may refer to another image by now. */
  readonly Container?: string
}
