import fs from "node:fs"
import { open } from "node:fs/promises"
import { promisify } from "node:util"
import type { Millis } from "../../../core/instant.ts"

/**
 * The maximum number of flushes at a time. A flush occupies one of the four threads that Node also uses to read files,
 * resolve names and sign certificates. One stays free for those, however slow the disk is.
 */
const running_max = 3

let running = 0
const waiting: Array<() => void> = []

/**
 * Makes a file's content durable. Resolves with the time that the disk took.
 * It uses the descriptor, because Yarn's Plug'n'Play replaces Node's file handles with ones whose `sync` throws.
 */
export async function flushFile(
  { fd }: { readonly fd: number },
  sync: (fd: number) => Promise<void> = promisify(fs.fsync),
): Promise<Millis> {
  if (running < running_max) running++
  else await new Promise<void>((resolve) => waiting.push(resolve))

  try {
    const started = performance.now()
    await sync(fd)
    return performance.now() - started
  } finally {
    const next = waiting.shift()
    if (next) next()
    else running--
  }
}

export async function flushPath(path: string, flag = "r"): Promise<void> {
  const file = await open(path, flag)
  await flushFile(file).finally(() => file.close())
}

/** Makes the names in a folder durable. */
export async function flushFolder(path: string): Promise<void> {
  // Windows cannot flush a folder.
  if (process.platform !== "win32") await flushPath(path)
}
