import fs from "node:fs"
import { dirname, join } from "node:path"
import * as Option from "effect/Option"
import * as Schema from "effect/Schema"
import type { CopyMark, FoundMark } from "../../../core/model/data/volume-mark.ts"
import { reportUnless, unreadable } from "../../../core/unexpected.ts"
import { ReportedMark } from "../../transport/codec/volume-report.ts"
import { flushFolder, flushPath } from "../files/flush.ts"

/*
 * A copy's mark is a file beside the folder `_data`. No container sees it, and the engine deletes it with the volume.
 * All functions take the path of `_data`.
 */

const markFormat = 1

const MarkFile = Schema.Struct({ format: Schema.Literal(markFormat), mark: ReportedMark })
const decodeFile = Schema.decodeUnknownOption(Schema.fromJsonString(MarkFile))

/**
 * The size of a mark's file: one sector, which is overwritten in place. A power cut does not tear it, and a full disk
 * can still be evacuated.
 */
const file_bytes = 512

const markPath = (data: string): string => join(dirname(data), "drydock.json")

/** Reads a copy's mark. A file that cannot be parsed proves nothing, so it counts as no mark. */
export function readMark(data: string): FoundMark {
  try {
    fs.accessSync(dirname(data), fs.constants.W_OK)
  } catch (error) {
    // The daemon is not root, or the engine runs in a virtual machine. A read-only disk still has its mark.
    reportUnless("cannot reach a volume's folder", error, ...unreadable, "EROFS")
    if ((error as NodeJS.ErrnoException).code !== "EROFS") return undefined
  }
  if (!fs.existsSync(markPath(data))) return "none"
  return Option.getOrUndefined(decodeFile(fs.readFileSync(markPath(data), "utf8")))?.mark ?? "none"
}

/** The flushes in progress for marks that are written, and so readable, but not yet durable. */
const flushing = new Set<Promise<void>>()

/**
 * Writes a mark. The file changes synchronously, so that nothing happens between reading and writing it. It is durable
 * when the promise resolves.
 */
export async function writeMark(data: string, mark: CopyMark): Promise<void> {
  const text = `${JSON.stringify({ format: markFormat, mark }).padEnd(file_bytes - 1)}\n`
  const flag = fs.existsSync(markPath(data)) ? "r+" : "w"
  fs.writeFileSync(markPath(data), text, { flag, mode: 0o600 })
  const flushed = flushMark(data)
  flushing.add(flushed)
  await flushed.finally(() => flushing.delete(flushed))
}

async function flushMark(data: string): Promise<void> {
  await flushPath(markPath(data), "r+")
  await flushFolder(dirname(data))
}

/** Resolves once the marks that were read so far are no longer being flushed. Only then may they be reported. */
export async function marksFlushed(): Promise<void> {
  await Promise.allSettled(flushing)
}

export async function removeMark(data: string): Promise<void> {
  fs.rmSync(markPath(data), { force: true })
  await flushFolder(dirname(data))
}
