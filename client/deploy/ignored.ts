// Finds the files of a mounted folder that are meant to stay on the user's machine.
import { existsSync, readdirSync, readFileSync, realpathSync } from "node:fs"
import { homedir } from "node:os"
import { dirname, join } from "node:path"
import { withSlashes } from "../../core/client-path.ts"
import { excludesFile, ignoredByGit, isPlaceholder, kindOf, trackedIn } from "./checkout.ts"
import { type IgnoreRule, isIgnored, parseIgnoreRules } from "./gitignore.ts"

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

  const matching = isIgnoredWhole(path, projectFolder) ? [] : matchingNames(path, rulesAbove(path), skips)
  return { names: matching, isCertain: false }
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

function rulesAbove(path: string): ReadonlyArray<IgnoreRule> {
  const folders = foldersAbove(path)
  return [...userRules(folders[0] ?? path), ...folders.slice(0, -1).flatMap(rulesOf)]
}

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

/** The folders from the root of the repository, or else of the file system, down to the path itself. */
const foldersAbove = (path: string): ReadonlyArray<string> =>
  existsSync(join(path, ".git")) || dirname(path) === path ? [path] : [...foldersAbove(dirname(path)), path]

const readRules = (file: string, folder: string): ReadonlyArray<IgnoreRule> =>
  kindOf(file) === "file" ? [parseIgnoreRules(readFileSync(file, "utf8"), withSlashes(folder))] : []

const rulesOf = (folder: string): ReadonlyArray<IgnoreRule> =>
  [".git/info/exclude", ".gitignore"].flatMap((name) => readRules(join(folder, name), folder))

const userRules = (root: string): ReadonlyArray<IgnoreRule> =>
  readRules(excludesFile(root) ?? join(process.env.XDG_CONFIG_HOME || join(homedir(), ".config"), "git/ignore"), root)

function matchingNames(
  folder: string,
  outer: ReadonlyArray<IgnoreRule>,
  skips: (name: string) => boolean,
  prefix = "",
): ReadonlyArray<string> {
  const rules = [...outer, ...rulesOf(folder)]
  return readdirSync(folder, { withFileTypes: true }).flatMap((entry) => {
    const name = prefix + entry.name
    const path = join(folder, entry.name)
    if (skips(name)) return []
    if (isIgnored(rules, withSlashes(path), entry.isDirectory())) return name
    return entry.isDirectory() ? matchingNames(path, rules, skips, `${name}/`) : []
  })
}
