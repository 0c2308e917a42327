// Stand-ins for the files that a compose file names, and that its checkout lacks.

import * as Result from "effect/Result"
import type { ReadFile } from "../../compose/index.ts"
import { withSlashes } from "../../core/client-path.ts"
import { relative } from "../../core/platform/path.ts"

/**
 * The default stand-in for a file. It is valid as an environment file, as most configs, and as a secret, which must not
 * be empty.
 */
const comment = "#\n"

const nginxServer = "server { listen 80; root /usr/share/nginx/html; }\n"

/** The content of a config that is mounted at this path. nginx does not serve with an empty one. */
export function standInConfig(target = ""): string {
  if (/\/nginx\/nginx\.conf$/.test(target)) return `events {}\nhttp { ${nginxServer}}\n`
  return /\/nginx\/(conf\.d|templates)\/default\./.test(target) ? nginxServer : comment
}

/** Reads the files of a checkout, with a stand-in for each that is missing or empty. */
export class StandInFiles {
  /** The paths that have got a stand-in. */
  readonly missing = new Set<string>()
  /** The content of the stand-ins that need more than a comment, by path. */
  readonly contents = new Map<string, string>()
  readonly #read: ReadFile

  constructor(read: ReadFile) {
    this.#read = read
  }

  readonly readFile: ReadFile = (path) => {
    const found = this.#read(path)
    if (Result.isSuccess(found) ? found.success.length > 0 : !found.failure.endsWith("no such file or directory"))
      return found
    this.missing.add(path)
    return Result.succeed(new TextEncoder().encode(this.contents.get(path) ?? comment))
  }

  /** Like `readFile`, for the loader of projects. Nothing can stand in for a missing `include` or `extends`. */
  readonly readSource: ReadFile = (path) => (isYaml(path) ? this.#read(path) : this.readFile(path))
}

/** Whether a path in a container ends in "file", or in an extension other than the ".d" of a folder of settings. */
export const looksLikeFile = (target = ""): boolean => /(\.(?!d$)\w+|file)$/.test(target)

export const isYaml = (path: string): boolean => /\.ya?ml$/.test(path)

/** A path as its compose file would write it: "./conf/app.env" if it is below that file's folder. */
export const shownPath = (directory: string, path: string): string =>
  withSlashes(path).startsWith(`${withSlashes(directory)}/`) ? `./${withSlashes(relative(directory, path))}` : path
