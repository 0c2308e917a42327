import type { Project, Service } from "../spec/types.ts"
import { type LocalImage, manifestDigest } from "./images.ts"
import type { MountPoint } from "./mounts.ts"
import { mountSources } from "./project.ts"

/** A container of a project, as the engine lists it. */
export interface ProjectContainer {
  readonly id: string
  readonly name: string
  readonly service: string
  readonly number: number
  readonly configHash: string
  /** The version of the docker compose or Drydock that created the container. */
  readonly version?: string | undefined
  /** The ID of the image that the container was made from, or the digest of its manifest. */
  readonly imageId: string
  /** The IDs of the images that the container mounts. Drydock records them, and docker compose does not. */
  readonly mountedImages?: string | undefined
  /** The digests of the images that the container mounts, as docker compose 5.5 records them. */
  readonly mountedDigests?: string | undefined
  /** Whether the container is running, paused or restarting. */
  readonly isRunning: boolean
  readonly isPaused?: boolean
  /** Whether the container was created, but never started. */
  readonly isNew?: boolean
  /** Whether `compose run` created the container. */
  readonly isOneOff: boolean
  /** The names of the networks that the container is on. */
  readonly networks: ReadonlyArray<string>
  readonly mounts: ReadonlyArray<MountPoint>
}

/** A network or volume. */
export interface EngineResource {
  readonly id?: string | undefined
  readonly labels: Readonly<Record<string, string>>
}

/** The containers, networks, volumes and images that an engine has for a project. */
export interface ProjectState {
  /** The project's containers, sorted by name. */
  readonly containers: ReadonlyArray<ProjectContainer>
  /** The networks by name, whoever created them. */
  readonly networks: ReadonlyMap<string, EngineResource>
  readonly volumes: ReadonlyMap<string, EngineResource>
  /** The images, by the reference that a service uses. */
  readonly images: ReadonlyMap<string, LocalImage>
}

/** A service's containers, without those of `run`. */
export const containersOf = (
  containers: ReadonlyArray<ProjectContainer>,
  key: string,
): ReadonlyArray<ProjectContainer> => containers.filter(({ service, isOneOff }) => service === key && !isOneOff)

/** Containers of services that the files no longer have under any profile, and those of `run` that have ended. */
export const orphansOf = (whole: Project, { containers }: ProjectState): ReadonlyArray<ProjectContainer> =>
  containers.filter(({ service, isOneOff, isRunning, isNew }) =>
    isOneOff ? !isRunning && !isNew : !whole.services.has(service),
  )

export const mountedImageIds = (service: Service, images: ProjectState["images"]): string =>
  mountSources(service, "image")
    .map((reference) => images.get(reference)?.id)
    .join(",")

export function mountedImageDigests({ volumes = [] }: Service, images: ProjectState["images"]): string {
  const entries = volumes.flatMap(({ type, source = "", target }) => {
    const image = type === "image" && images.get(source)
    return image ? `${target}=${manifestDigest(image)}` : []
  })
  return entries.sort().join(",")
}
