// What a job does with data, as far as its mounts show it.

import { familiarName } from "../../core/image-name.ts"
import { filesImageOf } from "../../core/model/data/project-files.ts"
import { type MountUse, usesOf } from "../../core/model/mounts.ts"
import type { ServiceSpec } from "../../core/model/service.ts"
import { isShipped } from "../../core/model/shipped-image.ts"
import { isEqualSpec } from "../spec-equality.ts"

/** Whether a container has written to a project's shared path, which is data from then on. */
export type IsWritten = (path: string) => boolean

/** The name by which services share a volume, a host folder or a path of their project. */
function sharedNameOf({ kind, volume = "" }: MountUse, isWritten: IsWritten): string | undefined {
  // A project path counts only once a node has reported a write, since migrations often mount their sources writable
  // and only read them.
  const isUnwritten = kind === "path" && !isWritten(volume)
  return kind === "system" || isUnwritten ? undefined : volume || undefined
}

export const writtenBy = (spec: ServiceSpec, isWritten: IsWritten): ReadonlyArray<string> =>
  usesOf(spec).flatMap((use) => (use.isWritable && sharedNameOf(use, isWritten)) || [])

/** The volumes that a job fills for others: it writes to them, and other services mount them, all read-only. */
export function outputsOf(
  job: ServiceSpec,
  services: ReadonlyArray<ServiceSpec>,
  isWritten: IsWritten,
): ReadonlyArray<string> {
  const written = new Set(writtenBy(job, isWritten))
  if (written.size === 0) return []

  const others = services.filter(({ Name }) => Name !== job.Name).flatMap(usesOf)
  return [...written].filter((name) => {
    const uses = others.filter((use) => sharedNameOf(use, isWritten) === name)
    return uses.length > 0 && uses.every(({ isWritable }) => !isWritable)
  })
}

/** Whether a job mounts data besides its outputs. Anonymous volumes do not count, because each task gets new ones. */
export const mountsOtherData = (job: ServiceSpec, outputs: ReadonlyArray<string>, isWritten: IsWritten): boolean =>
  usesOf(job).some((use) => {
    if (use.kind === "system") return use.isOnHostDisk
    const name = use.kind === "anchor" ? undefined : sharedNameOf(use, isWritten)
    return name !== undefined && !outputs.includes(name)
  })

/**
 * The digest in an image's reference, if any. A shipped image is named after one of the services that use it, so only
 * its digest identifies it.
 */
const digestOf = (image: string): string | undefined =>
  isShipped(image) || image.includes("@") ? image.slice(image.lastIndexOf(":") + 1) : undefined

/**
 * Whether two references mean the same image. Digests are compared only if both have one, because a deploy that could
 * not reach the registry stores none.
 */
function isSameImage(a: string, b: string): boolean {
  if (digestOf(a) && digestOf(b)) return digestOf(a) === digestOf(b)
  return familiarName(a) === familiarName(b)
}

const imageOf = ({ TaskTemplate }: ServiceSpec): string => TaskTemplate.ContainerSpec?.Image ?? ""

/** The versions of a job's shipped files. A seed is left out, since it fills its volume only once. */
function filesOf(job: ServiceSpec): ReadonlyArray<string> {
  const files = usesOf(job).flatMap(
    ({ kind, mount }) => ((kind === "files" || kind === "path") && filesImageOf(mount)) || [],
  )
  return [...new Set(files)].sort()
}

/** Whether two versions of a job have the same image and the same shipped files. */
export const hasSameSources = (a: ServiceSpec, b: ServiceSpec): boolean =>
  isSameImage(imageOf(a), imageOf(b)) && isEqualSpec(filesOf(a), filesOf(b))
