import { randomUUID } from "node:crypto"
import { lstatSync } from "node:fs"
import { rename, rm, writeFile } from "node:fs/promises"
import { resolve } from "node:path"
import { CliError } from "../client/errors.ts"
import type { Cli } from "./cli.ts"

/**
 * Writes a file that only its owner can read. An existing file is replaced only once the new one is whole and on disk.
 */
export async function replaceFile(cli: Cli, path: string, content: AsyncIterable<Uint8Array>): Promise<void> {
  const target = resolve(cli.cwd, path)
  const partial = `${target}.partial-${randomUUID().slice(0, 8)}`
  try {
    // Renaming would replace a device or a link.
    if (lstatSync(target, { throwIfNoEntry: false })?.isFile() === false)
      throw new CliError(`cannot write ${path}: it is not a regular file`)
    await writeFile(partial, content, { flag: "wx", mode: 0o600, flush: true })
      .then(() => rename(partial, target))
      .finally(() => rm(partial, { force: true }))
  } catch (error) {
    throw error instanceof Error && "syscall" in error ? new CliError(`cannot write ${path}: ${error.message}`) : error
  }
}
