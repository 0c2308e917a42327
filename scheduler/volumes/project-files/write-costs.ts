// Explains what it costs that containers have written to a project's path, and which edit of the project undoes that.

import { places_max, type VolumeOrigin } from "../../../core/model/data/kept-volumes.ts"
import { detailsLabel } from "../../../core/model/data/path-details.ts"
import { pathKey } from "../../../core/model/data/project-files.ts"
import { volumeLabel } from "../../../core/model/labels/volume-labels.ts"
import { type MountUse, usesOf } from "../../../core/model/mounts.ts"
import type { ServiceSpec } from "../../../core/model/service.ts"
import { descope, scope, stackNameOf } from "../../../core/model/stack.ts"
import { shellWord, shellWords } from "../../../core/shell-word.ts"

interface WrittenVolume {
  readonly Name: string
  /** The host name of the volume's home. */
  readonly Home?: string | undefined
  readonly Origin?: VolumeOrigin | undefined
}

/** A service's mount of the path. */
interface User {
  readonly spec: ServiceSpec
  readonly key: string
  readonly use: MountUse
  /** The path's name in the service's file. Undefined if the service has it only inside another folder. */
  readonly name: string | undefined
}

/**
 * Sentences that say what a written project path costs the stack's services, and how to undo it. Empty unless the
 * volume is such a path and binds a service.
 */
export function writeCosts(volume: WrittenVolume, specs: ReadonlyArray<ServiceSpec>): ReadonlyArray<string> {
  const { Origin } = volume
  if (Origin?.Kind !== "path" || Origin.Places === undefined) return []
  const users = specs.flatMap((spec) => usersOf(spec, Origin.Path))
  const bound = [...new Set(users.filter(({ use }) => use.policy !== "per-node").map(({ key }) => key))]
  const name = users.find((user) => user.name)?.name
  if (name === undefined || bound.length === 0) return []

  const places = Origin.Places.filter((place) => place !== ".")
  const where = places.length > 0 ? ` (${places.join(", ")})` : ""
  const cost =
    `${name} was written${where}, so all replicas of ${bound.join(", ")} run on ${volume.Home} and do not fail over. ` +
    "They share one copy, so a bad release reaches all of them at once"
  return [cost, ...undoSteps(volume, name, Origin.Places, users)]
}

function usersOf(spec: ServiceSpec, path: string): ReadonlyArray<User> {
  const stack = stackNameOf(spec) ?? ""
  const name = detailsLabel.value(spec.Labels).find(({ Name = "" }) => scope(stack, pathKey(Name)) === path)?.Name
  const uses = usesOf(spec).filter(({ kind, volume }) => kind === "path" && volume === path)
  return uses.map((use) => ({ spec, key: descope(stack, spec.Name), use, name }))
}

function undoSteps(
  volume: WrittenVolume,
  name: string,
  places: ReadonlyArray<string>,
  users: ReadonlyArray<User>,
): ReadonlyArray<string> {
  const folders = places.filter((place) => place.endsWith("/")).map((place) => place.slice(0, -1))
  const files = places.filter((place) => !place.endsWith("/")).map((place) => (place === "." ? name : place))
  const isWrittenFromOutside = users.some((user) => user.name === undefined && user.use.isWritable)
  const flags = [`${name}=detach`, ...folders.map((folder) => `${name}/${folder}=empty`)]

  const steps = [
    ...(files.length > 0 ? [`stop the writes to ${files.join(", ")}: only a whole folder can get a volume`] : []),
    ...(places.length >= places_max ? ["look for further writes: this list is cut short"] : []),
    ...(isWrittenFromOutside ? [`mount the folders that contain ${name} read-only`] : []),
    ...users.flatMap((user) => editsOf(user, folders)),
    `run: drydock deploy ${shellWords(flags.flatMap((flag) => ["--path", flag]))}`,
  ]
  return [
    "If these are logs or caches, and each node can start without them, undo that:",
    ...steps.map((step, at) => `  ${at + 1}. ${step}`),
    `What was written stays on ${volume.Home}. To fetch it: drydock volume export -o written.tar ${shellWord(volume.Name)}`,
  ]
}

function editsOf({ spec, key, use, name }: User, folders: ReadonlyArray<string>): ReadonlyArray<string> {
  const { target } = use
  const inner = name && use.isWritable ? folders.map((folder) => `${name}/${folder}:${target}/${folder}`) : []
  const mounts = name && use.isWritable ? [`${name}:${target}:ro`, ...inner] : []
  // Readers get the labels too, because they see the same folders and would otherwise keep them on one node.
  const labels = folders.map((folder) => `${volumeLabel}.${target}/${folder}=per-node`)
  // Start-first has to be spelled out, because a writable volume would make stop-first the default.
  const keepsOrder = inner.length > 0 && spec.UpdateConfig?.Order === "start-first"
  return [
    ...(mounts.length > 0 ? [`in ${key}'s volumes, replace the mount at ${target} with: ${mounts.join(", ")}`] : []),
    ...(labels.length > 0 ? [`to ${key}'s deploy.labels, add: ${labels.join(", ")}`] : []),
    ...(keepsOrder ? [`set ${key}'s deploy.update_config.order to start-first`] : []),
  ]
}
