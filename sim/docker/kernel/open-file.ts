import { wholeData } from "../../../core/files/large-file.ts"
import type { Millis } from "../../../core/instant.ts"
import { SystemError } from "../files/error.ts"
import type { FileSystem } from "../files/file-system.ts"

/** A process that waits for a file, a child or a signal. When woken, it checks its condition again. */
export interface Sleeper {
  /**
   * Wakes the process. `isRemote` means that a socket wakes it, so its own kernel may not be the one that is running.
   */
  wake(isRemote?: boolean): void
}

/** Processes that wait for the same thing. */
export class WaitQueue {
  readonly #sleepers = new Set<Sleeper>()

  add(sleeper: Sleeper): void {
    this.#sleepers.add(sleeper)
  }

  wake(isRemote = false): void {
    const sleepers = [...this.#sleepers]
    this.#sleepers.clear()
    for (const sleeper of sleepers) sleeper.wake(isRemote)
  }
}

/** What a descriptor of a process stands for. Data is bytes as latin1. */
export abstract class OpenFile {
  readonly queue = new WaitQueue()
  #holders = 0
  #unread = ""
  /** Whether `isReadable` has consumed the EOF, which a terminal reports only once. */
  #isAtEnd = false

  /** Reads up to `max` bytes. Returns "" at EOF, or undefined if the read would block. */
  protected abstract read(max: number): string | undefined
  /** Writes data, and returns how much of it was taken. Errors: EPIPE, ENOSPC, EBADF. */
  abstract write(data: string): number
  /** Called when the file's last descriptor is closed. */
  protected closed(): void {}

  /** The polling interval, for a file that cannot wake its sleepers. */
  get retry_ms(): Millis | undefined {
    return undefined
  }

  /** Whether a read would not wait. */
  get isReadable(): boolean {
    if (this.#unread !== "" || this.#isAtEnd) return true
    const data = this.read(pipe_max)
    this.#unread = data ?? ""
    this.#isAtEnd = data === ""
    return data !== undefined
  }

  /** Whether a write would take something, or fail. */
  get isWritable(): boolean {
    return true
  }

  /** Reads up to `max` bytes, beginning with what was put back. */
  take(max: number): string | undefined {
    const data = this.#unread.slice(0, max)
    this.#unread = this.#unread.slice(max)
    if (data !== "" || !this.#isAtEnd) return data || this.read(max)
    this.#isAtEnd = false
    return ""
  }

  /** Puts back data that was read but not used, for the next reader. */
  putBack(data: string): void {
    this.#unread = data + this.#unread
  }

  retain(): this {
    this.#holders++
    return this
  }

  release(): void {
    if (--this.#holders === 0) this.closed()
  }
}

/** The capacity of a pipe, in bytes. */
const pipe_max = 65_536

interface PipeState {
  readonly data: Array<string>
  length: number
  readers: boolean
  writers: boolean
}

class PipeEnd extends OpenFile {
  readonly #pipe: PipeState
  readonly #writes: boolean
  other: OpenFile | undefined

  constructor(pipe: PipeState, writes: boolean) {
    super()
    this.#pipe = pipe
    this.#writes = writes
  }

  read(max: number): string | undefined {
    const { data } = this.#pipe
    const first = data[0]
    if (first === undefined) return this.#pipe.writers ? undefined : ""
    if (first.length > max) data[0] = first.slice(max)
    else data.shift()
    const taken = first.slice(0, max)
    this.#pipe.length -= taken.length
    this.other?.queue.wake()
    return taken
  }

  override get isWritable(): boolean {
    return this.#pipe.length < pipe_max || !this.#pipe.readers
  }

  write(data: string): number {
    if (!this.#writes) throw new SystemError("EBADF")
    if (!this.#pipe.readers) throw new SystemError("EPIPE")
    const taken = data.slice(0, Math.max(0, pipe_max - this.#pipe.length))
    if (taken === "") return 0
    this.#pipe.data.push(taken)
    this.#pipe.length += taken.length
    this.other?.queue.wake()
    return taken.length
  }

  protected override closed(): void {
    if (this.#writes) this.#pipe.writers = false
    else this.#pipe.readers = false
    this.other?.queue.wake()
  }
}

/** The two ends of a pipe. */
export function makePipe(): { readonly reader: OpenFile; readonly writer: OpenFile } {
  const state: PipeState = { data: [], length: 0, readers: true, writers: true }
  const [reader, writer] = [new PipeEnd(state, false), new PipeEnd(state, true)]
  reader.other = writer
  writer.other = reader
  return { reader, writer }
}

export type OpenMode = "read" | "write" | "append"

/**
 * An open file of the file system. `bits` are the permissions of a new one. A file that is removed while it is open can
 * be read to its end.
 */
export class FileHandle extends OpenFile {
  readonly #files: FileSystem
  readonly path: string
  readonly #mode: OpenMode
  #position = 0
  #data = ""

  constructor(files: FileSystem, path: string, mode: OpenMode, bits?: number) {
    super()
    this.#files = files
    this.path = path
    this.#mode = mode
    if (mode === "read") this.#data = files.read(path)
    else files.write(path, "", { append: mode === "append", ...(bits !== undefined && { mode: bits }) })
  }

  read(max: number): string {
    if (this.#mode !== "read") throw new SystemError("EBADF")
    const entry = this.#files.find(this.path)
    if (entry?.type === "file") this.#data = wholeData(entry)
    const data = this.#data.slice(this.#position, this.#position + max)
    this.#position += data.length
    return data
  }

  write(data: string): number {
    if (this.#mode === "read") throw new SystemError("EBADF")
    if (this.#files.find(this.path) !== undefined) this.#files.write(this.path, data, { append: true })
    return data.length
  }
}

/** A text that is read once: a here-document, a file of the kernel. */
export class TextFile extends OpenFile {
  #left: string

  constructor(text: string) {
    super()
    this.#left = text
  }

  read(max: number): string {
    const data = this.#left.slice(0, max)
    this.#left = this.#left.slice(max)
    return data
  }

  write(): number {
    throw new SystemError("EBADF")
  }
}

/** A write-only file, such as a container's output. Its callback is called in the same instant. */
export class Sink extends OpenFile {
  readonly #take: (data: string) => void

  constructor(take: (data: string) => void) {
    super()
    this.#take = take
  }

  read(): string {
    return ""
  }

  write(data: string): number {
    this.#take(data)
    return data.length
  }
}

const zeros = "\0".repeat(4_096)

/** The devices that need no hardware. */
export class DeviceFile extends OpenFile {
  readonly #device: string
  readonly #random: () => number

  constructor(device: string, random: () => number) {
    super()
    this.#device = device
    this.#random = random
  }

  read(max: number): string {
    if (this.#device === "null") return ""
    const length = Math.min(max, zeros.length)
    if (this.#device !== "random") return zeros.slice(0, length)
    const bytes = Buffer.alloc(length)
    for (let at = 0; at < length; at++) bytes[at] = this.#random()
    return bytes.toString("latin1")
  }

  write(data: string): number {
    if (this.#device === "full") throw new SystemError("ENOSPC")
    return data.length
  }
}
