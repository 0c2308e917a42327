import { closeSync, fsyncSync, openSync, readSync, writeSync } from "node:fs"
import { dirname } from "node:path"
import { xxh32 } from "../../codec/checksum.ts"

/**
 * The number of acknowledged saves, in a file beside the database. SQLite drops a damaged end of its WAL: right for an interrupted save, wrong for
 * an acknowledged one. The mark tells them apart.
 *
 * It is written after each save, without fsync. After a crash of the process it is exact; after a power failure it may be seconds old, but never
 * ahead of the database.
 */
export class Mark {
  /** File descriptor; undefined once closed. */
  #file: number | undefined

  private constructor(file: number) {
    this.#file = file
  }

  /** Reads the mark; undefined if there is no file. */
  static read(path: string): number | "damaged" | undefined {
    let file: number
    try {
      file = openSync(path, "r")
    } catch (error) {
      if (error instanceof Error && "code" in error && error.code === "ENOENT") return undefined
      throw error
    }
    try {
      const bytes = Buffer.alloc(mark_bytes + 1)
      const text = bytes.toString("latin1", 0, readSync(file, bytes))
      const saves = Number.parseInt(text, 10)
      return text === textOf(saves) ? saves : "damaged"
    } finally {
      closeSync(file)
    }
  }

  /** Opens the file. A new one gets its full length on disk at once, so that later writes only replace it. */
  static open(path: string, saves: number, isNew: boolean): Mark {
    const file = openSync(path, isNew ? "w" : "r+", 0o600)
    const mark = new Mark(file)
    if (isNew) {
      writeSync(file, textOf(saves), 0, "latin1")
      fsyncSync(file)
      // Windows cannot flush a folder. NTFS logs the new name when the file is flushed.
      if (process.platform === "win32") return mark
      const folder = openSync(dirname(path), "r")
      fsyncSync(folder)
      closeSync(folder)
    }
    return mark
  }

  /** Records a durable save. If this fails, the mark is too low until the next save, which is harmless. */
  write(saves: number): void {
    if (this.#file === undefined) return
    try {
      writeSync(this.#file, textOf(saves), 0, "latin1")
    } catch {
      // Ignored: the database's own writes report a failing disk.
    }
  }

  close(): void {
    if (this.#file !== undefined) closeSync(this.#file)
    this.#file = undefined
  }
}

/** The number and its checksum, as text of fixed length. */
function textOf(saves: number): string {
  const number = String(saves).padStart(16, "0")
  const bytes = new TextEncoder().encode(number)
  return `${number} ${xxh32(bytes, 0, bytes.length).toString(16).padStart(8, "0")}\n`
}

const mark_bytes = 26
