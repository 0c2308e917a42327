import { containerBody, seccompProfilePath } from "../../compose/engine/container-body.ts"
import { type LocalImage, manifestDigest } from "../../compose/engine/images.ts"
import { labels } from "../../compose/engine/labels.ts"
import { type MountPoint, withInherited } from "../../compose/engine/mounts.ts"
import type { Operation } from "../../compose/engine/operation.ts"
import { imageOf } from "../../compose/engine/project.ts"
import { asHashed, type ContainersOf, referencedServices, sharingError } from "../../compose/engine/references.ts"
import { containersOf, mountedImageDigests, mountedImageIds, type ProjectState } from "../../compose/engine/state.ts"
import type { Project, Service } from "../../compose/spec/types.ts"
import { atLeast } from "../../core/api-version.ts"
import { bytesOf } from "../../core/files/bytes.ts"
import { resolve } from "../../core/platform/path.ts"
import { type ArchiveEntry, pack } from "../../core/tar/tar.ts"
import { messageOf } from "../../core/thrown.ts"
import { drydockVersion } from "../../core/version.ts"
import * as api from "../api/index.ts"
import type { Caller } from "../caller.ts"
import { at } from "../engine-client.ts"
import { CliError } from "../errors.ts"
import { pluginVersion } from "./buildx.ts"
import { proxyVariables } from "./environment.ts"
import { hashOf, type OpenProject } from "./open.ts"
import { readText } from "./read-project.ts"
import { projectContainers, stateOf, unless } from "./state.ts"

/**
 * Creates a service's container. A replacement takes over the old container's name and, unless `renewVolumes` is set,
 * its anonymous volumes. The old container is removed once the new one exists.
 */
export async function createContainer(
  caller: Caller,
  opened: OpenProject,
  { service: key, number, name, replaces, renewVolumes }: Extract<Operation, { readonly op: "create container" }>,
  { images = new Map(), timeout }: { readonly images?: ProjectState["images"]; readonly timeout?: number | undefined },
): Promise<void> {
  const { engine } = caller
  const { project } = opened
  const service = project.services.get(key) ?? {}
  const replaced = service.container_name ?? [key, number].join(project.separator ?? "-")
  const id = await makeContainer(caller, opened, key, service, {
    name,
    images,
    labels: {
      [labels.number]: String(number),
      [labels.oneOff]: "False",
      ...(replaces && { [labels.replace]: replaced }),
    },
    ...(replaces && {
      interimName: `${replaces.id.slice(0, 12)}_${name}`,
      inherited: renewVolumes ? [] : replaces.mounts,
    }),
  })
  if (replaces === undefined) return
  await unless([404], engine.post(at("containers", replaces.id, "/stop"), { query: { t: timeout } }))
  await unless([404], engine.delete(at("containers", replaces.id), { query: { force: 1 } }))
  await engine.post(at("containers", id, "/rename"), { query: { name } })
}

interface CreateOptions {
  /** The container's name, also on its networks. */
  readonly name: string
  /** The container's name while its predecessor still exists. */
  readonly interimName?: string
  readonly labels: Readonly<Record<string, string>>
  readonly images: ProjectState["images"]
  /** The mounts of its predecessor. */
  readonly inherited?: ReadonlyArray<MountPoint>
  /** Set for a one-off container of `run`. */
  readonly oneOff?: { readonly noAliases: boolean; readonly autoRemove: boolean }
}

/**
 * Creates a container of a service, with the project's labels, and the contents of its secrets and configs. Returns its
 * ID.
 */
export async function makeContainer(
  caller: Caller,
  opened: OpenProject,
  key: string,
  service: Service,
  { name, interimName = name, labels: own, images, inherited = [], oneOff }: CreateOptions,
): Promise<string> {
  const { project, env, progress } = opened
  const image = imageOf(project, key)
  const referenced = await referencedContainers(caller, project, service)
  const complete: Service = {
    ...withInherited(service, inherited, images.get(image)?.volumes ?? []),
    environment: new Map<string, string | null>([...proxyVariables(caller), ...(service.environment ?? [])]),
    security_opt: (service.security_opt ?? []).map((option) => withSeccompProfile(opened, option)),
  }
  const body = containerBody(project, key, complete, {
    name,
    image,
    containersOf: referenced,
    noAliases: oneOff?.noAliases ?? false,
    labels: {
      ...labelsOf(opened, key, service, images),
      [labels.image]: await imageLabel(caller, service, images.get(image)),
      [labels.configHash]: hashOf(asHashed(service, referenced)),
      ...own,
    },
  })
  const networks = Object.entries(body.NetworkingConfig.EndpointsConfig)
  const { Id, Warnings } = await api.createContainer(caller.engine, {
    query: { name: interimName, platform: service.platform || env.DOCKER_DEFAULT_PLATFORM || undefined },
    body: {
      ...body,
      ...(oneOff && { AttachStdin: service.stdin_open, StdinOnce: service.stdin_open }),
      HostConfig: { ...body.HostConfig, AutoRemove: oneOff?.autoRemove },
      NetworkingConfig: { EndpointsConfig: Object.fromEntries(networks.slice(0, 1)) },
    },
  })
  for (const warning of Warnings ?? []) progress.tell({ id: key, text: warning, end: "warned" })
  try {
    // Older engines take one network at a time.
    for (const [network, EndpointConfig] of networks.slice(1))
      await caller.engine.post(at("networks", network, "/connect"), { body: { Container: Id, EndpointConfig } })
    await putContents(caller, opened, key, Id)
  } catch (error) {
    // Remove the container, or the next `up` would see its hash and take it for complete.
    await caller.engine.delete(at("containers", Id), { query: { force: 1 } })
    throw error
  }
  return Id
}

/** The installed version of docker compose, looked up once for all containers of a command. */
const composeVersions = new WeakMap<Caller["env"], Promise<string | undefined>>()

/**
 * The value of the image label that the installed docker compose would write, which changed in 5.4. Docker compose
 * recreates a container with any other value. Drydock accepts the old and the new form.
 */
async function imageLabel(caller: Caller, service: Service, image: LocalImage | undefined): Promise<string> {
  if (image === undefined) return ""
  const digest = manifestDigest(image, service)
  if (digest === image.id) return digest

  if (!composeVersions.has(caller.env)) composeVersions.set(caller.env, pluginVersion(caller, "compose"))
  const installed = await composeVersions.get(caller.env)
  // A build without a number, such as conda-forge's, counts as current.
  return installed !== undefined && !atLeast(installed, "5.4") ? image.id : digest
}

function labelsOf(
  { project, files, envFiles, directory }: OpenProject,
  key: string,
  service: Service,
  images: ProjectState["images"],
): Readonly<Record<string, string>> {
  const dependencies = [...(service.depends_on ?? [])].map(
    ([other, { condition = "service_started", restart = false }]) => `${other}:${condition}:${restart}`,
  )
  const mounted = mountedImageIds(service, images)
  return {
    [labels.project]: project.name,
    [labels.service]: key,
    [labels.version]: drydockVersion,
    [labels.configFiles]: files.join(","),
    [labels.workingDir]: directory,
    [labels.dependsOn]: dependencies.join(","),
    ...(envFiles.length > 0 && { [labels.envFiles]: envFiles.join(",") }),
    ...(mounted !== "" && {
      [labels.mountedImages]: mounted,
      [labels.mountedDigests]: mountedImageDigests(service, images),
    }),
  }
}

/**
 * Looks up the current containers of the services that a service refers to. Throws CliError if it shares a namespace or
 * volumes with a service that has no container.
 */
export async function referencedContainers(caller: Caller, project: Project, service: Service): Promise<ContainersOf> {
  const services = referencedServices(service)
  const all = services.length === 0 ? [] : (await projectContainers(caller, project.name, services)).map(stateOf)
  const error = sharingError(service, (other) => containersOf(all, other).length > 0)
  if (error !== undefined) throw new CliError(error)
  return (other) => containersOf(all, other)
}

/** Replaces the path in a seccomp option with the profile's text, which is what the engine expects. */
function withSeccompProfile({ directory }: OpenProject, option: string): string {
  const path = seccompProfilePath(option)
  if (path === undefined) return option
  try {
    return `seccomp=${readText(resolve(directory, path), path).replace(/\s*\n\s*/g, "")}`
  } catch (error) {
    throw new CliError(`opening seccomp profile (${path}) failed: ${messageOf(error)}`)
  }
}

/**
 * Writes a service's secrets and configs into its container, except those that are mounted from this machine's files.
 * This is repeated at each start.
 */
export async function putContents(
  caller: Caller,
  opened: OpenProject,
  key: string,
  containerId: string,
): Promise<void> {
  const { project } = opened
  const service = project.services.get(key) ?? {}
  const entries = [
    ...entriesOf(opened, "secret", project.secrets, service.secrets, "run/secrets/"),
    ...entriesOf(opened, "config", project.configs, service.configs, ""),
  ]
  if (entries.length === 0) return
  if (service.read_only)
    throw new CliError(
      `cannot create a secret or config in read-only service ${key}: \`file\` is the sole supported option`,
    )
  await caller.engine.put(at("containers", containerId, "/archive"), { query: { path: "/" }, body: pack(entries) })
}

function entriesOf(
  { variables }: OpenProject,
  kind: "secret" | "config",
  known: Project["secrets"],
  references: Service["secrets"] = [],
  folder: string,
): ReadonlyArray<ArchiveEntry> {
  return references.flatMap(({ source = "", target = source, mode = "0444", uid = "0", gid = "0" }): ArchiveEntry[] => {
    const { file, content, environment, external } = known.get(source) ?? {}
    if (file !== undefined) return []
    if (external) throw new CliError(`unsupported external ${kind} ${source}`)
    const text = content ?? variables.get(`${kind}s.${source}`)
    if (text === undefined)
      throw new CliError(
        `environment variable ${JSON.stringify(environment ?? "")} required by ${kind} ${JSON.stringify(source)} is not set`,
      )
    const data = Buffer.from(text).toString("latin1")
    const path = target.startsWith("/") ? target.slice(1) : folder + target
    const owner = { uid: Number(uid), gid: Number(gid), mode: Number.parseInt(mode, 8), time: Date.now() }
    return [[bytesOf(path), { type: "file", data, ...owner }]]
  })
}
