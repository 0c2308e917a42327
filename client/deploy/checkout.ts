// Reads the files that a project mounts, and asks git about them.

import { execFile, spawnSync } from "node:child_process"
import {
  existsSync,
  lstatSync,
  readdirSync,
  readFileSync,
  readlinkSync,
  realpathSync,
  type Stats,
  statSync,
} from "node:fs"
import { userInfo } from "node:os"
import { basename, dirname, join } from "node:path"
import { withSlashes } from "../../core/client-path.ts"
import { bytesOf } from "../../core/files/bytes.ts"
import { type Entry, file, folder, symlink } from "../../core/files/entry.ts"
import { reportUnless, unreadable } from "../../core/unexpected.ts"
import { foldersAbove, judgePath, usersExcludesFile } from "./ignore-files.ts"
import { PathError } from "./path-error.ts"

/** Whether a file only makes git keep an empty folder, or was left by a file manager. */
export const isPlaceholder = (path: string): boolean => /^\.(gitkeep|keep|gitignore|DS_Store)$/.test(basename(path))

export type PathKind = "missing" | "empty" | "folder" | "file" | "special"

export function kindOf(path: string): PathKind {
  try {
    const stats = statSync(path, { throwIfNoEntry: false })
    if (stats === undefined) return "missing"
    if (!stats.isDirectory()) return stats.isFile() ? "file" : "special"
    return readdirSync(path).every(isPlaceholder) ? "empty" : "folder"
  } catch (error) {
    // An unreadable path counts as a folder with files: it is usually a database's, which has locked the user out.
    reportUnless("cannot read a mounted path", error, ...unreadable)
    return "folder"
  }
}

/**
 * The variables that a git hook sets for its own repository and folder. They would make git answer about other files.
 */
const misleading =
  /^GIT_(DIR|WORK_TREE|INDEX_FILE|COMMON_DIR|PREFIX|IMPLICIT_WORK_TREE|CEILING_DIRECTORIES|OBJECT_DIRECTORY|QUARANTINE_PATH|\w+_PATHSPECS)$/

/** Git's options that turn `core.fsmonitor` off. That setting names a program, and an unpacked repository brings its own settings. */
const withoutMonitor = ["-c", "core.fsmonitor="]

function gitEnvironment(): NodeJS.ProcessEnv {
  const env = Object.fromEntries(Object.entries(process.env).filter(([name]) => !misleading.test(name)))
  return { ...env, LC_ALL: "C" }
}

/** The number of calls of `withoutGit` that have not ended. */
let gitBans = 0

/**
 * Does work during which this process starts no git, because a stranger's repository can make git run programs. The
 * functions here then read the index and the ignore rules, and take every file that is not ignored for a tracked one.
 */
export async function withoutGit<A>(work: () => Promise<A>): Promise<A> {
  gitBans++
  try {
    return await work()
  } finally {
    gitBans--
  }
}

/**
 * Runs git, and returns the NUL-separated entries of its output. Undefined without git, or outside a repository. Throws
 * PathError if git fails for another reason.
 */
function git(cwd: string, ...args: ReadonlyArray<string>): ReadonlyArray<string> | undefined {
  if (gitBans > 0) return undefined
  const { status, stdout, stderr, error } = spawnSync("git", [...withoutMonitor, "--literal-pathspecs", ...args], {
    cwd,
    env: gitEnvironment(),
    encoding: "utf8",
    maxBuffer: Number.POSITIVE_INFINITY,
  })
  if (status === 0) return stdout.split("\0").flatMap((entry) => entry.replace(/\/$/, "") || [])
  if (error || stderr.includes("not a git repository")) return undefined

  // Any other failure of git refuses the path, because continuing would upload the files that git ignores.
  const trust = /git config --global --add safe\.directory.*/.exec(stderr)?.[0]
  throw new PathError(
    `cannot be checked for ignored files: git: ${stderr.split("\n")[0]}`,
    trust ? `if you trust the repository, run: ${trust}` : "repair the repository, or clone it again",
  )
}

/** The checked-out commit, with "-dirty" if a tracked file below the folder differs from it. */
export function commitOf(cwd: string): Promise<string | undefined> {
  if (gitBans > 0 || kindOf(cwd) !== "folder") return Promise.resolve(undefined)
  const args = "--no-optional-locks status --porcelain=v2 --branch --no-ahead-behind --untracked-files=no -- ."
  return new Promise((resolve) => {
    // Without git, a trusted repository or a first commit, the output names no commit.
    execFile("git", [...withoutMonitor, ...args.split(" ")], { cwd, env: gitEnvironment() }, (_failure, status) => {
      const commit = /^# branch\.oid ([0-9a-f]+)$/m.exec(status)?.[1]
      resolve(commit && /^[12u] /m.test(status) ? `${commit}-dirty` : commit)
    })
  })
}

export function accountName(): string | undefined {
  try {
    return userInfo().username
  } catch (error) {
    // In a container, the user's ID may have no name.
    if (Object(error).code === "ERR_SYSTEM_ERROR") return undefined
    throw error
  }
}

/** The names that git lists below a folder, or the name of a file. */
function gitFiles(given: string, ...options: ReadonlyArray<string>): ReadonlyArray<string> | undefined {
  const path = realpathSync(given)
  const [cwd, name] = kindOf(path) === "file" ? [dirname(path), basename(path)] : [path, "."]
  return git(cwd, "ls-files", "-z", ...options, "--", name)
}

/** The options with which git lists each kind of file. */
const listings = {
  tracked: [],
  untracked: ["--others"],
  ignored: ["--others", "--ignored", "--exclude-standard", "--directory"],
} as const

/** The files of one kind at a path. Undefined outside a repository, or if git is missing. */
function filesIn(path: string, kind: keyof typeof listings): ReadonlyArray<string> | undefined {
  if (gitBans === 0) return gitFiles(path, ...listings[kind])
  return judgePath(realpathSync(path))?.flatMap(({ name, isIgnored }) =>
    isIgnored === (kind === "tracked") ? [] : name,
  )
}

export const trackedIn = (path: string): ReadonlyArray<string> =>
  (filesIn(path, "tracked") ?? []).filter((name) => !isPlaceholder(name))

/** The names below a path that git ignores. Undefined if git cannot be asked. */
export const ignoredByGit = (path: string): ReadonlyArray<string> | undefined => filesIn(path, "ignored")

/** The user's own list of ignored names, if git's settings name one. */
export const excludesFile = (folder: string): string | undefined =>
  gitBans > 0 ? usersExcludesFile() : git(folder, "config", "-z", "--path", "--default", "", "core.excludesFile")?.[0]

/** What the repository has below a folder, and this checkout lacks: submodules, and what a sparse checkout omits. */
export function notCheckedOut(path: string): ReadonlyArray<string> {
  const names = (gitFiles(path, "-t", "--stage") ?? []).flatMap((line) => {
    const [, tag, mode, name = ""] = /^(.) (\d+) [^\t]*\t(.*)$/s.exec(line) ?? []
    if (mode === "160000" && name !== ".") {
      const inner = join(path, name)
      return kindOf(inner) === "folder" ? notCheckedOut(inner).map((rest) => `${name}/${rest}`) : name
    }
    if (tag !== "S") return []
    const outermostFirst = name.split("/").map((_, index, parts) => parts.slice(0, index + 1).join("/"))
    return outermostFirst.find((part) => kindOf(join(path, part)) === "missing") ?? []
  })
  return [...new Set(names)]
}

export interface FoundFile {
  /** The file's path below the root of the walk, with slashes, or "" for the root itself. */
  readonly name: string
  readonly size: number
  /** When the file was last written, renamed or copied here. */
  readonly changedAt: number
  /** Reads the file. Returns undefined for sockets, pipes and devices. */
  readonly read: () => Entry | undefined
}

/** Yields a file, or a folder and then its content. It follows no link except the path itself. */
export function* walk(root: string, skips: (name: string) => boolean, name = ""): Generator<FoundFile> {
  if (name !== "" && skips(name)) return
  const path = join(root, name)
  const stats = name === "" ? statSync(path) : lstatSync(path)
  yield { name, size: stats.isFile() ? stats.size : 0, changedAt: stats.ctimeMs, read: () => entryOf(path, stats) }
  if (!stats.isDirectory()) return
  for (const inner of readdirSync(path).sort()) yield* walk(root, skips, name === "" ? inner : `${name}/${inner}`)
}

function entryOf(path: string, stats: Stats): Entry | undefined {
  // Windows has no permission to execute, and Docker Desktop grants it for all mounted files.
  const mode = process.platform === "win32" ? 0o755 : stats.mode & 0o777
  // The modification time is kept, because web servers use it to answer "not modified".
  const attributes = { mode, uid: stats.uid, gid: stats.gid, time: Math.floor(stats.mtimeMs) }
  if (stats.isDirectory()) return folder(attributes)
  if (stats.isSymbolicLink()) return symlink(bytesOf(withSlashes(readlinkSync(path))), attributes)
  return stats.isFile() ? file(readFileSync(path, "latin1"), attributes) : undefined
}

/** The real path of the repository that a folder is in. Throws PathError if git cannot read that repository. */
export function repositoryOf(folder: string): string | undefined {
  if (kindOf(folder) !== "folder") return undefined
  if (gitBans > 0) return foldersAbove(realpathSync(folder)).find((above) => existsSync(join(above, ".git")))
  const [root] = git(folder, "rev-parse", "--show-toplevel") || []
  return root && realpathSync(root.replace(/\r?\n$/, ""))
}

/** Whether a path has tracked files, and no others. Throws PathError if git cannot read its repository. */
export const hasOnlyTrackedFiles = (path: string): boolean =>
  Boolean(filesIn(path, "tracked")?.length) && filesIn(path, "untracked")?.length === 0
