/** The labels by which docker compose and Drydock recognize what belongs to a project. */
export const labels = {
  project: "com.docker.compose.project",
  service: "com.docker.compose.service",
  number: "com.docker.compose.container-number",
  oneOff: "com.docker.compose.oneoff",
  configHash: "com.docker.compose.config-hash",
  configFiles: "com.docker.compose.project.config_files",
  envFiles: "com.docker.compose.project.environment_file",
  workingDir: "com.docker.compose.project.working_dir",
  dependsOn: "com.docker.compose.depends_on",
  image: "com.docker.compose.image",
  /** Since docker compose 5.5: the digests of the images that a container mounts, by path. */
  mountedDigests: "com.docker.compose.image-volume-digest",
  network: "com.docker.compose.network",
  volume: "com.docker.compose.volume",
  /** The container that this one replaced. */
  replace: "com.docker.compose.replace",
  /** The random ID in the name of a container that `run` made. */
  slug: "com.docker.compose.slug",
  version: "com.docker.compose.version",
  /** The IDs of the images that a container mounts. Only Drydock writes this label. */
  mountedImages: "drydock.compose.mounted-images",
} as const
