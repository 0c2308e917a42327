/** What a node's engine knows about an image, and a registry's manifest does not say. */
export interface NodeImage {
  /** The paths that it declares with VOLUME. */
  readonly Volumes: ReadonlyArray<string>
  /** What registries call it, such as "nginx@sha256:...". */
  readonly RepoDigests: ReadonlyArray<string>
}
