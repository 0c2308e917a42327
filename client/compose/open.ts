import type { Node } from "../../compose/document.ts"
import { labels } from "../../compose/engine/labels.ts"
import type { EngineProject } from "../../compose/engine/project.ts"
import type { ProjectContainer } from "../../compose/engine/state.ts"
import { hashedNetwork, hashedService, hashedVolume, type ProjectInput } from "../../compose/index.ts"
import type { Dependency, Network, Project, Service, Volume } from "../../compose/spec/types.ts"
import { createHash } from "../../core/platform/crypto.ts"
import * as api from "../api/index.ts"
import type { Environment } from "./environment.ts"
import type { Progress } from "./progress.ts"
import { type Labelled, projectContainers, serviceOf, stateOf, type WithEngine } from "./state.ts"

/** A loaded project that a command acts on. */
export interface OpenProject {
  /** The selected services with their dependencies, and the networks and volumes that these use. */
  readonly project: EngineProject
  /** The whole project, as its files declare it. */
  readonly whole: EngineProject
  /** The services whose profiles are not active. */
  readonly disabled: ReadonlyMap<string, Service>
  /** The merged files, for keys that docker compose keeps out of its model and its hashes. */
  readonly tree?: Node
  /** The input that the project was loaded from, if it has files. */
  readonly input?: ProjectInput
  /** The command's environment over that of `.env`. */
  readonly env: Environment
  /**
   * The contents that secrets and configs take from environment variables, keyed by `secrets.NAME` or `configs.NAME`.
   */
  readonly variables: ReadonlyMap<string, string>
  /** The absolute paths of the compose files. A project that is known only by its name has none. */
  readonly files: ReadonlyArray<string>
  readonly envFiles: ReadonlyArray<string>
  readonly directory: string
  readonly progress: Progress
}

/** The containers of the named services, or of all that are active; no orphans, and none of `run`. */
export async function chosenContainers(
  caller: WithEngine,
  { project }: OpenProject,
  services: ReadonlyArray<string>,
): Promise<ReadonlyArray<ProjectContainer>> {
  return (await projectContainers(caller, project.name, services))
    .map(stateOf)
    .filter(({ service }) => project.services.has(service))
}

const digest = (text: string): string => createHash("sha256").update(text).digest("hex")

/** The digest by which docker compose tells whether a container is still what the file says. */
export const hashOf = (service: Service): string => digest(hashedService(service)[0])
export const networkHashOf = (network: Network): string => digest(hashedNetwork(network)[0])
export const volumeHashOf = (volume: Volume): string => digest(hashedVolume(volume))

/** The digests that a container of an unchanged service may have. `networkHashesOf` has those of a network. */
export const hashesOf = (service: Service): ReadonlyArray<string> => hashedService(service).map(digest)
export const networkHashesOf = (network: Network): ReadonlyArray<string> => hashedNetwork(network).map(digest)

/** Reconstructs a project from its containers, networks and volumes. */
export async function existingProject(caller: WithEngine, name: string): Promise<Project> {
  const filters = [["label", `${labels.project}=${name}`]] as const
  const [containers, networks, volumes] = await Promise.all([
    projectContainers(caller, name),
    api.listNetworks(caller.engine, { filters }),
    api.listVolumes(caller.engine, { filters }),
  ])
  const byKey = (objects: ReadonlyArray<Labelled>, label: string) =>
    new Map(objects.map(({ Name, Labels }) => [Labels?.[label] ?? Name, { name: Name }]))
  const none = new Map()
  return {
    name,
    secrets: none,
    configs: none,
    models: none,
    extensions: none,
    services: new Map(
      containers.map((container): [string, Service] => [
        serviceOf(container),
        { image: container.Image, depends_on: dependenciesOf(container.Labels?.[labels.dependsOn] ?? "") },
      ]),
    ),
    networks: byKey(networks, labels.network),
    volumes: byKey(volumes, labels.volume),
  }
}

/** Parses the depends_on label, such as "db:service_started:false,cache:service_healthy:true". */
const dependenciesOf = (label: string): ReadonlyMap<string, Dependency> =>
  new Map(
    label
      .split(",")
      .filter((one) => one !== "")
      .map((one) => {
        const [service = "", condition = "service_started", restart] = one.split(":")
        return [service, { condition, restart: restart === "true" }]
      }),
  )
