// Git's ignore rules, read from their files without running git.
import { existsSync, lstatSync, readdirSync, readFileSync, statSync } from "node:fs"
import { homedir } from "node:os"
import { basename, dirname, join, relative } from "node:path"
import { withSlashes } from "../../core/client-path.ts"
import { reportUnless, unreadable } from "../../core/unexpected.ts"
import { gitFoldersOf, trackedPaths } from "./git-index.ts"
import { type IgnoreRule, isIgnored, parseIgnoreRules } from "./gitignore.ts"

/** The folders from the root of the repository, or else of the file system, down to the path itself. */
export const foldersAbove = (path: string): ReadonlyArray<string> =>
  existsSync(join(path, ".git")) || dirname(path) === path ? [path] : [...foldersAbove(dirname(path)), path]

/** The text of a regular file, or an empty one if there is none. */
const textOf = (file: string): string => (existsSync(file) && statSync(file).isFile() ? readFileSync(file, "utf8") : "")

function readRules(file: string, folder: string): ReadonlyArray<IgnoreRule> {
  const text = textOf(file)
  return text === "" ? [] : [parseIgnoreRules(text, withSlashes(folder))]
}

/** The rules that begin in a folder. */
export const rulesOf = (folder: string): ReadonlyArray<IgnoreRule> =>
  [join(gitFoldersOf(folder).common, "info/exclude"), join(folder, ".gitignore")].flatMap((file) =>
    readRules(file, folder),
  )

const userFolder = (): string => join(process.env.XDG_CONFIG_HOME || join(homedir(), ".config"), "git")

/** The file that the user's own settings name as `core.excludesFile`. Settings that they include are not read. */
export function usersExcludesFile(): string | undefined {
  const settings = [join(homedir(), ".gitconfig"), join(userFolder(), "config")].map(textOf).join("\n")
  return /^\s*excludesfile\s*=\s*"?([^"#;\r\n]*[^"#;\s])/im.exec(settings)?.[1]?.replace(/^~(?=\/)/, homedir)
}

/** The rules that apply to a path: the user's, and those of the folders above it. */
export function rulesFor(path: string, excludesFile = join(userFolder(), "ignore")): ReadonlyArray<IgnoreRule> {
  const folders = foldersAbove(path)
  return [...readRules(excludesFile, folders[0] ?? path), ...folders.slice(0, -1).flatMap(rulesOf)]
}

/** A file, or a folder that is ignored as a whole. */
export interface JudgedName {
  readonly name: string
  readonly isIgnored: boolean
}

/** Applies the rules to all that is below a folder. `skips` selects names that are left out, and may be unreadable. */
export function judgeNames(
  folder: string,
  outer: ReadonlyArray<IgnoreRule>,
  skips: (name: string) => boolean,
  prefix = "",
): ReadonlyArray<JudgedName> {
  const rules = [...outer, ...rulesOf(folder)]
  return readdirSync(folder, { withFileTypes: true }).flatMap((entry) => {
    const name = prefix + entry.name
    const path = join(folder, entry.name)
    if (skips(name)) return []
    if (isIgnored(rules, withSlashes(path), entry.isDirectory())) return { name, isIgnored: true }
    return entry.isDirectory() ? judgeNames(path, rules, skips, `${name}/`) : { name, isIgnored: false }
  })
}

/** Says whether git tracks a path itself, or only files below it. */
type Tracking = (path: string) => "itself" | "below" | undefined

/** A `Tracking` that reads the index of each repository once. */
function trackingLookup(): Tracking {
  const byRoot = new Map<string, ReadonlyMap<string, "itself" | "below">>()
  return (path) => {
    const [root = path] = foldersAbove(dirname(path))
    const known = byRoot.get(root) ?? trackingIn(root)
    byRoot.set(root, known)
    return known.get(withSlashes(relative(root, path)).normalize())
  }
}

function trackingIn(root: string): ReadonlyMap<string, "itself" | "below"> {
  const known = new Map<string, "itself" | "below">()
  // On macOS, git and the disk may write the same letter in different forms.
  for (const path of trackedPaths(root).map((name) => name.normalize())) {
    known.set(path, "itself")
    for (
      let end = path.lastIndexOf("/");
      end > 0 && !known.has(path.slice(0, end));
      end = path.lastIndexOf("/", end - 1)
    )
      known.set(path.slice(0, end), "below")
  }
  return known
}

/** Takes the tracked files out of an ignored name, because ignore rules do not apply to them. */
function withoutTracked(folder: string, name: string, tracking: Tracking): ReadonlyArray<JudgedName> {
  const path = join(folder, name)
  const tracked = tracking(path)
  if (tracked !== "below" || !lstatSync(path).isDirectory()) return [{ name, isIgnored: tracked !== "itself" }]
  return readdirSync(path).flatMap((inner) =>
    withoutTracked(folder, name === "." ? inner : `${name}/${inner}`, tracking),
  )
}

/**
 * What is at a real path of a repository, judged by the rules and the index. Undefined outside a repository, and if the path
 * cannot be read.
 */
export function judgePath(path: string): ReadonlyArray<JudgedName> | undefined {
  const [root = path, ...inner] = foldersAbove(path)
  if (!existsSync(join(root, ".git"))) return undefined
  try {
    const rules = rulesFor(path, usersExcludesFile())
    const isFolder = statSync(path).isDirectory()
    const isWhole = inner.some((outer) => isIgnored(rules, withSlashes(outer), outer !== path || isFolder))
    const tracking = trackingLookup()
    if (!isFolder)
      return [isWhole && !tracking(path) ? { name: ".", isIgnored: true } : { name: basename(path), isIgnored: false }]

    const judged = isWhole
      ? [{ name: ".", isIgnored: true }]
      : judgeNames(path, rules, (name) => basename(name) === ".git")
    return judged.flatMap((one) => (one.isIgnored ? withoutTracked(path, one.name, tracking) : one))
  } catch (error) {
    reportUnless("cannot read a mounted path", error, ...unreadable)
    return undefined
  }
}
