import { imageReferences, type LocalImage } from "../../compose/engine/images.ts"
import { labels } from "../../compose/engine/labels.ts"
import { type EngineProject, volumeName } from "../../compose/engine/project.ts"
import type { ProjectContainer, ProjectState } from "../../compose/engine/state.ts"
import type { Project } from "../../compose/spec/types.ts"
import * as api from "../api/index.ts"
import type { Caller } from "../caller.ts"
import { engineNow } from "../engine-client.ts"
import { CliError, ResponseError } from "../errors.ts"
import type { ContainerSummary, ImageSummary } from "../types.ts"

export type WithEngine = Pick<Caller, "engine">

const byName = (a: ContainerSummary, b: ContainerSummary): number => (nameOf(a) < nameOf(b) ? -1 : 1)

/** All containers of a project, as the engine lists them. */
export async function allContainers(caller: WithEngine, project: string): Promise<ReadonlyArray<ContainerSummary>> {
  // A container of `docker run` inherits the project's label from an image that was built for it, but has no hash.
  const filters = [
    ["label", `${labels.project}=${project}`],
    ["label", labels.configHash],
  ] as const
  const all = await api.listContainers(caller.engine, { query: { all: 1 }, filters })
  return all.toSorted(byName)
}

export const isOneOff = ({ Labels }: ContainerSummary): boolean => Labels?.[labels.oneOff] === "True"

/** The containers of a project, or of some of its services; without those of `run`. */
export const projectContainers = async (
  caller: WithEngine,
  project: string,
  services: ReadonlyArray<string> = [],
): Promise<ReadonlyArray<ContainerSummary>> =>
  (await allContainers(caller, project)).filter(
    (container) => !isOneOff(container) && (services.length === 0 || services.includes(serviceOf(container))),
  )

/**
 * The service's running container with the number `index`, or else its first one. Containers of `run` come last. Throws
 * CliError if there is none.
 */
export async function containerOf(
  caller: WithEngine,
  project: string,
  service: string,
  index: number | undefined,
): Promise<ContainerSummary> {
  const running = (await allContainers(caller, project))
    .filter((one) => serviceOf(one) === service && isUp(one.State))
    .toSorted((a, b) => Number(isOneOff(a)) - Number(isOneOff(b)) || numberOf(a) - numberOf(b))
  const found = index ? running.find((one) => !isOneOff(one) && numberOf(one) === index) : running[0]
  if (found !== undefined) return found
  throw new CliError(`service ${JSON.stringify(service)} is not running${index ? ` container #${index}` : ""}`)
}

export const numberOf = ({ Labels }: ContainerSummary): number => Number(Labels?.[labels.number] ?? 1)

export const isUp = (state: string): boolean => state === "running" || state === "paused" || state === "restarting"

/** A container's own name. Links give it further ones, such as /web/db. */
export const nameOf = ({ Names, Id }: ContainerSummary): string =>
  Names?.find((name) => name.lastIndexOf("/") === 0)?.slice(1) ?? Id

export const serviceOf = ({ Labels }: ContainerSummary): string => Labels?.[labels.service] ?? ""

/** A network or volume, as the engine lists it. */
export interface Labelled {
  readonly Id?: string
  readonly Name: string
  readonly Labels?: Readonly<Record<string, string>> | null
}

/** The answer to a request; undefined if the engine refuses it with one of these statuses. */
export async function unless<A>(statuses: ReadonlyArray<number>, request: Promise<A>): Promise<A | undefined> {
  try {
    return await request
  } catch (error) {
    if (error instanceof ResponseError && statuses.includes(error.status)) return undefined
    throw error
  }
}

/** What the engine has of a project, with the images that the caller has read. */
export async function readState(
  caller: WithEngine,
  project: Project,
  images: ProjectState["images"] = new Map(),
): Promise<ProjectState> {
  const [containers, networks, ...volumes] = await Promise.all([
    allContainers(caller, project.name),
    api.listNetworks(caller.engine),
    // Inspect the volumes one by one, because a list makes the engine query all its plugins, which may be slow.
    ...[...project.volumes.keys()].map((key) =>
      unless([404], api.inspectVolume(caller.engine, volumeName(project, key))),
    ),
  ])
  const resources = (all: ReadonlyArray<Labelled | undefined>) =>
    new Map(all.flatMap((one) => (one ? [[one.Name, { id: one.Id, labels: one.Labels ?? {} }] as const] : [])))
  return { containers: containers.map(stateOf), networks: resources(networks), volumes: resources(volumes), images }
}

export function stateOf(container: ContainerSummary): ProjectContainer {
  const { Id, Labels = {}, State, NetworkSettings, Mounts } = container
  return {
    id: Id,
    name: nameOf(container),
    service: serviceOf(container),
    number: numberOf(container),
    configHash: Labels?.[labels.configHash] ?? "",
    version: Labels?.[labels.version],
    imageId: Labels?.[labels.image] ?? "",
    mountedImages: Labels?.[labels.mountedImages],
    mountedDigests: Labels?.[labels.mountedDigests],
    isRunning: isUp(State),
    isPaused: State === "paused",
    isNew: State === "created",
    mounts: Mounts ?? [],
    isOneOff: isOneOff(container),
    networks: Object.keys(NetworkSettings?.Networks ?? {}),
  }
}

export const inspectContainer = (caller: WithEngine, id: string): Promise<api.InspectedContainer> =>
  api.inspectContainer(caller.engine, id)

export const inspectImage = (caller: WithEngine, reference: string): Promise<api.InspectedImage | undefined> =>
  unless([404], api.inspectImage(caller.engine, reference))

const platformName = ({ os, architecture, variant }: { os: string; architecture: string; variant?: string }): string =>
  [os, architecture, variant].filter(Boolean).join("/")

/** The project's images that the engine has. */
export async function readImages(
  caller: Pick<Caller, "engine" | "now">,
  project: EngineProject,
): Promise<ProjectState["images"]> {
  const images = new Map<string, LocalImage>()
  const read = async (reference: string): Promise<void> => {
    const image = await unless([404], api.inspectImage(caller.engine, reference, { query: { manifests: 1 } }))
    if (image === undefined) return
    const runnable = (image.Manifests ?? []).filter(({ Kind, Available }) => Kind === "image" && Available)
    const own = { os: image.Os, architecture: image.Architecture, variant: image.Variant ?? "" }
    images.set(reference, {
      id: image.Id,
      platform: platformName(own),
      manifests: runnable.map(({ ID, ImageData }) => ({ id: ID, platform: platformName(ImageData?.Platform ?? own) })),
      age_ms: engineNow(caller) - (Date.parse(image.Metadata?.LastTagTime ?? "") || Number.NEGATIVE_INFINITY),
      volumes: Object.keys(image.Config?.Volumes ?? {}),
    })
  }
  await Promise.all([...imageReferences(project)].map(read))
  return images
}

/** The images that were built for a project: those that have a name, or those that have lost it. */
export const builtImages = (
  caller: WithEngine,
  project: string,
  dangling: boolean,
): Promise<ReadonlyArray<ImageSummary>> =>
  api.listImages(caller.engine, {
    filters: [
      ["label", `${labels.project}=${project}`],
      ["dangling", String(dangling)],
    ],
  })

export const isSimulated = async (caller: WithEngine): Promise<boolean> =>
  (await api.getInfo(caller.engine)).OperatingSystem === "Drydock"
