// A change of the application must not upgrade its database, so an unchanged tag keeps its version where there is data.

import type { StackSpecs } from "../../../compose/convert.ts"
import type { Project } from "../../../compose/spec/types.ts"
import { taggedImage } from "../../../core/image-name.ts"
import type { ServiceSpec } from "../../../core/model/service.ts"
import { isShipped } from "../../../core/model/shipped-image.ts"
import { descope } from "../../../core/model/stack.ts"
import { mayHaveData } from "../../../scheduler/data/holdings.ts"
import type { ShownVolume } from "../../../scheduler/volumes/view.ts"
import { imageOf } from "../convert.ts"
import type { PresentService } from "../present.ts"

/** By the name of a service, the deployed spec whose version of the image it gets. */
export type HeldTags = ReadonlyMap<string, ServiceSpec>

export const tagOf = (deployed: ServiceSpec): string => imageOf(deployed).replace(/@.*/, "")

/** The jobs of `pre_start` belong to their service. */
export const serviceKeyOf = (key: string): string => key.replace(/-pre-start-\d+$/, "")

/** Services with one tag stay together, so that a migration is not newer than its application. */
export function heldTags(
  project: Project,
  { services, namespace }: StackSpecs,
  present: ReadonlyArray<PresentService>,
  volumes: ReadonlyArray<ShownVolume>,
): HeldTags {
  const held = new Map<string, ServiceSpec>()
  for (const wanted of services) {
    const tag = taggedImage(imageOf(wanted))
    const key = serviceKeyOf(descope(namespace, wanted.Name))
    if (isShipped(tag) || project.services.get(key)?.pull_policy === "always") continue

    const users = present.filter(({ spec }) => tagOf(spec) === tag)
    const withData = users.find(({ spec, hasStarted }) => mayHaveData(spec, hasStarted, volumes))
    if (withData) held.set(wanted.Name, (users.find(({ spec }) => spec.Name === wanted.Name) ?? withData).spec)
  }
  return held
}
