/** What a node's engine knows about an image, and a registry's manifest does not say. */
export interface NodeImage {
  /** The paths that it declares with VOLUME. */
  readonly Volumes: ReadonlyArray<string>
  /** What registries call it, such as "nginx@sha256:...". */
  readonly RepoDigests: ReadonlyArray<string>
  /** When it was built. Nodes before 0.11.0 do not say. */
  readonly Created?: string
  /** It is the image of this container, and the tag may have moved on. */
  readonly Container?: string
}
