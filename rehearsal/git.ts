import { spawnSync } from "node:child_process"
import * as Result from "effect/Result"
import type { ReadFile } from "../compose/index.ts"
import { relative, resolve } from "../core/platform/path.ts"

/**
 * Returns a reader of files at a git revision of the repository around `folder`, which leaves the working tree alone.
 * Undefined if there is no such revision.
 */
export function filesAt(revision: string, folder: string): ReadFile | undefined {
  const git = (...args: ReadonlyArray<string>): Buffer | undefined => {
    const { status, stdout } = spawnSync("git", args, { cwd: folder, maxBuffer: 16 * 2 ** 20 })
    return status === 0 ? stdout : undefined
  }
  const commit = revision.startsWith("-") ? undefined : git("rev-parse", "--verify", `${revision}^{commit}`)
  if (commit === undefined) return undefined
  return (path) => {
    const bytes = git(
      "cat-file",
      "blob",
      `${String(commit).trim()}:./${relative(folder, resolve(path)).replaceAll("\\", "/")}`,
    )
    return bytes ? Result.succeed(bytes) : Result.fail(`open ${path}: no such file or directory`)
  }
}

/** The top folder of the repository around `folder`, or that folder if there is none. */
export const repositoryRoot = (folder: string): string =>
  resolve(
    folder,
    spawnSync("git", ["rev-parse", "--show-cdup"], { cwd: folder, encoding: "utf8" }).stdout?.trim() ?? "",
  )
