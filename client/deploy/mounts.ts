// Turns the paths that a project mounts from its own folder into volumes.

import type { Mount, Service, Volume } from "../../compose/spec/types.ts"
import { cleanPath } from "../../core/go/path.ts"
import type { Labels } from "../../core/model/common.ts"
import { checkoutOwnerLabel, dataFolderLabel, keepLabel, sharedPathLabel } from "../../core/model/data/kept-volumes.ts"
import { filesLabel, pathKey } from "../../core/model/data/project-files.ts"
import type { ServiceSpec } from "../../core/model/service.ts"
import { scope } from "../../core/model/stack.ts"
import { statSync } from "../../core/platform/files.ts"
import type { Bind } from "./load.ts"
import { below, type ProjectPath } from "./paths.ts"

/** The content of a project's path in the cluster. */
export interface ShippedFiles {
  readonly image: string
  /** The name of a single file in the volume. */
  readonly subpath?: string | undefined
}

/** The shipped files, by the name of the path. */
type Files = ReadonlyMap<string, ShippedFiles>
type Paths = ReadonlyArray<ProjectPath>

/**
 * Whether containers can write to a path, or could before. A writable mount of a shipped folder around it counts too,
 * unless the path is a file.
 */
export function mayBeWritten(path: ProjectPath, all: Paths): boolean {
  if (path.treatment !== "ship" || path.wasVolume !== undefined) return true
  const outer = path.kind === "file" ? [] : all.filter((other) => isWithin(other, path))
  return [path, ...outer].some(({ binds }) => binds.some(({ mount }) => !mount.read_only))
}

export const isWithin = (outer: ProjectPath, inner: ProjectPath): boolean =>
  outer.treatment === "ship" && Boolean(below(outer.source, inner.source))

export const pathVolumes = (stack: string, paths: Paths, files: Files): ReadonlyArray<[string, Volume]> =>
  paths.map((path) => {
    const key = pathKey(path.name)
    const image = files.get(path.name)?.image
    if (image === undefined) return [key, {}]
    const labels = new Map([[filesLabel, image]])
    if (path.treatment === "ship" && mayBeWritten(path, paths)) labels.set(sharedPathLabel, scope(stack, key))
    return [key, { labels }]
  })

/**
 * The paths within a mounted folder that have volumes of their own. These are mounted there too, so that all services
 * see each other's writes, and a change of the code restarts no database.
 */
export function innerMounts(
  { volumes = [], tmpfs = [] }: Service,
  { service, source, mount }: Bind,
  paths: Paths,
): ReadonlyArray<{ readonly path: ProjectPath; readonly target: string }> {
  const outer = paths.find((path) => path.source === source)
  const folder = cleanPath(mount.target ?? "")
  const covering = [...volumes.map(({ target = "" }) => target), ...tmpfs.map((text) => text.replace(/:.*/, ""))]
    .map(cleanPath)
    .filter((target) => target.startsWith(`${folder}/`))
  // A service that 0.5.0 deployed mounts the outer folder without the volumes of the paths within. It stays so, because
  // adding such a mount would restart a database only to show its data at a second place.
  const runsWithout = ({ treatment, earlier }: ProjectPath, target: string): boolean =>
    treatment !== "ship" &&
    outer?.earlier?.targets?.has(service) === true &&
    earlier?.targets?.get(service)?.includes(target) === false

  return paths
    .filter((path) => outer && isWithin(outer, path) && mayBeWritten(path, paths))
    .map((path) => ({ path, target: `${folder}/${below(source, path.source)}` }))
    .filter(({ path, target }) => !runsWithout(path, target))
    .filter(({ target }) => !covering.some((other) => `${target}/`.startsWith(`${other}/`)))
}

export function withPathMounts(service: Service, key: string, paths: Paths, files: Files): Service {
  const labels = new Map([[keepLabel, "true"], ...(service.deploy?.labels ?? [])])
  const mountOf = (path: ProjectPath, target: string, { read_only }: Mount, isInner = false): Mount => {
    const content = files.get(path.name)
    return {
      type: "volume",
      source: pathKey(path.name),
      target,
      ...(read_only && { read_only }),
      ...((content || isInner) && { volume: { nocopy: true, ...(content?.subpath && { subpath: content.subpath }) } }),
    }
  }

  const inner: Array<Mount> = []
  const own = service.volumes?.map((mount, index): Mount => {
    const bind = paths.flatMap(({ binds }) => binds).find((bind) => bind.service === key && bind.index === index)
    const path = paths.find(({ source }) => source === bind?.source)
    if (bind === undefined || path === undefined) return mount
    if (path.treatment === "empty" && !mount.read_only) labels.set(dataFolderLabel + mount.target, "true")
    inner.push(...innerMounts(service, bind, paths).map(({ path, target }) => mountOf(path, target, mount, true)))
    return mountOf(path, mount.target ?? "", mount)
  })
  return { ...service, ...(own && { volumes: [...own, ...inner] }), deploy: { ...service.deploy, labels } }
}

/**
 * The label with the user ID that owns the checkout. The first checkout decides, so that a deploy from another user's
 * clone changes nothing.
 */
export function ownerLabels(directory: string, deployed: ReadonlyArray<ServiceSpec>): Labels {
  const [known] = deployed.flatMap(({ Labels }) => Labels?.[checkoutOwnerLabel] ?? [])
  return { [checkoutOwnerLabel]: known ?? String(statSync(directory).uid) }
}
