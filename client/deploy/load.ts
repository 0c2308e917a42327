import * as Result from "effect/Result"
import { placeOf } from "../../compose/convert/context.ts"
import { nodeAt } from "../../compose/document.ts"
import { mapServices } from "../../compose/engine/project.ts"
import type { ComposeError, SourceLocation } from "../../compose/errors.ts"
import type { ReadFile } from "../../compose/load.ts"
import { type LoadedProject, loadProject, type ProjectInput } from "../../compose/spec/load.ts"
import type { Mount } from "../../compose/spec/types.ts"
import type { Checkout } from "../../core/model/in-place.ts"
import { type ClientPath, isAbsolute, resolve } from "../../core/platform/path.ts"

/** A bind mount, with its place in the project. */
export interface Bind {
  readonly service: string
  readonly index: number
  readonly mount: Mount
  /** The absolute path. */
  readonly source: ClientPath
  /**
   * Whether the path is the project's: the file names it relative to the project, or `withOwnPaths` has found it there.
   * Any other path is the node's.
   */
  readonly isOfProject: boolean
  /** The source's name in the project, such as "./data". Only a project that runs in place, from a node's folder, has it. */
  readonly inPlaceAs?: string
}

export interface DeployableProject extends LoadedProject {
  readonly binds: ReadonlyArray<Bind>
  /** The checkout in which the project runs in place. */
  readonly checkout?: Checkout
  /** Reads the files of the project's secrets and configs. By default, they are read from the disk. */
  readonly readFile?: ReadFile
}

export type KeyPath = ReadonlyArray<string | number>

const locate = ({ root }: LoadedProject, path: KeyPath): SourceLocation =>
  placeOf([{ file: "-", lines: [], root }], path)

export const refusalAt = (loaded: LoadedProject, path: KeyPath, message: string, hint: string): ComposeError => ({
  kind: "conversion",
  message,
  hint,
  location: locate(loaded, path),
})

/** Loads a project as docker compose does, and finds out which of its bind mounts are its own files. */
export const loadDeployable = (input: ProjectInput): Result.Result<DeployableProject, ReadonlyArray<ComposeError>> =>
  Result.map(loadProject(input), (loaded) => {
    const binds = [...loaded.project.services].flatMap(([service, { volumes = [] }]) =>
      volumes.flatMap((mount, index) => {
        const { type, source } = mount
        if (type !== "bind" || source === undefined) return []
        const path = ["services", service, "volumes", index, "source"]
        return { service, index, mount, source, isOfProject: isRelative(loaded, path, source) }
      }),
    )
    return { ...loaded, binds }
  })

/**
 * Turns volumes that are folders of the project into bind mounts. These have `o: bind` and a `device` that is relative,
 * or that `ownPath` accepts. Volumes named in `onNodes` stay, because their folders are known to be on the nodes.
 * `ownPath` also decides which absolute bind mounts are the project's.
 */
export function withOwnPaths(
  loaded: DeployableProject,
  onNodes: ReadonlyArray<string>,
  ownPath: (path: ClientPath) => ClientPath | undefined,
): DeployableProject {
  const folders = new Map<string, string>()
  for (const [key, { name = "", driver = "local", driver_opts }] of loaded.project.volumes) {
    const device = driver_opts?.get("device")
    if (!device || driver !== "local" || !/(^|,)r?bind(,|$)/.test(driver_opts?.get("o") ?? "")) continue
    if (onNodes.includes(name)) continue
    const path = resolve(loaded.directory, device)
    const folder = isRelative(loaded, ["volumes", key, "driver_opts", "device"], device) ? path : ownPath(path)
    if (folder !== undefined) folders.set(key, folder)
  }

  const binds = loaded.binds.map((bind) => {
    const source = bind.isOfProject ? undefined : ownPath(bind.source)
    return source === undefined ? bind : { ...bind, source, isOfProject: true }
  })
  const project = mapServices(loaded.project, (settings, service) => {
    const volumes = settings.volumes?.map((given, index) => {
      const { volume, source: key = "", ...rest } = given
      const folder = given.type === "volume" && folders.get(key)
      if (!folder) return given
      const source = resolve(folder, volume?.subpath ?? "")
      const isReadOnly = loaded.project.volumes.get(key)?.driver_opts?.get("o")?.split(",").includes("ro")
      const mount: Mount = { ...rest, type: "bind", source, ...(isReadOnly && { read_only: true }) }
      binds.push({ service, index, mount, source, isOfProject: true })
      return mount
    })
    return volumes ? { ...settings, volumes } : settings
  })
  const volumes = new Map([...project.volumes].filter(([key]) => !folders.has(key)))
  return { ...loaded, binds, project: { ...project, volumes } }
}

function isRelative(loaded: LoadedProject, path: KeyPath, resolved: string): boolean {
  const node = nodeAt(loaded.root, path)
  const written = String((node?.kind === "scalar" && node.written) || resolved)
  if (written.startsWith("~")) return false
  if (!isAbsolute(written)) return true
  // Variables have been replaced by now. Only the line shows that a path began with $PWD.
  const code = locate(loaded, path).source.replace(/\s#.*/, "")
  return !code.includes(written) && /\$\{?PWD\b/.test(code)
}
