import { labels } from "../../compose/engine/labels.ts"
import { imageOf } from "../../compose/engine/plan.ts"
import type { ProjectContainer, ProjectState } from "../../compose/engine/state.ts"
import type { Project } from "../../compose/index.ts"
import type { Cli } from "../cli.ts"
import { at } from "../client/engine-client.ts"
import type { ContainerSummary } from "../client/types.ts"
import { CliError, isNotFound } from "../errors.ts"

const byName = (a: ContainerSummary, b: ContainerSummary): number => (nameOf(a) < nameOf(b) ? -1 : 1)

/** All containers of a project, as the engine lists them. */
export async function allContainers(cli: Cli, project: string): Promise<ReadonlyArray<ContainerSummary>> {
  const filters = [["label", `${labels.project}=${project}`]] as const
  const all = await cli.engine.get<ReadonlyArray<ContainerSummary>>("/containers/json", { query: { all: 1 }, filters })
  return all.toSorted(byName)
}

export const isOneOff = ({ Labels }: ContainerSummary): boolean => Labels?.[labels.oneOff] === "True"

/** The containers of a project, or of some of its services; without those of `run`. */
export const projectContainers = async (
  cli: Cli,
  project: string,
  services: ReadonlyArray<string> = [],
): Promise<ReadonlyArray<ContainerSummary>> =>
  (await allContainers(cli, project)).filter(
    (container) => !isOneOff(container) && (services.length === 0 || services.includes(serviceOf(container))),
  )

/** The running container of a service with a number, the first if none is given. Throws CliError if there is none. */
export async function containerOf(
  cli: Cli,
  project: string,
  service: string,
  index: number | undefined,
): Promise<ContainerSummary> {
  const running = (await projectContainers(cli, project, [service]))
    .filter(({ State }) => isUp(State))
    .toSorted((a, b) => numberOf(a) - numberOf(b))
  const found = index === undefined ? running[0] : running.find((one) => numberOf(one) === index)
  if (found !== undefined) return found
  throw new CliError(
    `service ${JSON.stringify(service)} is not running${index === undefined ? "" : ` container #${index}`}`,
  )
}

export const numberOf = ({ Labels }: ContainerSummary): number => Number(Labels?.[labels.number] ?? 1)

export const isUp = (state: string): boolean => state === "running" || state === "paused" || state === "restarting"

export const nameOf = ({ Names = [], Id }: ContainerSummary): string => (Names?.[0] ?? Id).replace(/^\//, "")

export const serviceOf = ({ Labels }: ContainerSummary): string => Labels?.[labels.service] ?? ""

/** What the engine has of a project. */
export async function readState(cli: Cli, project: Project): Promise<ProjectState> {
  const [containers, networks, volumes, images] = await Promise.all([
    allContainers(cli, project.name),
    cli.engine.get<ReadonlyArray<{ readonly Name: string; readonly Labels?: Readonly<Record<string, string>> | null }>>(
      "/networks",
    ),
    // An engine asks all its plugins for their volumes, which may take long.
    project.volumes.size === 0
      ? { Volumes: [] }
      : cli.engine.get<{ readonly Volumes: ReadonlyArray<{ readonly Name: string }> | null }>("/volumes"),
    imagesOf(cli, project),
  ])
  return {
    containers: containers.map(stateOf),
    networks: new Map(networks.map(({ Name, Labels }) => [Name, Labels?.[labels.configHash]])),
    volumes: new Set((volumes.Volumes ?? []).map(({ Name }) => Name)),
    images: new Map(images.map(([reference, { Id }]) => [reference, Id])),
    built: new Set(
      images.flatMap(([reference, { Config }]) =>
        Config?.Labels?.[labels.project] === project.name ? [reference] : [],
      ),
    ),
  }
}

export function stateOf(container: ContainerSummary): ProjectContainer {
  const { Id, Labels = {}, State, NetworkSettings } = container
  return {
    ...{ id: Id, name: nameOf(container), service: serviceOf(container), number: numberOf(container) },
    configHash: Labels?.[labels.configHash] ?? "",
    imageId: Labels?.[labels.image] ?? "",
    isRunning: isUp(State),
    isOneOff: isOneOff(container),
    networks: Object.keys(NetworkSettings?.Networks ?? {}),
  }
}

interface Image {
  readonly Id: string
  readonly Config?: { readonly Labels?: Readonly<Record<string, string>> | null } | null
}

/** Those that are there, by the references that services have. */
async function imagesOf(cli: Cli, project: Project): Promise<ReadonlyArray<readonly [string, Image]>> {
  const references = new Set([...project.services.keys()].map((key) => imageOf(project, key)))
  const found = [...references].map(async (reference): Promise<Array<[string, Image]>> => {
    try {
      return [[reference, await cli.engine.get<Image>(at("images", reference, "/json"))]]
    } catch (error) {
      if (isNotFound(error)) return []
      throw error
    }
  })
  return (await Promise.all(found)).flat()
}
