/** What a node's engine knows about an image, beyond what a registry's manifest contains. */
export interface NodeImage {
  /** The paths that it declares with VOLUME. */
  readonly Volumes: ReadonlyArray<string>
  /** What registries call it, such as "nginx@sha256:...". */
  readonly RepoDigests: ReadonlyArray<string>
  /** When it was built. Nodes before 0.11.0 do not send this. */
  readonly Created?: string
  /** The container whose image this is, if it was found that way. The tag may refer to another image by now. */
  readonly Container?: string
}
