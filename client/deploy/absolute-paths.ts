// Some projects name their own folder by its absolute path, in a variable. No node has that path.

import { useOf, usesOf } from "../../core/model/mounts.ts"
import { detailsLabel } from "../../core/model/path-details.ts"
import { realpathSync } from "../../core/platform/files.ts"
import { type ClientPath, relative, resolve } from "../../core/platform/path.ts"
import { hasOnlyTrackedFiles, kindOf, repositoryOf } from "./checkout.ts"
import { anchorOf } from "./host-folders.ts"
import type { DeployableProject } from "./load.ts"
import { PathError } from "./path-error.ts"
import { below, pathName } from "./paths.ts"
import { mayHaveRun, type PresentService } from "./present.ts"

export interface ClusterFacts {
  readonly present: ReadonlyArray<PresentService>
  /** The names of the cluster's volumes, also those that a removed stack has left. */
  readonly volumes: ReadonlyArray<string>
}

/** The path of the project that an absolute path stands for. Undefined if it means the node's. */
export type OwnPathFinder = (path: ClientPath) => ClientPath | undefined

/** A path stays what it is deployed as. A new one is the project's if it has nothing but the repository's files. */
export function ownPathFinder({ directory, project }: DeployableProject, facts: ClusterFacts): OwnPathFinder {
  const onNodes = facts.present.filter(mayHaveRun).flatMap(({ spec }) => usesOf(spec).map(({ volume }) => volume))
  const ofProject = facts.present.flatMap(({ spec }) => detailsLabel.value(spec.Labels).map(({ Name }) => Name))

  return (path) => {
    if (onNodes.includes(path) || useOf({ Type: "bind", Source: path }).kind === "system") return undefined
    const own = fromProject(directory, path)
    if (ofProject.includes(pathName(directory, own))) return own
    return facts.volumes.includes(anchorOf(project.name, path)) || !isTracked(directory, path) ? undefined : own
  }
}

/** The variable and the shell may reach the checkout through different links. */
function fromProject(directory: ClientPath, path: ClientPath): ClientPath {
  if (below(directory, path) !== undefined || !isReadable(path) || !isReadable(directory)) return path
  return resolve(directory, relative(realpathSync(directory), realpathSync(path)))
}

function isReadable(path: ClientPath): boolean {
  try {
    return kindOf(realpathSync(path)) !== "special"
  } catch (error) {
    // A path of the nodes need not exist here, or may be closed to this user.
    if (typeof Object(error).code === "string") return false
    throw error
  }
}

function isTracked(directory: ClientPath, path: ClientPath): boolean {
  try {
    const repository = isReadable(path) ? repositoryOf(directory) : undefined
    return repository !== undefined && below(repository, realpathSync(path)) !== undefined && hasOnlyTrackedFiles(path)
  } catch (error) {
    // Git does not trust the repository, so nothing shows that the path is the project's.
    if (error instanceof PathError) return false
    throw error
  }
}
