// Finds the absolute paths that belong to the project. Some projects name their own folder that way, in a variable, and
// no node has that path.

import { isOnDrive } from "../../core/client-path.ts"
import { detailsLabel } from "../../core/model/data/path-details.ts"
import { pathKey } from "../../core/model/data/project-files.ts"
import { mountsOf, useOf, usesOf } from "../../core/model/mounts.ts"
import { scope } from "../../core/model/stack.ts"
import { realpathSync } from "../../core/platform/files.ts"
import { type ClientPath, relative, resolve } from "../../core/platform/path.ts"
import { hasOnlyTrackedFiles, kindOf, repositoryOf, trackedIn } from "./checkout.ts"
import { anchorOf } from "./host-folders.ts"
import { type DeployableProject, withOwnPaths } from "./load.ts"
import { PathError } from "./path-error.ts"
import { below, pathName } from "./paths.ts"
import { mayHaveRun, type PresentService } from "./present.ts"

export interface ClusterFacts {
  readonly present: ReadonlyArray<PresentService>
  /** The names of the cluster's volumes, including those that a removed stack has left. */
  readonly volumes: ReadonlyArray<string>
}

/** Returns the path of the project that an absolute path stands for, or undefined if it is a path of the node. */
export type OwnPathFinder = (path: ClientPath) => ClientPath | undefined

/**
 * Decides which absolute paths are the project's. A path that is already deployed stays the node's or the project's. A
 * new one is the project's if it contains only files that git tracks, unless those are just placeholders in a folder
 * that containers write to.
 */
function ownPathFinder(loaded: DeployableProject, facts: ClusterFacts): OwnPathFinder {
  const { directory, project } = loaded
  const onNodes = facts.present.filter(mayHaveRun).flatMap(({ spec }) => usesOf(spec).map(({ volume }) => volume))
  const ofProject = facts.present.flatMap(({ spec }) => detailsLabel.value(spec.Labels).map(({ Name }) => Name))

  return (path) => {
    if (onNodes.includes(path) || useOf({ Type: "bind", Source: path }).kind === "system") return undefined
    const own = fromProject(directory, path)
    const name = pathName(directory, own)
    if (ofProject.includes(name)) return own
    if (facts.volumes.includes(anchorOf(project.name, path)) || !isTracked(directory, path)) return undefined

    // The path is the project's if a removed stack has left a volume for it, or if another mount names it relatively
    // and has to see the same files.
    const hasVolume = facts.volumes.some((volume) => volume.startsWith(scope(project.name, pathKey(name))))
    const isAlsoRelative = loaded.binds.some(({ source, isOfProject }) => isOfProject && source === own)
    // A Windows path is the project's too, because no node has one.
    return hasVolume || isAlsoRelative || isOnDrive(path) || !isKeptForWriting(loaded, path) ? own : undefined
  }
}

/**
 * Whether a tracked path has only placeholders, and a service writes to it: through a mount of the path, of a part of
 * it, or of a folder around it that also has only placeholders.
 */
function isKeptForWriting(loaded: DeployableProject, path: ClientPath): boolean {
  const isBlank = (folder: ClientPath): boolean => kindOf(folder) !== "file" && trackedIn(folder).length === 0
  const writesThere = (source: ClientPath): boolean =>
    below(path, source) !== undefined ||
    (below(source, path) !== undefined && isTracked(loaded.directory, source) && isBlank(source))
  return isBlank(path) && writtenPaths(loaded).some(writesThere)
}

/** The absolute paths that services write to, including those behind a volume's `device`. */
function writtenPaths({ directory, project, binds }: DeployableProject): ReadonlyArray<ClientPath> {
  const mounts = [...project.services.values()].flatMap(({ volumes = [] }) => volumes)
  const devices = mounts.flatMap(({ type, source = "", read_only }) => {
    const device = type === "volume" && !read_only && project.volumes.get(source)?.driver_opts?.get("device")
    return device ? resolve(directory, device) : []
  })
  return [
    ...devices,
    ...binds.flatMap(({ source, mount, isOfProject }) => (isOfProject || mount.read_only ? [] : source)),
  ]
}

/**
 * Rewrites an absolute path so that it is reached through the project's folder. A variable and the shell may reach the
 * same checkout through different links.
 */
export function fromProject(directory: ClientPath, path: ClientPath): ClientPath {
  if (below(directory, path) !== undefined || !isReadable(path) || !isReadable(directory)) return path
  return resolve(directory, relative(realpathSync(directory), realpathSync(path)))
}

function isReadable(path: ClientPath): boolean {
  try {
    return kindOf(realpathSync(path)) !== "special"
  } catch (error) {
    // A path that is meant for the nodes may be missing here, or unreadable for this user.
    if (typeof Object(error).code === "string") return false
    throw error
  }
}

const isTracked = (directory: ClientPath, path: ClientPath): boolean =>
  isInRepository(directory, path, hasOnlyTrackedFiles)

/** Whether a path is in the project's repository, and passes a further test that may ask git. */
export function isInRepository(
  directory: ClientPath,
  path: ClientPath,
  test: (path: ClientPath) => boolean = () => true,
): boolean {
  try {
    const repository = isReadable(path) ? repositoryOf(directory) : undefined
    return repository !== undefined && below(repository, realpathSync(path)) !== undefined && test(path)
  } catch (error) {
    // Git does not trust the repository, so nothing shows that the path is the project's.
    if (error instanceof PathError) return false
    throw error
  }
}

/** Finds all mounts of the project's own files, given the services and volumes that the cluster has. */
export function withProjectPaths(
  loaded: DeployableProject,
  present: ReadonlyArray<PresentService>,
  volumes: ReadonlyArray<string>,
): DeployableProject {
  // A volume that has worked keeps its device, which may hold data on its node.
  const inUse = present.filter(mayHaveRun).flatMap(({ spec }) => mountsOf(spec).flatMap(({ Source }) => Source ?? []))
  return withOwnPaths(loaded, inUse, ownPathFinder(loaded, { present, volumes }))
}
