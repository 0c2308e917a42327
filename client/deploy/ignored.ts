// Finds the files of a mounted folder that are meant to stay on the user's machine.
import { existsSync, readdirSync, realpathSync } from "node:fs"
import { join } from "node:path"
import { withSlashes } from "../../core/client-path.ts"
import { excludesFile, ignoredByGit, isPlaceholder, kindOf, trackedIn } from "./checkout.ts"
import { type IgnoreRule, isIgnored } from "./gitignore.ts"
import { foldersAbove, judgeNames, rulesFor, rulesOf } from "./ignore-files.ts"

export interface IgnoredFiles {
  readonly names: ReadonlyArray<string>
  /** Whether git has listed the files as ignored. If not, they only match a pattern, and may be committed anyway. */
  readonly isCertain: boolean
}

/** Finds the ignored files in a folder. `skips` selects names that are not shipped anyway, and may be unreadable. */
export function ignoredIn(source: string, projectFolder: string, skips: (name: string) => boolean): IgnoredFiles {
  const path = realpathSync(source)
  const isKnownToGit = existsSync(join(path, ".git")) || trackedIn(path).length > 0
  const names = isKnownToGit ? ignoredByGit(path) : undefined
  if (names) return { names, isCertain: true }

  const matching = isIgnoredWhole(path, projectFolder) ? [] : judgeNames(path, rulesAbove(path), skips)
  return { names: matching.filter((one) => one.isIgnored).map(({ name }) => name), isCertain: false }
}

/**
 * Whether a path is ignored as a whole, such as ./dist, ./certs or ./.env. A project that mounts such a path wants its
 * files, and gets them.
 */
export function isIgnoredWhole(source: string, projectFolder: string): boolean {
  const kind = kindOf(source)
  if (kind !== "file" && kind !== "folder") return false
  const [path, project] = [realpathSync(source), realpathSync(projectFolder)]
  const rules = rulesAbove(path)

  const ignored = foldersAbove(path).filter((outer) =>
    isIgnored(rules, withSlashes(outer), outer !== path || kind === "folder"),
  )
  const isProjectIgnored = ignored.some((outer) => outer.length <= project.length)
  if (isProjectIgnored || path === project || existsSync(join(path, ".git"))) return false
  const matches = ignored.length > 0 || (kind === "folder" && hasOnlyIgnoredEntries(path, rules))
  return matches && trackedIn(path).length === 0
}

function hasOnlyIgnoredEntries(folder: string, outer: ReadonlyArray<IgnoreRule>): boolean {
  try {
    const rules = [...outer, ...rulesOf(folder)]
    return readdirSync(folder, { withFileTypes: true }).every(
      (entry) =>
        isPlaceholder(entry.name) || isIgnored(rules, withSlashes(join(folder, entry.name)), entry.isDirectory()),
    )
  } catch (error) {
    if (isUnreadable(error)) return false
    throw error
  }
}

const isUnreadable = (error: unknown): boolean => error instanceof Error && "code" in error && error.code === "EACCES"

const rulesAbove = (path: string): ReadonlyArray<IgnoreRule> =>
  rulesFor(path, excludesFile(foldersAbove(path)[0] ?? path))

/** Whether an untracked folder has a file that no ignore rule covers. */
export function hasUnignoredFiles(source: string): boolean {
  const path = realpathSync(source)
  const folders = foldersAbove(path)
  const above = rulesAbove(path)

  const hasFiles = (folder: string, outer: ReadonlyArray<IgnoreRule>): boolean => {
    const rules = [...outer, ...rulesOf(folder)]
    return readdirSync(folder, { withFileTypes: true }).some((entry) => {
      const inner = join(folder, entry.name)
      if (isPlaceholder(entry.name) || isIgnored(rules, withSlashes(inner), entry.isDirectory())) return false
      return !entry.isDirectory() || hasFiles(inner, rules)
    })
  }

  try {
    return !folders.some((folder) => isIgnored(above, withSlashes(folder), true)) && hasFiles(path, above)
  } catch (error) {
    // A file that the user cannot read was written by a container.
    if (isUnreadable(error)) return false
    throw error
  }
}
