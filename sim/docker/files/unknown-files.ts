import { folder, pathsTo } from "../../../core/files/entry.ts"
import type { FileSystem, Mount } from "./file-system.ts"

/**
 * Paths that no image has: the container or the kernel has written what is there. Tests name missing files "/no/…" or
 * "nosuch…".
 */
const inNoImage = /^\/(tmp|run|var\/run|dev|proc|sys|no)(\/|$)|\/nosuch|\r/

/** The places where a real task may have files that the simulated one lacks. */
export class UnknownFiles {
  readonly #files: FileSystem
  readonly #mountPoints: ReadonlyArray<string>

  /**
   * `mountPoints` has "/" for an image that nobody has described, and those of host paths that the simulation has made
   * up.
   */
  constructor(files: FileSystem, mountPoints: ReadonlyArray<string>) {
    this.#files = files
    this.#mountPoints = mountPoints
  }

  /** Whether the real task may have something else at this path. A mounted file of the host is an empty folder here. */
  has(path: string): boolean {
    const { path: point = "" } = this.#mountOf(path) ?? {}
    if (!this.#mountPoints.includes(point) || (point === "/" && inNoImage.test(path))) return false
    return (path === point && point !== "/") || this.#files.find(path) === undefined
  }

  /** Creates a folder, regardless of the user's permissions. Its real owner is unknown, so anybody may write there. */
  assumeFolder(path: string): void {
    const mount = this.#mountOf(path)
    if (mount === undefined) return
    for (const place of pathsTo(`${mount.source ?? ""}/${path.slice(mount.path.length)}`)) {
      const entry = mount.tree.get(place)
      if (entry === undefined) mount.tree.set(place, folder({ mode: 0o777 }))
      else if (entry.type !== "folder") return
    }
  }

  #mountOf(path: string): Mount | undefined {
    const around = this.#files.mounts().filter((mount) => mount.path === "/" || `${path}/`.startsWith(`${mount.path}/`))
    return around.sort((a, b) => b.path.length - a.path.length)[0]
  }
}
