// Decides whether a command of `compose` means containers of the engine, or a stack of its cluster.

import * as api from "../../../client/api/index.ts"
import type { OpenProject } from "../../../client/compose/open.ts"
import { allContainers, isUp } from "../../../client/compose/state.ts"
import { emptyAmong } from "../../../client/deploy/data/empty-volumes.ts"
import { anchorOf } from "../../../client/deploy/host-folders.ts"
import { pathName } from "../../../client/deploy/paths.ts"
import { CliError, ifAnswered } from "../../../client/errors.ts"
import { stackFilter } from "../../../client/release/namespace.ts"
import type { Service } from "../../../client/types.ts"
import { volumesIfKnown } from "../../../client/volumes.ts"
import { volumeName } from "../../../compose/engine/project.ts"
import { pathKey } from "../../../core/model/data/project-files.ts"
import { describeCheckout } from "../../../core/model/in-place.ts"
import { descope, scope } from "../../../core/model/stack.ts"
import { realpathSync } from "../../../core/platform/files.ts"
import { resolve } from "../../../core/platform/path.ts"
import { shellWord } from "../../../core/shell-word.ts"
import { shownLine } from "../../../core/shown-text.ts"
import { mayProveEmpty } from "../../../scheduler/data/empty-volumes.ts"
import { missedData } from "../../../scheduler/data/outside.ts"
import type { Cli } from "../../cli.ts"

export interface Deployed {
  readonly opened: OpenProject
  readonly stack: string
  /** The stack's services, sorted by name. */
  readonly services: ReadonlyArray<Service>
}

interface Purpose {
  /** Whether the command starts containers. */
  readonly starts?: boolean
  /** Whether the command removes containers, so that it also applies to the engine's stopped ones. */
  readonly removes?: boolean
  /** Whether a stack of which only volumes are left counts too. */
  readonly removesVolumes?: boolean
}

/**
 * Finds the deployed project. Undefined if the command is for the engine. Running containers of the project on the
 * engine itself take precedence, and for a command that removes containers, stopped ones do too.
 */
export async function findDeployed(
  cli: Cli,
  opened: OpenProject,
  purpose: Purpose = {},
): Promise<Deployed | undefined> {
  const own = await allContainers(cli, opened.project.name)
  if (own.length === 0) return findStack(cli, opened, purpose)
  if (purpose.removes || own.some(({ State }) => isUp(State) || State === "restarting")) return undefined

  const deployed = await findStackBeside(cli, opened)
  if (purpose.starts && !deployed) await refuseSecondWriter(cli, opened)
  return deployed
}

/**
 * Finds the deployed stack of a project that also has containers on the engine. If the engine runs none of the stack's
 * tasks, errors are ignored, so that a project that only the engine has works without a quorum.
 */
async function findStackBeside(cli: Cli, opened: OpenProject): Promise<Deployed | undefined> {
  const tasks = await api.listContainers(cli.engine, { filters: [stackFilter(opened.project.name)] })
  return tasks.length > 0 ? findStack(cli, opened, {}) : ifAnswered(findStack(cli, opened, {}))
}

/**
 * Whether the project is still deployed after a command has acted only on the engine's containers. `keys` are the
 * services that the command names.
 */
export async function isStillDeployed(cli: Cli, opened: OpenProject, keys: ReadonlyArray<string>): Promise<boolean> {
  const deployed = await findStackBeside(cli, opened)
  return deployed?.services.some((service) => keys.length === 0 || keys.includes(keyOf(deployed, service))) ?? false
}

async function findStack(cli: Cli, opened: OpenProject, purpose: Purpose): Promise<Deployed | undefined> {
  const stack = opened.project.name
  const filters = [stackFilter(stack)]
  if (!(await api.getInfo(cli.engine)).Swarm?.ControlAvailable) {
    if ((await api.listContainers(cli.engine, { filters })).length === 0) return undefined
    throw new CliError(`project ${stack} is deployed on a cluster: name one of its managers with -H or DOCKER_HOST`)
  }

  const services = (await api.listServices(cli.engine, { filters })).toSorted((a, b) =>
    a.Spec.Name < b.Spec.Name ? -1 : 1,
  )
  if (services.length === 0 && !purpose.removesVolumes) return undefined
  // Docker's own swarm has no list of cluster volumes. Its stacks do not count here, and are left to the `stack`
  // commands.
  const volumes = (await volumesIfKnown(cli))?.Volumes
  const declared = declaredVolumes(opened)
  const isLeft = volumes?.some(
    ({ Name, Stack }) => Stack === stack || declared.includes(Name) || Name.startsWith(scope(stack, "")),
  )
  return volumes && (services.length > 0 || isLeft) ? { opened, stack, services } : undefined
}

/** The names of the file's own volumes, or of its external ones. */
export const declaredVolumes = ({ whole }: OpenProject, isExternal = false): ReadonlyArray<string> =>
  [...whole.volumes].flatMap(([key, { external }]) => (Boolean(external) === isExternal ? volumeName(whole, key) : []))

/** Refuses to start stopped containers that have the volumes of a stack in Docker's own swarm. */
async function refuseSecondWriter(cli: Cli, opened: OpenProject): Promise<void> {
  const { name } = opened.project
  const volumes = [...declaredVolumes(opened), ...declaredVolumes(opened, true)]
  const tasks = volumes.length === 0 ? [] : await api.listContainers(cli.engine, { filters: [stackFilter(name)] })
  const shared = tasks.flatMap(({ Mounts }) => Mounts ?? []).find(({ Name = "" }) => volumes.includes(Name))
  if (shared === undefined) return
  throw new CliError(
    `the deployed project ${name} is using volume ${shared.Name}, so its old containers on this engine must not start. Remove them with 'drydock compose rm'`,
  )
}

/**
 * Refuses to create a project's containers on the engine while it is deployed, or if they would miss its data (see
 * `refuseMissedData`).
 */
export async function refuseSecondCopy(cli: Cli, opened: OpenProject): Promise<void> {
  if ((await findDeployed(cli, opened, { starts: true })) === undefined) return refuseMissedData(cli, opened)
  throw new CliError(
    `project ${opened.project.name} is deployed on this cluster, and this command would run a second copy beside it. Use 'drydock deploy', or another name with -p`,
  )
}

/**
 * Refuses to start containers on the engine that would not get the project's data, which the cluster still has after
 * `down`.
 */
export async function refuseMissedData(cli: Cli, opened: OpenProject): Promise<void> {
  const stack = opened.project.name
  const { ControlAvailable, NodeID: nodeId = "" } = (await api.getInfo(cli.engine)).Swarm ?? {}
  if (!ControlAvailable) return
  const own = await allContainers(cli, stack)
  if (own.some(({ State }) => isUp(State))) return

  // Ignore errors if the engine already has the project's containers, so that those start without a quorum.
  const known = await (own.length > 0 ? ifAnswered(volumesIfKnown(cli)) : volumesIfKnown(cli))
  const folders = mountedFolders(opened)
  const mounted = [
    ...declaredVolumes(opened),
    ...own.flatMap(({ Mounts }) => Mounts ?? []).flatMap(({ Name }) => Name ?? []),
    ...folders.map((folder) => anchorOf(stack, folder)),
  ]
  const paths = [...pathsByVolume(opened).keys()]
  // A project in place has left the volumes of its paths behind on purpose.
  const { Checkout } = (known && (await ifAnswered(api.listReleases(cli.engine, stack)))) ?? {}
  const missed = missedData({ stack, nodeId, mounted, paths }, known?.Volumes ?? []).filter(
    ({ Name, Origin }) => !(Checkout && (paths.includes(Name) || Origin?.Kind === "path")),
  )
  const empty = await emptyAmong(cli, missed.filter(mayProveEmpty))
  const withData = missed.filter((volume) => !empty.includes(volume))
  const places = withData.map(({ Name, HostFolder, Home }) => `${HostFolder ?? Name} on ${Home}`)
  if (Checkout && (Checkout.NodeID !== nodeId || Checkout.Folder !== realpathSync(opened.directory)))
    places.push(describeCheckout(Checkout))
  if (places.length === 0) return

  const fact = `the cluster keeps data of project ${stack} that these containers would not get: ${places.join(", ")}`
  const fixed = withData.flatMap(({ Name }) =>
    declaredVolumes(opened).includes(Name) && !Name.startsWith(scope(stack, "")) ? Name : [],
  )
  const rename = fixed.length > 0 ? `, and another 'name:' for the volume ${shownLine(fixed.join(", "))}` : ""
  throw new CliError(
    `${shownLine(fact)}\nTo start the project with its data, use 'drydock deploy'. For a fresh start, use another name with -p${rename}`,
  )
}

/** The mounted paths, by the name of the volume that a deploy would make of each. */
export function pathsByVolume(opened: OpenProject): ReadonlyMap<string, string> {
  const names = mountedFolders(opened).map((folder) => pathName(opened.directory, folder))
  return new Map(names.map((name) => [scope(opened.project.name, pathKey(name)), name]))
}

/** The sources of bind mounts, and the folders behind volumes with a `device`. */
function mountedFolders({ whole, disabled, directory }: OpenProject): ReadonlyArray<string> {
  const mounts = [...whole.services.values(), ...disabled.values()].flatMap(({ volumes = [] }) => volumes)
  return mounts.flatMap(({ type, source = "", volume }) => {
    if (type === "bind") return source
    const device = whole.volumes.get(source)?.driver_opts?.get("device")
    return device ? resolve(directory, device, volume?.subpath ?? "") : []
  })
}

export const keyOf = ({ stack }: Deployed, { Spec }: Service): string => descope(stack, Spec.Name)

export function serviceNamed(deployed: Deployed, key: string): Service {
  const found = deployed.services.find((service) => keyOf(deployed, service) === key)
  if (found) return found
  if (deployed.opened.project.services.get(key)?.triggers)
    throw new CliError(`job ${key} is not deployed: run 'drydock deploy ${shellWord(key)}' first`)
  const keys = deployed.services.map((service) => keyOf(deployed, service)).join(", ") || "none"
  throw new CliError(`service ${key} is not deployed: project ${deployed.stack} has ${keys}`)
}

/** The named services, or all. */
export const chosenServices = (deployed: Deployed, keys: ReadonlyArray<string>): ReadonlyArray<Service> =>
  keys.length === 0 ? deployed.services : [...new Set(keys)].map((key) => serviceNamed(deployed, key))
