// Finds the services whose unchanged tag keeps its version because they have data. A change of the application must not
// upgrade its database.

import { repositoryOf, taggedImage } from "../../../core/image-name.ts"
import type { FormerImage } from "../../../core/model/cluster.ts"
import { isKnownDatabase } from "../../../core/model/data/databases.ts"
import { copiedLabel } from "../../../core/model/labels/own-labels.ts"
import { imageNameLabel } from "../../../core/model/labels/project-labels.ts"
import type { ServiceSpec } from "../../../core/model/service.ts"
import { isShipped } from "../../../core/model/shipped-image.ts"
import { mayHaveData } from "../../../scheduler/data/holdings.ts"
import { mayFindData } from "../../../scheduler/data/outside.ts"
import type { ShownVolume } from "../../../scheduler/volumes/view.ts"
import { withImage } from "../../registry/distribution.ts"
import { imageOf } from "../convert.ts"
import type { PresentService } from "../present.ts"

/** The services that keep a deployed version of their tag: by service name, the spec that has that version. */
export type HeldTags = ReadonlyMap<string, ServiceSpec>

/**
 * The version that a service runs. That is its image or, if it runs a copy shipped from the builder, the registry's
 * image that was copied. Before 0.11.0 no label recorded this, so a database's image name stands in.
 */
export function versionOf(spec: ServiceSpec): string {
  if (!isShipped(imageOf(spec))) return imageOf(spec)
  const name = isKnownDatabase(spec) ? spec.Labels?.[imageNameLabel] : undefined
  return spec.Labels?.[copiedLabel] ?? name ?? imageOf(spec)
}

export const tagOf = (deployed: ServiceSpec): string => versionOf(deployed).replace(/@.*/, "")

/** A tag with the digest of an engine's image. Undefined if that is not from the tag's repository. */
export const pinnedTo = (tag: string, repoDigests: ReadonlyArray<string> | null | undefined): string | undefined =>
  repoDigests?.find((name) => repositoryOf(name) === repositoryOf(tag))?.replace(/^.*@/, `${tag}@`)

/** The key of the service that a key belongs to. The jobs of `pre_start` belong to their service. */
export const serviceKeyOf = (key: string): string => key.replace(/-pre-start-\d+$/, "")

/**
 * Finds the services that may keep their deployed version. Services with one tag stay together, so that a migration is
 * not newer than its application.
 */
export function heldTags(
  services: ReadonlyArray<ServiceSpec>,
  present: ReadonlyArray<PresentService>,
  volumes: ReadonlyArray<ShownVolume>,
  returning: ReadonlyArray<ServiceSpec>,
): HeldTags {
  const held = new Map<string, ServiceSpec>()
  for (const wanted of services) {
    const tag = taggedImage(imageOf(wanted))
    const users = present.filter(({ spec }) => tagOf(spec) === tag)
    const withData = users.find(({ spec, hasStarted }) => mayHaveData(spec, hasStarted, volumes))
    // Many projects upgrade their application with `down` and a new start, so among removed services that come back,
    // only a database keeps its version.
    const databases = returning.filter((spec) => tagOf(spec) === tag && isKnownDatabase(spec))
    const model = withData?.spec ?? databases[0]
    const own = [...users.map(({ spec }) => spec), ...databases].find(({ Name }) => Name === wanted.Name)
    if (model) held.set(wanted.Name, own ?? model)
  }
  return held
}

/** The services that come back to their data under the same tag, each with the version that it had before its removal. */
export function returningServices(
  services: ReadonlyArray<ServiceSpec>,
  deployed: ReadonlyArray<ServiceSpec>,
  formerImages: ReadonlyArray<FormerImage>,
  volumes: ReadonlyArray<ShownVolume>,
): ReadonlyArray<ServiceSpec> {
  return services.flatMap((spec) => {
    const former = formerImages.find(({ Service }) => Service === spec.Name)
    if (!former?.Image.startsWith(`${taggedImage(imageOf(spec))}@`)) return []
    const returns = !deployed.some(({ Name }) => Name === spec.Name) && mayFindData(spec, volumes)
    const TaskTemplate = { ...spec.TaskTemplate, Placement: { Platforms: former.Platforms } }
    return returns ? withImage({ ...spec, TaskTemplate }, former.Image) : []
  })
}
