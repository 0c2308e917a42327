import * as Result from "effect/Result"
import type { Cli } from "../../cli/cli.ts"
import { type Progress, progressFor } from "../../cli/compose/progress.ts"
import type { Node } from "../../compose/document.ts"
import { labels } from "../../compose/engine/labels.ts"
import { type EngineProject, mapServices } from "../../compose/engine/project.ts"
import type { ProjectContainer } from "../../compose/engine/state.ts"
import { hashedNetwork, hashedService, hashedVolume, loadProject, type ProjectInput } from "../../compose/index.ts"
import type { Dependency, Network, Project, Service, Volume } from "../../compose/spec/types.ts"
import { createHash } from "../../core/platform/crypto.ts"
import * as api from "../api/index.ts"
import { CliError } from "../errors.ts"
import { type Environment, isTrue } from "./environment.ts"
import {
  choiceOf,
  type EarlyEnvironment,
  earlyEnvironment,
  namedEnvFiles,
  noFile,
  type ProjectFlags,
  readProject,
} from "./read-project.ts"
import { failWith, warn } from "./report.ts"
import { type Labelled, projectContainers, serviceOf, stateOf } from "./state.ts"

/** A project that something is to be done with. */
export interface OpenProject {
  /** The selected services with their dependencies, and the networks and volumes that these use. */
  readonly project: EngineProject
  /** All that the files declare. */
  readonly whole: EngineProject
  /** Services that are off by their profiles. */
  readonly disabled: ReadonlyMap<string, Service>
  /** The merged files, for keys that docker compose keeps out of its model and its hashes. */
  readonly tree?: Node
  /** The command's environment over that of `.env`. */
  readonly env: Environment
  /** What secrets and configs take from variables: by `secrets.NAME`, `configs.NAME`. */
  readonly variables: ReadonlyMap<string, string>
  /** Absolute; none for a project that is known by its name alone. */
  readonly files: ReadonlyArray<string>
  readonly envFiles: ReadonlyArray<string>
  readonly directory: string
  readonly progress: Progress
}

export const separatorOf = ({ compatibility }: ProjectFlags, env: Environment): string =>
  compatibility || isTrue(env.COMPOSE_COMPATIBILITY) ? "_" : "-"

interface OpenOptions {
  /** false: services' env_files are not read, and not missed. For commands that create no container. */
  readonly resolveEnvironment?: boolean
  readonly early?: EarlyEnvironment
}

/** Reads the project that the options choose. `services` must be in it; their profiles count as asked for. */
export async function openProject(
  cli: Cli,
  flags: ProjectFlags,
  services: ReadonlyArray<string> = [],
  { resolveEnvironment = true, early }: OpenOptions = {},
): Promise<OpenProject> {
  const choice = choiceOf(flags)
  const load = (input: ProjectInput) => Result.map(loadProject(input), (loaded) => ({ ...loaded, input }))
  const choices = { services, resolveEnvironment, allResources: flags["all-resources"], isQuiet: true }
  const loaded = await readProject(cli, choice, choices, load, early)
  if (Result.isFailure(loaded)) return failWith(cli, loaded.failure, "config", false)
  const { project, whole, disabled, root, env, variables, input } = loaded.success
  const separator = separatorOf(flags, env)
  // A container's hash covers the paths of its label files, though that of `config --hash` does not.
  const withLabelFiles = (service: Service, key: string): Service => {
    const { label_file } = whole.services.get(key) ?? {}
    return label_file ? { ...service, label_file } : service
  }
  return {
    ...{
      project: mapServices({ ...project, separator }, withLabelFiles),
      whole: { ...whole, separator },
      disabled,
      tree: root,
      env,
      variables,
    },
    ...{ files: input.paths, envFiles: namedEnvFiles(cli, choice), directory: input.directory },
    progress: progressFor(cli, flags, env),
  }
}

/** The same for what needs no file: a project that is only named is read from its containers. */
export async function openNamed(
  cli: Cli,
  flags: ProjectFlags,
  services: ReadonlyArray<string> = [],
): Promise<OpenProject> {
  const early = earlyEnvironment(cli, choiceOf(flags))
  const { env } = early
  // Whoever names a project and no file means no file that happens to lie here.
  if (flags["project-name"] === "" || flags.file.length > 0) {
    try {
      return await openProject(cli, flags, services, { resolveEnvironment: false, early })
    } catch (error) {
      if (!(error instanceof CliError) || !env.COMPOSE_PROJECT_NAME) throw error
      if (error.message !== noFile) warn(cli, [`going by the project's containers: ${error.message.split("\n")[0]}`])
    }
  }
  const project = await existingProject(cli, (flags["project-name"] || env.COMPOSE_PROJECT_NAME || "").toLowerCase())
  const none = { disabled: new Map(), variables: new Map(), files: [], envFiles: [] }
  return { ...none, project, whole: project, env, directory: cli.cwd, progress: progressFor(cli, flags, env) }
}

/** The containers of the named services, or of all that are active; no orphans, and none of `run`. */
export async function chosenContainers(
  cli: Cli,
  { project }: OpenProject,
  services: ReadonlyArray<string>,
): Promise<ReadonlyArray<ProjectContainer>> {
  return (await projectContainers(cli, project.name, services))
    .map(stateOf)
    .filter(({ service }) => project.services.has(service))
}

const digest = (text: string): string => createHash("sha256").update(text).digest("hex")

/** The digest by which docker compose tells whether a container is still what the file says. */
export const hashOf = (service: Service): string => digest(hashedService(service))
export const networkHashOf = (network: Network): string => digest(hashedNetwork(network))
export const volumeHashOf = (volume: Volume): string => digest(hashedVolume(volume))

/** A project as far as its containers, networks and volumes tell of it. */
async function existingProject(cli: Cli, name: string): Promise<Project> {
  const filters = [["label", `${labels.project}=${name}`]] as const
  const [containers, networks, volumes] = await Promise.all([
    projectContainers(cli, name),
    api.listNetworks(cli.engine, { filters }),
    api.listVolumes(cli.engine, { filters }),
  ])
  const byKey = (objects: ReadonlyArray<Labelled>, label: string) =>
    new Map(objects.map(({ Name, Labels }) => [Labels?.[label] ?? Name, { name: Name }]))
  const none = new Map()
  return {
    ...{ name, secrets: none, configs: none, models: none, extensions: none },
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

/** "db:service_started:false,cache:service_healthy:true" */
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
