// Keeps what a stranger's compose file can read within its own checkout.

import * as Result from "effect/Result"
import type { ReadFile } from "../../compose/index.ts"
import { withSlashes } from "../../core/client-path.ts"
import { existsSync, realpathSync, statSync } from "../../core/platform/files.ts"
import { basename, dirname, join, relative } from "../../core/platform/path.ts"
import { readFile } from "./read.ts"

/**
 * The root of the Git repository that contains a folder, or else the folder itself. Git is not asked: its settings can
 * name any folder.
 */
export function repositoryAround(folder: string): string {
  for (let above = folder; ; above = dirname(above)) {
    if (existsSync(join(above, ".git"))) return above
    if (dirname(above) === above) return folder
  }
}

/** A path with its links resolved, or the same path if it leads nowhere. */
export function realPathOf(path: string): string {
  try {
    return realpathSync(path)
  } catch {
    return path
  }
}

/** Whether a relative path leads into a folder `.git`. */
export const isOfGit = (path: string): boolean => /(^|\/)\.git(\/|$)/i.test(withSlashes(path))

const isWithin = (folder: string, path: string): boolean => path === folder || path.startsWith(join(folder, "/"))

/**
 * The files that belong to a compose file: those of its repository, or else of its folder. In the home folder or above
 * it, that is only the `.env` beside it.
 */
export class CheckoutBoundary {
  readonly root: string
  /** The paths that exist and were asked for, but lead outside. */
  readonly outside = new Set<string>()
  /** All files inside the boundary, if the root is the home folder or above it. */
  readonly #only: ReadonlyArray<string> | undefined

  /**
   * `files` are the compose files, which are in one folder. `home` is the user's home folder. A repository at or above
   * it is not used as the root: it has settings and keys, and a download is no part of it.
   */
  constructor(files: ReadonlyArray<string>, home: string | undefined) {
    const own = realPathOf(dirname(files[0] ?? "."))
    const holdsHome = (folder: string): boolean => Boolean(home && isWithin(folder, realPathOf(home)))
    const repository = repositoryAround(own)
    this.root = holdsHome(repository) ? own : repository
    if (holdsHome(own)) this.#only = [...files.map((file) => basename(file)), ".env"].map((name) => join(own, name))
  }

  /** Whether the root is the home folder or above it, so that its other files are outside too. */
  get isHome(): boolean {
    return this.#only !== undefined
  }

  /**
   * Whether a path is inside the boundary, with its links resolved. `.git` is not, because its settings can hold a
   * token.
   */
  has(path: string): boolean {
    const real = realPathOf(path)
    if (this.#only) return this.#only.includes(real) && existsSync(real) && statSync(real).isFile()
    return isWithin(this.root, real) && !isOfGit(relative(this.root, real))
  }

  /** Whether a path exists and is outside the boundary. It is then remembered in `outside`. */
  excludes(path: string): boolean {
    if (!existsSync(path) || this.has(path)) return false
    this.outside.add(path)
    return true
  }

  /** Reads a file. A file outside the boundary counts as missing. */
  readonly readFile: ReadFile = (path) =>
    this.excludes(path) ? Result.fail(`open ${path}: no such file or directory`) : readFile(path)
}
