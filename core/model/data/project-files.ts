import { createHash } from "../../platform/crypto.ts"
import type { Mount } from "../container-spec.ts"
import type { ServiceSpec } from "../service.ts"
import { scope, stackNameOf } from "../stack.ts"

/**
 * The label of a volume mount that is filled from a shipped image. A mount without a name gets its own copy for each
 * task, unless it is a shared path. A named volume is filled once, when it is created.
 */
export const filesLabel = "drydock.files"

/** The folder that holds the files in an image of a project's files. */
export const filesFolder = "files"

/** Files that a task's replacement will mount. */
export interface UpcomingFiles {
  readonly Image: string
  /** The shared path that the files are for. Without one, each task has its own copy. */
  readonly Path?: string
}

export const filesImageOf = (mount: Mount): string | undefined => mount.VolumeOptions?.Labels?.[filesLabel]

/**
 * The part of a volume's and an image's name that stands for a project path. Changing it would separate deployed
 * services from their data.
 */
export function pathKey(name: string): string {
  const words = name
    .toLowerCase()
    .slice(-40)
    .match(/[a-z0-9]+/g) ?? ["project"]
  return [...words, createHash("sha256").update(name).digest("hex").slice(0, 6)].join("-")
}

/** The prefix of a service label, followed by a path's name, that says what the path became. */
export const treatmentLabel = "drydock.path:"

/** The volumes that a service mounts in place of its project's folders. */
export const dataFoldersOf = (spec: ServiceSpec): ReadonlyArray<string> =>
  Object.entries(spec.Labels ?? {})
    .filter(([key, treatment]) => key.startsWith(treatmentLabel) && treatment !== "ship")
    .map(([key]) => scope(stackNameOf(spec) ?? "", pathKey(key.slice(treatmentLabel.length))))
