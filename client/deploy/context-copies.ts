// Copies build contexts for a clone whose umask differs from its stack's, because a builder copies the modes of files
// into the image.
import {
  chmodSync,
  constants,
  copyFileSync,
  existsSync,
  lstatSync,
  mkdirSync,
  mkdtempSync,
  readlinkSync,
  realpathSync,
  rmSync,
  symlinkSync,
  utimesSync,
} from "node:fs"
import { tmpdir } from "node:os"
import { dirname, join, relative, resolve } from "node:path"
import type { Build } from "../../compose/spec/types.ts"
import { withSlashes } from "../../core/client-path.ts"
import { contextFiles } from "../files/archive.ts"
import { kindOf } from "./checkout.ts"
import { below } from "./paths.ts"
import { convertedMode, type Umasks } from "./umask.ts"

export class ContextCopies {
  readonly #umasks: Umasks
  /** Private temporary folders, by context and Dockerfile. */
  readonly #folders = new Map<string, string>()

  constructor(umasks: Umasks) {
    this.#umasks = umasks
  }

  /** Returns the same build, from files that have the stack's umask. */
  convert(build: Build): Build {
    const { context: given = ".", dockerfile = "Dockerfile" } = build
    if (this.#umasks.checkout === this.#umasks.stack || kindOf(given) !== "folder") return build
    const context = realpathSync(given)
    const recipe = resolve(context, dockerfile)
    const name = withSlashes(relative(context, recipe))

    const key = JSON.stringify([context, name])
    const known = this.#folders.get(key)
    const folder = known ?? mkdtempSync(join(tmpdir(), "drydock-context-"))
    this.#folders.set(key, folder)
    const copy = join(folder, "context")
    if (known === undefined) this.#copyContext(context, name, copy)

    if (build.dockerfile_inline !== undefined) return { ...build, context: copy }
    const isCopied = below(context, recipe) !== undefined && existsSync(join(copy, name))
    return { ...build, context: copy, dockerfile: isCopied ? name : recipe }
  }

  remove(): void {
    for (const folder of this.#folders.values()) rmSync(folder, { recursive: true, force: true })
  }

  #copyContext(context: string, dockerfile: string, copy: string): void {
    // The ignore files may exclude themselves, but the builder still needs them to exclude the Dockerfile.
    const lists = [".dockerignore", `${dockerfile}.dockerignore`].filter(
      (name) => !name.startsWith("..") && existsSync(join(context, name)),
    )
    const done = new Set<string>()
    const add = (name: string): void => {
      if (done.has(name)) return
      done.add(name)
      add(dirname(name))
      this.#copyEntry(join(context, name), join(copy, name))
    }
    for (const name of [".", ...lists]) add(name)
    for (const { name } of contextFiles(context, { name: dockerfile }).files) add(name)
  }

  #copyEntry(from: string, to: string): void {
    const stats = lstatSync(from)
    const mode = (): number => convertedMode(this.#umasks, from, stats.mode & 0o7777)
    if (stats.isSymbolicLink()) symlinkSync(readlinkSync(from), to)
    else if (stats.isDirectory()) {
      mkdirSync(to)
      // The owner needs full access, to fill the folder and to remove it later.
      chmodSync(to, mode() | 0o700)
    } else if (stats.isFile()) {
      copyFileSync(from, to, constants.COPYFILE_FICLONE)
      chmodSync(to, mode())
      utimesSync(to, stats.atime, stats.mtime)
    }
  }
}
