/*
 * Keeps the contents of unrelated files out of reports. A stack may name any file of the machine that it is rehearsed
 * on, and the report may become a public comment. Even a checkout has secrets: environment files, the token in
 * .git/config, and credentials that an earlier step of a CI job has written.
 */

import type { Caller } from "../../client/caller.ts"
import { realPathOf as real, repositoryAround } from "../../client/files/checkout-boundary.ts"
import type { SourceFile } from "../../compose/index.ts"
import { withSlashes } from "../../core/client-path.ts"
import { existsSync } from "../../core/platform/files.ts"
import { basename, dirname, isAbsolute, join, resolve } from "../../core/platform/path.ts"
import type { OpenedRehearsal } from "../open.ts"
import type { Report } from "../rehearse.ts"

/** Decides which files belong to a rehearsal, from the files that the command line names. */
export class OwnFiles {
  /** The paths as the command line has them. */
  readonly paths: ReadonlyArray<string>
  readonly #cwd: string
  readonly #named: ReadonlyArray<string>
  /** The repository of each named file, or its folder. */
  readonly #roots: ReadonlyArray<string>

  constructor(cwd: string, paths: ReadonlyArray<string>) {
    const named = (paths.length === 0 ? ["-"] : paths).map((path) => resolve(cwd, path))
    this.paths = paths
    this.#cwd = cwd
    this.#named = named.map((path) => join(real(dirname(path)), basename(path)))
    this.#roots = named.map((path) => real(repositoryAround(dirname(path))))
  }

  /**
   * Whether a file's lines may be shown: it is named on the command line, or is a YAML file, and it is in the
   * repository. A file that does not exist counts too. A symbolic link counts as its target.
   */
  has(path: string): boolean {
    const file = this.#real(path)
    if (!existsSync(file)) return true
    const isSource = this.#named.includes(file) || /\.ya?ml$/i.test(file)
    return isSource && !withSlashes(file).includes("/.git/") && this.#isBelowRoot(file)
  }

  /**
   * Whether a file is outside the Git repository of the named files. False without a repository, since nothing then
   * shows where the project ends.
   */
  isOutside(path: string): boolean {
    return !this.#isBelowRoot(this.#real(path)) && this.#roots.some((root) => existsSync(join(root, ".git")))
  }

  #real(path: string): string {
    const file = resolve(this.#cwd, path)
    return existsSync(file) ? real(file) : join(real(dirname(file)), basename(file))
  }

  #isBelowRoot(file: string): boolean {
    return this.#roots.some((root) => file.startsWith(join(root, "/")))
  }
}

/** Empties the texts of files outside the repository in a report, so that no change to them is shown or written. */
export function withoutOutsideFiles(
  caller: Pick<Caller, "err">,
  own: OwnFiles,
  report: Report,
  stack: OpenedRehearsal["stack"],
): { readonly report: Report; readonly stack: OpenedRehearsal["stack"] } {
  const emptied = (file: SourceFile): SourceFile => (own.isOutside(file.path) ? { ...file, text: "" } : file)
  for (const [i, { path, text }] of report.mended.files.entries())
    if (own.isOutside(path) && text !== stack.files[i]?.text)
      caller.err(
        `Warning: changes to ${path} are neither shown nor written, because it is outside the repository. Pass it with -f\n`,
      )
  const files = report.mended.files.map(emptied)
  return {
    report: { ...report, mended: { ...report.mended, files, text: files[0]?.text ?? "" } },
    stack: { ...stack, files: stack.files.map(emptied) },
  }
}

/** Errors of the operating system, which quote nothing from the file. */
const aboutFile = /^(no such|permission|is a|not a|too many|file name|nobody|nothing|larger|E[A-Z]+)/

const hint = "invalid content (not shown, because the file may hold secrets)"

/**
 * Removes from an error message what it quotes from files that are not the rehearsal's own. `read` lists the paths that
 * were read, so that they are recognized even if they contain spaces or colons.
 */
export function unquoted(message: string, own: OwnFiles, read: ReadonlyArray<string>): string {
  const known = read.filter(isAbsolute).map((path) => `${path.replace(/\W/g, "\\$&")}(?=[ :)])|`)
  // "invalid env file (/a/b): variable '...", "failed to read /a/b: line 1: ...", "/a/b is no snapshot: ..."
  const quoting = new RegExp(`^(.*?)(${known.join("")}/[^\\s:()'"]+)([^:]*(?:: line \\d+)?): (.+)$`)
  let isHidden = false
  return message
    .split("\n")
    .flatMap((line) => {
      const [, file = "", place = "", text = ""] = /^([^\s:][^:]*)(:\d+(?::\d+)?): (.*)$/.exec(line) ?? []
      if (file !== "") isHidden = !own.has(file)
      else if (isHidden) return []
      if (isHidden) return [`${file}${place}: ${hint}`]
      const [all = "", before = "", path = "", after = "", rest = ""] = quoting.exec(text || line) ?? []
      if (all === "" || path === file || aboutFile.test(rest) || !existsSync(path)) return [line]
      isHidden = true
      return [`${file}${file && `${place}: `}${before}${path}${after}: ${hint}`]
    })
    .join("\n")
}
