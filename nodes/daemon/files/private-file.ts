import { closeSync, fsyncSync, openSync, readFileSync, renameSync, rmSync, writeFileSync } from "node:fs"
import { open, rename, rm } from "node:fs/promises"
import { dirname } from "node:path"
import * as Result from "effect/Result"
import * as Schema from "effect/Schema"
import { newerDataMessage, type Written } from "../../../core/format.ts"
import { flushFile, flushFolder } from "./flush.ts"

/** The error for a file that this program wrote and cannot read. The message names the file and what is wrong. */
export class PrivateFileError extends Schema.TaggedError<PrivateFileError>()("PrivateFileError", {
  message: Schema.String,
}) {}

/**
 * Replaces a file atomically and durably, readable by its owner only. Without `flush` it survives the process but not a
 * crash of the host. It blocks, so a running daemon uses `savePrivateFile`.
 */
export function writePrivateFile(path: string, content: string | Uint8Array, { flush = true } = {}): void {
  const next = `${path}.next`
  rmSync(next, { force: true })
  const file = openSync(next, "wx", 0o600)
  try {
    writeFileSync(file, content)
    if (flush) fsyncSync(file)
  } finally {
    closeSync(file)
  }
  renameSync(next, path)
  if (flush) syncFolder(dirname(path))
}

export function removePrivateFile(path: string): void {
  rmSync(path, { force: true })
  syncFolder(dirname(path))
}

type Content = string | Uint8Array | AsyncIterable<Uint8Array>

/**
 * Replaces a file like `writePrivateFile`, but without blocking. Each attempt writes a new file, because a failed flush
 * may have dropped the data.
 */
export async function savePrivateFile(path: string, content: Content): Promise<void> {
  const next = `${path}.next`
  await rm(next, { force: true })
  try {
    await writeAndFlush(next, content, "wx")
  } catch (error) {
    await rm(next, { force: true })
    throw error
  }
  await rename(next, path)
  await flushFolder(dirname(path))
}

/** Writes a file that only its owner can read, and waits until its content is durable. */
export async function writeAndFlush(path: string, content: Content, flag: string): Promise<void> {
  const file = await open(path, flag, 0o600)
  try {
    // The file handles of Yarn's Plug'n'Play cannot write a stream.
    const pieces = typeof content === "string" || content instanceof Uint8Array ? [content] : content
    for await (const piece of pieces) await file.writeFile(piece)
    await flushFile(file)
  } finally {
    await file.close()
  }
}

/** The current format of a kind of JSON file, and how to read what earlier releases wrote. */
export interface FileFormat<S> {
  /** The number in the file's member `format`. It increases with any change that the previous release cannot read. */
  readonly format: number
  readonly schema: S
  /**
   * For each format, a function that converts content to the next one. It returns content that it does not understand
   * unchanged.
   */
  readonly migrations?: Readonly<Record<number, (content: object) => object>>
}

/**
 * Reads a JSON file and checks it against its schema; undefined if it does not exist. Unknown members are kept. A file
 * that is damaged or of a later release is left unchanged; the error for a damaged one ends with `advice`.
 */
export function readPrivateFile<S extends Schema.ConstraintDecoder<unknown>>(
  path: string,
  { format, schema, migrations = {} }: FileFormat<S>,
  advice: string,
): S["Type"] | undefined {
  const text = textOf(path)
  if (text === undefined) return undefined
  const value = Result.try((): unknown => JSON.parse(text))
  let content = Result.getOrUndefined(value)
  if (isWritten(content)) {
    if (content.format > format) throw new PrivateFileError({ message: newerDataMessage(path, content, format) })
    for (let from = content.format; from < format; from++) content = migrations[from]?.(content as object) ?? content
  }
  if (Result.isSuccess(value) && Schema.is(schema)(content)) return content
  const wrong = Result.flatMap(value, () => Schema.decodeUnknownResult(schema)(content))
  const place = Result.isFailure(wrong) && wrong.failure instanceof Error ? wrong.failure.message : ""
  throw new PrivateFileError({
    message: `${path} cannot be read: it is damaged (${place.replace(/\s+/g, " ")}). ${advice}`,
  })
}

const isWritten = (content: unknown): content is Written =>
  typeof content === "object" && content !== null && "format" in content && Number.isSafeInteger(content.format)

function textOf(path: string): string | undefined {
  try {
    return readFileSync(path, "utf8")
  } catch (error) {
    if (error instanceof Error && "code" in error && error.code === "ENOENT") return undefined
    throw new PrivateFileError({ message: `${path} cannot be read: ${String(error)}` })
  }
}

function syncFolder(path: string): void {
  // Windows cannot flush a folder.
  if (process.platform === "win32") return
  const folder = openSync(path, "r")
  try {
    fsyncSync(folder)
  } finally {
    closeSync(folder)
  }
}
