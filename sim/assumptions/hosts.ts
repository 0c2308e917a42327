// What a stack needs of real hosts, and the simulation never asks for.

import { descope, type StackSpecs } from "../../compose/index.ts"
import { familiarName, repositoryOf } from "../../core/image-name.ts"
import type { ServiceSpec } from "../../core/model/index.ts"
import { createPathLabel } from "../../core/model/labels/project-labels.ts"
import { type MountUse, usesOf } from "../../core/model/mounts.ts"
import { ImageCatalogue } from "../docker/engine/images/catalogue.ts"
import { isLocalName } from "../docker/images/official.ts"
import { looksLikeFile } from "./files.ts"
import { isMadeUp } from "./variables.ts"
import { type Assumptions, inWords, statement } from "./words.ts"

/** The folders and files, network shares and unpublished images that a stack's nodes must have. */
export function assumeHosts({ services, namespace }: StackSpecs): Assumptions {
  const ofServices = (find: (spec: ServiceSpec) => ReadonlyArray<string>, ofOne: string, ofMany: string) => {
    const users = new Map<string, ReadonlyArray<string>>()
    for (const spec of services)
      for (const name of new Set(find(spec)))
        users.set(name, [...(users.get(name) ?? []), descope(namespace, spec.Name)])
    const groups = [...new Set([...users.values()].map(inWords))]
    return groups.flatMap((group) => {
      const names = [...users].flatMap(([name, keys]) => (inWords(keys) === group ? name : []))
      return statement(names, `${ofOne} the nodes of ${group}`, `${ofMany} the nodes of ${group}`)
    })
  }
  return [
    ofServices(neededPaths, "exists on", "exist on"),
    ofServices((spec) => usesOf(spec).flatMap(shareOf), "can be mounted on", "can be mounted on"),
    ofServices(localImageOf, "is in no registry, and was built on", "are in no registry, and were built on"),
  ]
}

/** Matches the paths that every Linux host with Docker has. */
const usualPath =
  /^\/((var\/)?run(\/docker\.sock)?|dev|(proc|sys)(\/.*)?|tmp|etc(\/(localtime|hostname|hosts|passwd|group))?|var\/log|var\/lib\/docker(\/(containers|volumes))?)?\/?$/

/** The paths of a service's mounts that no node creates, or for which an empty folder would not do. */
const neededPaths = (spec: ServiceSpec): ReadonlyArray<string> =>
  usesOf(spec).flatMap(({ target, hostPath, folder, isWritable, mount }) => {
    const path = hostPath ?? folder
    const isCreated = spec.Labels?.[createPathLabel + mount.Target] && isWritable && !looksLikeFile(target)
    return path === undefined || usualPath.test(path) || isCreated ? [] : path
  })

/** The volume of a mount that is on another machine, with its type. Its options stay out: they can have a password. */
function shareOf({ mount, folder }: MountUse): ReadonlyArray<string> {
  const { type = "" } = mount.VolumeOptions?.DriverConfig?.Options ?? {}
  return folder !== undefined || /^(|none|bind|tmpfs)$/.test(type) ? [] : [`the ${type} volume ${mount.Source}`]
}

function localImageOf({ TaskTemplate }: ServiceSpec): ReadonlyArray<string> {
  const image = TaskTemplate.ContainerSpec?.Image
  if (!image || !isLocalName(image) || isMadeUp(image) || ImageCatalogue.of().isMisspelt(repositoryOf(image))) return []
  return [`image ${familiarName(image)}`]
}
