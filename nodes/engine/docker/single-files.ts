// Mounts one file of a volume. Engines before Docker 26 ignore `Subpath`, and need a bind mount, which follows links.
import * as Effect from "effect/Effect"
import { cleanPath } from "../../../core/go/path.ts"
import type { Mount } from "../../../core/model/container-spec.ts"
import type { ContainerInspect } from "./api-types.ts"
import type { DockerClient } from "./client.ts"
import { EngineError } from "./error.ts"

/**
 * The folder in which a container also mounts the whole volume if it bind-mounts one of its files. Without that mount,
 * the volume would count as unused.
 */
const wholeVolumes = "/.drydock-files/"

const subpathApi_minor = 45

/** The mounts that replace a mount with a name and a `Subpath`. */
export const mountSubpath = Effect.fnUntraced(function* (
  docker: DockerClient,
  mount: Mount,
  index: number,
): Effect.fn.Return<ReadonlyArray<Mount>, EngineError> {
  const { ApiVersion } = yield* docker.call<{ readonly ApiVersion: string }>({ path: "/version" })
  if (Number(ApiVersion.split(".")[1]) >= subpathApi_minor) return [mount]

  const { VolumeOptions: { Subpath = "", ...VolumeOptions } = {}, ...place } = mount
  const path = `/volumes/${encodeURIComponent(mount.Source ?? "")}`
  const { Mountpoint } = yield* docker.call<{ readonly Mountpoint: string }>({ path })
  return [
    // Through a writable mount, the container could replace the file with a link to a file of the node.
    { ...place, VolumeOptions, ReadOnly: true, Target: `${wholeVolumes}${index}` },
    { ...place, Type: "bind", Source: Mountpoint + cleanPath(`/${Subpath}`) },
  ]
})

/** Fails if one of the container's bind mounts into a volume leads through a link. */
export const refuseLinks = Effect.fnUntraced(function* (
  docker: DockerClient,
  { Id, Mounts }: ContainerInspect,
): Effect.fn.Return<void, EngineError> {
  for (const { Source: volume = "", Destination = "" } of Mounts ?? []) {
    if (!Destination.startsWith(wholeVolumes)) continue
    for (const { Source = "", Destination: target } of Mounts ?? []) {
      if (!Source.startsWith(`${volume}/`)) continue
      let path = Destination
      for (const name of Source.slice(volume.length + 1).split("/")) {
        path += `/${name}`
        if (yield* docker.isLink(Id, path))
          return yield* new EngineError({ message: `the file for ${target} was replaced with a link`, status: 400 })
      }
    }
  }
})

/**
 * Whether a container has a writable mount below `wholeVolumes`, as release 0.5.0 made them. It could replace a
 * bind-mounted file with a link.
 */
export const canReplaceFiles = ({ Mounts }: ContainerInspect): boolean =>
  Mounts?.some(({ Destination, RW }) => RW && Destination?.startsWith(wholeVolumes)) ?? false

/** The name of the volume that a container has at a target, also if it has only one file of it. */
export function volumeAt({ Mounts }: ContainerInspect, target: string): string | undefined {
  const mount = Mounts?.find(({ Destination = "" }) => cleanPath(Destination) === target)
  const wholes = Mounts?.filter(({ Destination }) => Destination?.startsWith(wholeVolumes))
  return mount?.Name || wholes?.find(({ Source }) => mount?.Source?.startsWith(`${Source}/`))?.Name
}
