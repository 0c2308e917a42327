import { EventEmitter } from "node:events"
import { createRequire } from "node:module"
import { createInterface, type Interface } from "node:readline"
import type { Readable, Writable } from "node:stream"

const fs: typeof import("node:fs") = createRequire(import.meta.url)("node:fs")

/** Calls a function of `node:fs` by its name, and returns the result as `fs/promises` does. */
export type Perform = (name: string, ...args: Array<unknown>) => Promise<unknown>

type Method = (...args: Array<unknown>) => Promise<unknown>

/**
 * The `FileHandle` that `fs/promises` returns in a zone's own folder. Node's class can only be made by its thread pool.
 */
export class OwnFileHandle extends EventEmitter {
  readonly appendFile = this.#method("appendFile")
  readonly chmod = this.#method("fchmod")
  readonly chown = this.#method("fchown")
  readonly datasync = this.#method("fdatasync")
  readonly read = this.#method("read")
  readonly readFile = this.#method("readFile")
  readonly readv = this.#method("readv")
  readonly stat = this.#method("fstat")
  readonly sync = this.#method("fsync")
  readonly truncate = this.#method("ftruncate")
  readonly utimes = this.#method("futimes")
  readonly write = this.#method("write")
  readonly writeFile = this.#method("writeFile")
  readonly writev = this.#method("writev")
  /** The descriptor, or -1 once it is closed, because the number may then be another file's. */
  fd: number
  readonly #perform: Perform
  #closing: Promise<void> | undefined

  constructor(fd: number, perform: Perform) {
    super()
    this.fd = fd
    this.#perform = perform
  }

  readonly close = (): Promise<void> => {
    const { fd } = this
    this.fd = -1
    if (this.#closing) return this.#closing
    this.#closing = this.#perform("close", fd).then(() => {})
    this.emit("close")
    return this.#closing
  }

  createReadStream(options?: object): Readable {
    return fs.createReadStream("", this.#streamOptions(options))
  }

  createWriteStream(options?: object): Writable {
    return fs.createWriteStream("", this.#streamOptions(options))
  }

  readLines(options?: object): Interface {
    return createInterface({ input: this.createReadStream(options), crlfDelay: Number.POSITIVE_INFINITY })
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close()
  }

  /** The options with which a stream closes this handle, and not only its descriptor. */
  #streamOptions(options: object | undefined): object {
    const close = (_fd: number, done: (error?: unknown) => void): void => void this.close().then(() => done(), done)
    return { ...options, fd: this.fd, fs: { ...fs, close } }
  }

  #method(name: string): Method {
    return (...args) =>
      this.fd === -1
        ? Promise.reject(Object.assign(new Error("file closed"), { code: "EBADF", syscall: name }))
        : this.#perform(name, this.fd, ...args)
  }
}
