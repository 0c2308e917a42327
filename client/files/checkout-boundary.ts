// Keeps what a stranger's compose file can read within its own checkout.

import * as Result from "effect/Result"
import type { ReadFile } from "../../compose/index.ts"
import { withSlashes } from "../../core/client-path.ts"
import { existsSync, realpathSync } from "../../core/platform/files.ts"
import { dirname, join, relative } from "../../core/platform/path.ts"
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

const isWithin = (folder: string, path: string): boolean => path === folder || path.startsWith(join(folder, "/"))

/** The files that belong to a compose file: those of its repository, or else of its folder. */
export class CheckoutBoundary {
  readonly root: string
  /** The paths that exist and were asked for, but lead outside. */
  readonly outside = new Set<string>()

  /**
   * `home` is the user's home folder. A repository at or above it is not used as the root: it has settings and keys,
   * and a download is no part of it.
   */
  constructor(folder: string, home: string | undefined) {
    const own = realPathOf(folder)
    const repository = repositoryAround(own)
    this.root = home && isWithin(repository, realPathOf(home)) ? own : repository
  }

  /**
   * Whether a path is inside the boundary, with its links resolved. `.git` is not, because its settings can hold a
   * token.
   */
  has(path: string): boolean {
    const real = realPathOf(path)
    return isWithin(this.root, real) && !/(^|\/)\.git(\/|$)/i.test(withSlashes(relative(this.root, real)))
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
