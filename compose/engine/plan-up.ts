import type { Network, Service } from "../spec/types.ts"
import { manifestDigest } from "./images.ts"
import { labels } from "./labels.ts"
import { type Add, type PlannedOperation, planned } from "./operation.ts"
import { addRemoval, addStarts, addStops, type Startable } from "./plan.ts"
import {
  containerName,
  type EngineProject,
  imageOf,
  mountSources,
  networkName,
  replicasOf,
  selectedServices,
  volumeName,
} from "./project.ts"
import { asHashed, referencedServices, sharingError } from "./references.ts"
import {
  containersOf,
  mountedImageDigests,
  mountedImageIds,
  type ProjectContainer,
  type ProjectState,
} from "./state.ts"

/** When an existing container is replaced. */
export type RecreatePolicy = "always" | "changed" | "never"

export interface UpOptions {
  readonly recreate: (service: string) => RecreatePolicy
  /** Whether containers that replace others begin with empty anonymous volumes. */
  readonly renewVolumes?: boolean
  /** Names of volumes that are recreated, with the user's consent. */
  readonly replacedVolumes?: ReadonlyArray<string>
  /** The orphaned containers to remove. */
  readonly orphans?: ReadonlyArray<ProjectContainer>
  readonly hashesOf: (service: Service) => ReadonlyArray<string>
  readonly networkHashesOf: (network: Network) => ReadonlyArray<string>
}

/** Why `up` cannot succeed, as far as that is known before anything is changed. Undefined if nothing is wrong. */
export function upError(project: EngineProject, state: ProjectState): string | undefined {
  const owners = new Map<string, string>()
  const willExist = (key: string): boolean =>
    (project.services.has(key) ? replicasOf(project.services.get(key)) : containersOf(state.containers, key).length) > 0
  for (const [key, service] of project.services) {
    const missing = replicasOf(service) > 0 && sharingError(service, willExist)
    if (missing) return missing
    const { container_name: name } = service
    if (name === undefined) continue
    if (owners.has(name))
      return `services.${key}: container name "${name}" is already in use by service ${owners.get(name)}`
    if (replicasOf(service) > 1)
      return `WARNING: The "${key}" service is using the custom container name "${name}". Docker requires each container to have a unique name. Remove the custom name to scale the service`
    owners.set(name, key)
  }
  return undefined
}

/**
 * Plans what `up` has to do once the images are there. A running container that matches the file is left alone, unless
 * the options replace it, or a replaced dependency or network restarts it.
 */
export function planUp(
  project: EngineProject,
  state: ProjectState,
  options: UpOptions,
): ReadonlyArray<PlannedOperation> {
  const { orphans = [], replacedVolumes = [] } = options
  const isLost = (one: ProjectContainer) =>
    orphans.includes(one) || one.mounts.some(({ Name = "" }) => replacedVolumes.includes(Name))
  const containers = state.containers.filter((one) => !isLost(one))
  const scope: Scope = { project, state: { ...state, containers }, options }
  const replicas = new Map<string, ReadonlyArray<Replica>>()
  for (const key of selectedServices(project)) replicas.set(key, replicasFor(scope, key, replicas))
  const networks = changedNetworks(scope)
  const isReplaced = (key: string) => replicas.get(key)?.some(({ existing, isKept }) => existing && !isKept)
  const restarts = (key: string) =>
    [...(project.services.get(key)?.depends_on ?? [])].some(([other, { restart }]) => restart && isReplaced(other))
  const interrupted = containers.filter(
    (one) =>
      one.isRunning &&
      ((!one.isOneOff && restarts(one.service)) || one.networks.some((name) => networks.includes(name))),
  )
  return planned((add) => {
    const cleared = [
      ...addStops(add, project, interrupted),
      ...state.containers.filter(isLost).map((one) => addRemoval(add, one)),
    ]
    const ready = [...cleared, ...addNetworks(add, scope, networks, cleared), ...addVolumes(add, scope, cleared)]
    const created = new Map<string, ReadonlyArray<string>>()
    const idle: Array<Startable> = []
    for (const [key, own] of replicas) {
      const surplus = containersOf(containers, key).filter((one) => !own.some(({ existing }) => existing === one))
      const needs = [
        ...ready,
        ...surplus.map((one) => addRemoval(add, one, ready)),
        ...referencedServices(project.services.get(key) ?? {}).flatMap((other) => created.get(other) ?? []),
      ]
      const creations = own
        .filter(({ isKept }) => !isKept)
        .map(({ name, number, existing }) => {
          const replacing = existing && { replaces: existing, renewVolumes: options.renewVolumes ?? false }
          return add(`create ${name}`, { op: "create container", service: key, number, name, ...replacing }, needs)
        })
      created.set(key, [...needs.slice(ready.length), ...creations])
      for (const { name, existing, isKept } of own)
        if (isKept && existing?.isRunning && !existing.isPaused && !interrupted.includes(existing))
          add(`keep ${name}`, { op: "keep", name })
        else idle.push({ name, service: key, needs: isKept ? needs : [`create ${name}`] })
    }
    addStarts(add, project, idle)
    // Restart what was stopped to replace a network, even if its service was not selected.
    for (const { name, service, isOneOff } of interrupted)
      if (!replicas.has(service) && !isOneOff) add(`start ${name}`, { op: "start", name, service }, ready)
  })
}

interface Scope {
  readonly project: EngineProject
  readonly state: ProjectState
  readonly options: UpOptions
}

/** A container that a service is to have. */
interface Replica {
  readonly name: string
  readonly number: number
  readonly existing?: ProjectContainer
  readonly isKept: boolean
}

/**
 * Decides which containers a service keeps, replaces or creates. `decided` must already have the services that it
 * refers to. Scaling down drops outdated containers first.
 */
function replicasFor(
  scope: Scope,
  key: string,
  decided: ReadonlyMap<string, ReadonlyArray<Replica>>,
): ReadonlyArray<Replica> {
  const { project, state, options } = scope
  const service = project.services.get(key) ?? {}
  // A container that is yet to be created gets an empty ID, so that no existing hash matches.
  const future = (other: string) =>
    decided
      .get(other)
      ?.map(({ name, existing, isKept }) => ({ name, id: isKept && existing ? existing.id : "" }))
      .sort((a, b) => (a.name < b.name ? -1 : 1)) ?? containersOf(state.containers, other)
  const hashes = options.hashesOf(asHashed(service, future))
  const policy = options.recreate(key)
  const present = containersOf(state.containers, key)
    .map((existing): Replica => {
      const { number } = existing
      const isKept =
        policy === "never" ||
        (policy === "changed" &&
          isHashOf(hashes, existing.configHash, existing.version) &&
          isCurrent(scope, service, existing))
      return { existing, number, isKept, name: isKept ? existing.name : containerName(project, key, number) }
    })
    .sort((a, b) => Number(b.isKept) - Number(a.isKept) || a.number - b.number)
    // Duplicates are dropped, because an interrupted replacement leaves two containers with one number.
    .filter(({ number }, index, all) => all.findIndex((other) => other.number === number) === index)
  const last = Math.max(0, ...present.map(({ number }) => number))
  return Array.from({ length: replicasOf(service) }, (_, index) => {
    const number = last + 1 + index - present.length
    return present[index] ?? { name: containerName(project, key, number), number, isKept: false }
  })
}

/** Matches the versions that may have written a former hash: Drydock before 0.14, and docker compose before 5.5. */
const formerVersion = /^v?(0\.(\d|1[0-3])\.|[12]\.|5\.[0-4]\.)/

/** Whether an object has the current hash, or the former one. In a newer object, that one would hide a change. */
const isHashOf = ([current, former]: ReadonlyArray<string>, hash: string, version = ""): boolean =>
  hash === current || (hash === former && formerVersion.test(version))

/**
 * Whether a container is up to date in what the config hash does not cover: the images, volumes and networks that the
 * service names.
 */
function isCurrent({ project, state }: Scope, service: Service, container: ProjectContainer): boolean {
  const { service: key, number, name, mountedImages, mountedDigests } = container
  const image = state.images.get(imageOf(project, key))
  const hasInterimName = /^[0-9a-f]{12}_(.*)$/.exec(name)?.[1] === containerName(project, key, number)
  const isOn = (network: string) =>
    container.networks.some((own) => own === network || state.networks.get(own)?.id === network)
  return (
    !hasInterimName &&
    (image === undefined || [image.id, manifestDigest(image, service)].includes(container.imageId)) &&
    (mountedDigests === undefined || mountedDigests === mountedImageDigests(service, state.images)) &&
    (mountedImages === undefined || mountedImages === mountedImageIds(service, state.images)) &&
    mountSources(service, "volume").every((volume) =>
      container.mounts.some(({ Name }) => Name === volumeName(project, volume)),
    ) &&
    (!container.isRunning ||
      [...(service.networks?.keys() ?? [])].every((network) => isOn(networkName(project, network))))
  )
}

/** Names of the project's own networks that differ from the file. One without a hash is left as it is. */
const changedNetworks = ({ project, state, options }: Scope): ReadonlyArray<string> =>
  [...project.networks].flatMap(([key, network]) => {
    const { name = key, external } = network
    const {
      [labels.project]: owner,
      [labels.configHash]: hash,
      [labels.version]: version,
    } = state.networks.get(name)?.labels ?? {}
    return !external && owner === project.name && hash && !isHashOf(options.networkHashesOf(network), hash, version)
      ? [name]
      : []
  })

const addNetworks = (
  add: Add,
  { project, state }: Scope,
  changed: ReadonlyArray<string>,
  cleared: ReadonlyArray<string>,
): ReadonlyArray<string> =>
  [...project.networks].flatMap(([key, { name = key, external }]) => {
    const isChanged = changed.includes(name)
    if (external || (state.networks.has(name) && !isChanged)) return []
    const reconnect = state.containers.filter(({ networks, isOneOff }) => !isOneOff && networks.includes(name))
    const removed = isChanged ? [add(`remove network ${key}`, { op: "replace network", name }, cleared)] : []
    return [add(`network ${key}`, { op: "create network", key, name, reconnect }, removed)]
  })

const addVolumes = (
  add: Add,
  { project, state, options }: Scope,
  cleared: ReadonlyArray<string>,
): ReadonlyArray<string> =>
  [...project.volumes].flatMap(([key, { name = key, external }]) => {
    const isChanged = options.replacedVolumes?.includes(name)
    if (external || (state.volumes.has(name) && !isChanged)) return []
    const removed = isChanged ? [add(`remove volume ${key}`, { op: "replace volume", name }, cleared)] : []
    return [add(`volume ${key}`, { op: "create volume", key, name }, removed)]
  })
