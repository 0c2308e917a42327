import * as Result from "effect/Result"
import { absolutePath, homeVariable, isOnDrive, withSlashes } from "../../core/client-path.ts"
import type { Extensions, LoadContext } from "../decoder.ts"
import { defined, extensionsOf } from "../decoder.ts"
import { isNull, type MappingNode, positionOf } from "../document.ts"
import type { ComposeError } from "../errors.ts"
import { type Environment, lookupIn, onEnvFileKey, type StandIn } from "../interpolate/lookup.ts"
import { expandNested } from "../interpolate/nested.ts"
import { inOrder, specDecoder } from "../keys/collections.ts"
import * as keys from "../keys/file.ts"
import type { Key } from "../keys/key.ts"
import { service as serviceKey } from "../keys/service.ts"
import type { ReadFile } from "../load.ts"
import type { SourceFile } from "../parse.ts"
import { sizeError } from "../size.ts"
import { checkProject } from "./check.ts"
import { normaliseProject } from "./defaults.ts"
import { resolveEnvironment, resolveLabels } from "./environment.ts"
import { withJobsApart, withJobsAsServices, withOwnLabelsMoved } from "./jobs.ts"
import { LoadFailure } from "./load-failure.ts"
import { changeField, child, fieldsOf, has, itemsOf, mappingNode } from "./nodes.ts"
import { nameIn, parsedFile, type ReadContext, readModel } from "./read.ts"
import { withStepServices } from "./step-services.ts"
import type { Project, Service, Step } from "./types.ts"
import { takeVariableValues, type VariableValues } from "./variables.ts"

export interface ProjectInput {
  /** The files in the order of the command line, with their paths as messages show them. */
  readonly files: ReadonlyArray<SourceFile>
  /** The absolute paths of `files`. */
  readonly paths: ReadonlyArray<string>
  /** The absolute directory against which relative paths are resolved. */
  readonly directory: string
  /** The variables to interpolate with. The caller adds those of the project's `.env`, which is not read here. */
  readonly env: Environment
  /** Makes `env` again with a stand-in for blank variables, which `.env` may use too. */
  readonly envWith?: (standIn: StandIn) => Environment
  readonly readFile: ReadFile
  /** The name from --project-name or COMPOSE_PROJECT_NAME. It defaults to the file's `name`, then to the folder's. */
  readonly name?: string
  readonly profiles: ReadonlyArray<string>
  /** Whether to expand variables. If false, `$` stays as it is. Default: true. */
  readonly interpolate?: boolean
  /** Whether to keep networks, volumes, secrets and configs that no service uses. */
  readonly allResources?: boolean
  /** Whether to read `env_file` into `environment`. Default: true. */
  readonly resolveEnvironment?: boolean
  /** Whether to fill in names, the default network and implied dependencies. Default: true. */
  readonly normalise?: boolean
  /** Whether to make paths absolute. If false, they stay as they are written. Default: true. */
  readonly resolvePaths?: boolean
  /** Whether to run the consistency checks. Default: true. */
  readonly consistency?: boolean
  /** Selects only these services and their dependencies, and activates their profiles. */
  readonly services?: ReadonlyArray<string>
  /** Whether the project is loaded for a swarm, where secrets may have drivers. */
  readonly forSwarm?: boolean
}

/** The merged files before decoding. */
export interface LoadedModel {
  readonly name: string
  readonly root: MappingNode
  /** The input's environment, plus COMPOSE_PROJECT_NAME. */
  readonly env: Environment
  /** The values that secrets and configs take from variables. */
  readonly variables: VariableValues
  readonly warnings: ReadonlyArray<string>
  /** The files that were read besides the given ones. */
  readonly read: Array<string>
}

export interface LoadedProject extends Omit<LoadedModel, "name"> {
  readonly project: Project
  /** The directory against which the project's relative paths are resolved. */
  readonly directory: string
  /**
   * The project with everything that the files declare, whether or not it is selected or active. Its `env_file` and
   * `label_file` entries are not read.
   */
  readonly whole: Project
  /** The services whose profiles are not active. */
  readonly disabled: ReadonlyMap<string, Service>
  /** All profiles that the services name. */
  readonly profiles: ReadonlyArray<string>
}

const noLocation = { file: "-", line: 1, column: 1, source: "" }

const normaliseProjectName = (name: string): string =>
  (name.toLowerCase().match(/[a-z0-9_-]/g) ?? []).join("").replace(/^[_-]+/, "")

const projectNameError = (name: string): string | undefined =>
  normaliseProjectName(name) === name
    ? undefined
    : `invalid project name ${JSON.stringify(name)}: must consist only of lowercase alphanumeric characters, hyphens, and underscores as well as start with a letter or number`

const plainFailure = (message: string): LoadFailure =>
  new LoadFailure([{ kind: "file", message, location: noLocation }])

/** The project name that the user or the files give, or "" if there is none. */
const givenName = (input: ProjectInput): string => {
  if (input.name !== undefined && input.name !== "") {
    const bad = projectNameError(input.name)
    if (bad !== undefined) throw plainFailure(bad)
    return input.name
  }
  const documents = input.files.flatMap((file) => {
    const parsed = parsedFile(file)
    return Result.isSuccess(parsed) ? parsed.success : []
  })
  const written = nameIn(documents) ?? ""
  const expanded =
    input.interpolate === false ? Result.succeed(written) : expandNested(written, lookupIn(input.env), () => {})
  return normaliseProjectName(Result.getOrElse(expanded, () => ""))
}

/**
 * The project name that release 0.5.0 made from a whole Windows path. Undefined if that release gave the project the
 * same name as today.
 */
export const formerProjectName = (input: ProjectInput): string | undefined =>
  isOnDrive(input.directory) && givenName(input) === "" ? normaliseProjectName(input.directory) : undefined

const projectName = (input: ProjectInput): string => {
  const name = givenName(input) || normaliseProjectName(withSlashes(input.directory).split("/").at(-1) ?? "")
  if (name === "") throw plainFailure("project name must not be empty")
  return name
}

const decodeSection = <T>(
  root: MappingNode,
  section: string,
  entry: Key<unknown, T>,
  load: LoadContext,
): ReadonlyMap<string, T> => {
  const found = new Map<string, T>()
  for (const [key, { node }] of fieldsOf(child(root, section))) {
    const decoded = specDecoder(entry)({
      node: isNull(node) ? mappingNode(node.at) : node,
      name: `${section}[${key}]`,
      load,
    })
    if (decoded !== undefined) found.set(key, decoded)
  }
  return found
}

const isActive = (service: Service, profiles: ReadonlyArray<string>): boolean =>
  service.profiles === undefined || profiles.includes("*") || service.profiles.some((one) => profiles.includes(one))

const only = <T>(all: ReadonlyMap<string, T>, used: ReadonlySet<string>): ReadonlyMap<string, T> =>
  new Map([...all].filter(([key]) => used.has(key)))

/** Removes the networks, volumes, secrets, configs and models that no service uses. */
const withoutUnused = (project: Project): Project => {
  const services = [...project.services.values()].flatMap((service) => [service, ...(service.pre_start ?? [])])
  const sources = (pick: (service: Service) => ReadonlyArray<{ readonly source?: string }> | undefined) =>
    new Set(services.flatMap((service) => (pick(service) ?? []).map((one) => one.source ?? "")))
  const keys = (pick: (service: Service) => ReadonlyMap<string, unknown> | undefined) =>
    new Set(services.flatMap((service) => [...(pick(service)?.keys() ?? [])]))
  return {
    ...project,
    networks: only(
      project.networks,
      keys((service) => service.networks),
    ),
    volumes: only(
      project.volumes,
      sources((service) => service.volumes?.filter((one) => one.type === "volume")),
    ),
    secrets: only(
      project.secrets,
      sources((service) => [...(service.secrets ?? []), ...(service.build?.secrets ?? [])]),
    ),
    configs: only(
      project.configs,
      sources((service) => service.configs),
    ),
    models: only(
      project.models,
      keys((service) => service.models),
    ),
  }
}

const noExtensions: Extensions = new Map()

type Decoded = Pick<LoadedProject, "project" | "disabled" | "profiles">

const decodeProject = (root: MappingNode, name: string, input: ProjectInput, load: LoadContext): Decoded => {
  const services = decodeSection(root, "services", serviceKey, load)
  const project: Project = {
    name,
    services: new Map([...services].filter(([, service]) => isActive(service, input.profiles))),
    networks: decodeSection(root, "networks", keys.network, load),
    volumes: decodeSection(root, "volumes", keys.volume, load),
    secrets: decodeSection(root, "secrets", keys.fileObject, load),
    configs: decodeSection(root, "configs", keys.fileObject, load),
    models: decodeSection(root, "models", keys.model, load),
    extensions: extensionsOf(root) ?? noExtensions,
  }
  if (load.errors.length > 0) throw new LoadFailure(load.errors)
  return {
    project,
    disabled: new Map([...services].filter(([key]) => !project.services.has(key))),
    profiles: [...new Set([...services.values()].flatMap((service) => service.profiles ?? []))].sort(),
  }
}

/** Reads each service's env_file and label_file into its environment and labels. */
const withFilesRead = (
  project: Project,
  root: MappingNode,
  input: ProjectInput,
  { env, read }: LoadedModel,
): Project => {
  const files = {
    lookup: lookupIn(env),
    onEnvFile: env[onEnvFileKey],
    readFile: (path: string) => input.readFile(absolutePath(input.directory, path)),
    onRead: (path: string) => {
      read.push(path)
    },
  }
  const services = [...project.services].map(([name, service]): [string, Service] => {
    const node = child(child(root, "services"), name)
    const withStepFiles = (step: Step, index: number): Step => {
      const { env_file, label_file, ...others } = step
      if (!env_file && !label_file) return step
      const own = itemsOf(child(node, "pre_start"))[index]
      return defined<Step>({
        ...others,
        environment: resolveEnvironment(step, own, files),
        labels: resolveLabels(step, own, files),
      })
    }
    const { env_file, environment, ...rest } = service
    const variables =
      input.resolveEnvironment === false
        ? { env_file, environment }
        : { environment: resolveEnvironment(service, node, files), pre_start: service.pre_start?.map(withStepFiles) }
    return [
      name,
      inOrder<Service>(serviceKey, {
        ...rest,
        ...defined<Service>({ ...variables, labels: resolveLabels(service, node, files) }),
      }),
    ]
  })
  return { ...project, services: new Map(services) }
}

/** Selects the named services and their dependencies. Naming a service activates its profiles. */
const withSelected = (decoded: Decoded, input: ProjectInput): Decoded => {
  const names = input.services ?? []
  if (names.length === 0) return decoded
  const { project, disabled } = decoded
  const profiles = [...input.profiles, ...names.flatMap((name) => disabled.get(name)?.profiles ?? [])]
  const active = new Map([...project.services, ...[...disabled].filter(([, service]) => isActive(service, profiles))])
  const selected = new Set<string>()
  const select = (name: string, isNeeded: boolean): void => {
    const service = active.get(name)
    if (service === undefined && isNeeded) throw plainFailure(`no such service: ${name}`)
    if (service === undefined || selected.has(name)) return
    selected.add(name)
    for (const [other, { required }] of service.depends_on ?? []) select(other, required !== false)
  }
  for (const name of names) select(name, true)
  const services = [...only(active, selected)].map(([name, service]): [string, Service] => {
    const needed = only(service.depends_on ?? new Map(), selected)
    const { depends_on: _all, ...rest } = service
    return [name, needed.size === 0 ? rest : inOrder<Service>(serviceKey, { ...rest, depends_on: needed })]
  })
  return { ...decoded, project: { ...project, services: new Map(services) } }
}

/** Keeps only the named services and their dependencies, in a tree that is not decoded. Throws for an unknown name. */
const withSelectedNodes = (root: MappingNode, names: ReadonlyArray<string>): MappingNode =>
  changeField(root, "services", (services) => {
    const missing = names.find((name) => !has(services, name))
    if (missing !== undefined) throw plainFailure(`no such service: ${missing}`)
    const selected = new Set(names)
    for (const name of selected)
      for (const other of fieldsOf(child(child(services, name), "depends_on")).keys()) selected.add(other)
    return mappingNode(services.at, only(fieldsOf(services), selected))
  })

/** Copies `scale` to `deploy.replicas`, in services that have a `deploy` section. */
const withReplicas = (decoded: Decoded): Decoded => {
  const services = [...decoded.project.services].map(([name, service]): [string, Service] => [
    name,
    service.scale === undefined || service.deploy === undefined
      ? service
      : { ...service, deploy: { ...service.deploy, replicas: service.scale } },
  ])
  return { ...decoded, project: { ...decoded.project, services: new Map(services) } }
}

const readContextOf = (input: ProjectInput, env: Environment): ReadContext => ({
  readFile: input.readFile,
  home: env[homeVariable],
  interpolate: input.interpolate !== false,
  resolvePaths: input.resolvePaths !== false,
  warnings: [],
  read: [],
})

const readAll = (input: ProjectInput, name: string, env: Environment, readContext: ReadContext): LoadedModel => {
  const model = readModel(input.files, { directory: input.directory, env, open: input.paths.slice(0, 1) }, readContext)
  if (model.fields.size === 0) throw plainFailure("empty compose file")
  const merged = withJobsAsServices(model)
  const { root, variables } = takeVariableValues(input.forSwarm ? withStepServices(merged, name) : merged)
  const whole = input.normalise === false ? root : normaliseProject(root, name, lookupIn(env))
  return { name, root: whole, variables, env, warnings: readContext.warnings, read: readContext.read }
}

const load = (input: ProjectInput): LoadedProject => {
  const name = projectName(input)
  const env: Environment = { ...input.env, COMPOSE_PROJECT_NAME: name }
  const readContext = readContextOf(input, env)
  const model = readAll(input, name, env, readContext)
  const { root } = model
  const context: LoadContext = {
    dialect: "spec",
    document: { file: input.files[0]?.path ?? "-", lines: [], root },
    workingDir: input.directory,
    lookup: lookupIn(env),
    readFile: input.readFile,
    errors: [],
    warnings: readContext.warnings,
  }
  const decoded = decodeProject(root, name, input, context)
  if (input.consistency !== false) {
    const inconsistent = checkProject(decoded.project, new Set(decoded.disabled.keys()), {
      forSwarm: input.forSwarm === true,
      placeOf: (...keys) => positionOf(root, keys),
    })
    if (inconsistent.length > 0) throw new LoadFailure(inconsistent)
  }
  const selected = withSelected(input.consistency === false ? decoded : withReplicas(decoded), input)
  const used = input.allResources === true ? selected.project : withoutUnused(selected.project)
  const read = withFilesRead(used, root, input, model)
  const tooLarge = sizeError(read.services)
  if (tooLarge) throw plainFailure(tooLarge)
  const project = input.forSwarm ? withOwnLabelsMoved(read) : read
  const whole = { ...decoded.project, services: new Map([...decoded.project.services, ...decoded.disabled]) }
  return { ...model, ...selected, project, directory: input.directory, whole, read: [...new Set(model.read)] }
}

const attempt = <T>(work: () => T): Result.Result<T, ReadonlyArray<ComposeError>> => {
  try {
    return Result.succeed(work())
  } catch (error) {
    if (error instanceof LoadFailure) return Result.fail(error.errors)
    throw error
  }
}

/** Loads a project like `docker compose`. It merges the files first, where `docker stack` decodes each before merging. */
export const loadProject = (input: ProjectInput): Result.Result<LoadedProject, ReadonlyArray<ComposeError>> =>
  attempt(() => load(input))

/** Loads a project's files without decoding them. */
export const loadModel = (input: ProjectInput): Result.Result<LoadedModel, ReadonlyArray<ComposeError>> =>
  attempt(() => {
    const name = projectName(input)
    const env: Environment = { ...input.env, COMPOSE_PROJECT_NAME: name }
    const model = readAll(input, name, env, readContextOf(input, env))
    return {
      ...model,
      root: withJobsApart(input.services?.length ? withSelectedNodes(model.root, input.services) : model.root),
    }
  })
