import { rm } from "node:fs/promises"
import { dirname } from "node:path"
import * as Schema from "effect/Schema"
import { drydockVersion } from "../../../core/version.ts"
import type { Identity } from "../../node/identity.ts"
import type { IdentityStorage, StoredIdentity } from "../../node/platform.ts"
import { open, parseUnlockKey, seal } from "../../transport/autolock/sealing.ts"
import { flushFolder } from "../files/flush.ts"
import { PrivateFileError, readPrivateFile, savePrivateFile } from "../files/private-file.ts"
import { credentialDamage } from "./credential-damage.ts"
import { IdentityRecord } from "./identity-record.ts"

/** The context that the encrypted box is bound to. */
const context = "drydock node identity"

const format = 1
const head = { format: Schema.Literal(format), release: Schema.optionalKey(Schema.String) }
const File = Schema.Union([
  Schema.Struct({ ...head, identity: IdentityRecord }),
  Schema.Struct({ ...head, box: Schema.String }),
])

const advice = "Restore it from a copy, or remove the data directory and join the swarm again"
/** The delay before a failed write is tried again. */
const retry_ms = 1_000

/**
 * The node's identity in a file that only its owner can read: certificate, keys, and the settings of a new cluster.
 * With autolock, all of it is encrypted with the unlock key.
 */
export class IdentityFile implements IdentityStorage {
  readonly #path: string
  readonly #refused: (error: unknown) => void
  readonly #flushing: (flush: Promise<number>) => void
  /** The next content of the file, which replaces any that was not written. Without a text, the file is deleted. */
  #next: { readonly text: string | undefined } | undefined
  /** The callbacks of saves. They are called once the latest content is durable. */
  #saved: Array<() => void> = []
  /** The callbacks of whenIdle(). They are also called if the write fails, because a client waits for them. */
  #idle: Array<(isDurable: boolean) => void> = []
  #writing: Promise<void> | undefined
  #isClosed = false
  #retry: NodeJS.Timeout | undefined

  /**
   * `refused` is called when a write fails. The write is tried again, and what depends on it waits. `flushing` is
   * called when a write begins, with a promise of the milliseconds that a flush took.
   */
  constructor(path: string, refused: (error: unknown) => void, flushing: (flush: Promise<number>) => void = () => {}) {
    this.#flushing = flushing
    this.#path = path
    this.#refused = refused
  }

  load(): StoredIdentity {
    const file = this.#read()
    if (file === undefined) return { state: "none" }
    if ("box" in file) return { state: "locked" }
    const damage = credentialDamage(file.identity)
    if (damage)
      throw new PrivateFileError({ message: `${this.#path} cannot be read: it is damaged (${damage}). ${advice}` })
    return { state: "open", identity: file.identity }
  }

  save(identity: Identity, unlockKey: string | undefined, durable: () => void): void {
    const key = unlockKey === undefined ? undefined : parseUnlockKey(unlockKey)
    const text = JSON.stringify(identity)
    const file =
      key === undefined
        ? { format, release: drydockVersion, identity }
        : {
            format,
            release: drydockVersion,
            box: Buffer.from(seal(key, Buffer.from(text), context)).toString("base64"),
          }
    this.#saved.push(durable)
    this.#write(`${JSON.stringify(file)}\n`)
  }

  unlock(key: string): Identity | undefined {
    const file = this.#read()
    const parsed = parseUnlockKey(key.replace(/=$/, ""))
    if (file === undefined || !("box" in file) || parsed === undefined) return undefined
    const opened = open(parsed, Buffer.from(file.box, "base64"), context)
    if (opened === undefined) return undefined
    const identity: unknown = JSON.parse(Buffer.from(opened).toString("utf8"))
    // A box that opens is undamaged, so content that does not fit the schema comes from another release.
    if (!isIdentity(identity))
      throw new PrivateFileError({
        message: `${this.#path} was written by a release other than Drydock ${drydockVersion}. ${advice}`,
      })
    return identity
  }

  wipe(): void {
    this.#saved = []
    this.#write(undefined)
  }

  whenIdle(done: (isDurable: boolean) => void): void {
    if (this.#next === undefined) done(true)
    else this.#idle.push(done)
  }

  /**
   * Finishes the writes in progress, unless the disk refuses them. The callbacks of saves and of `whenIdle` are no
   * longer called.
   */
  async close(): Promise<void> {
    this.#isClosed = true
    clearTimeout(this.#retry)
    await this.#writing
  }

  #read(): typeof File.Type | undefined {
    return readPrivateFile(this.#path, { format, schema: File }, advice)
  }

  #write(text: string | undefined): void {
    clearTimeout(this.#retry)
    this.#next = { text }
    this.#writing ??= this.#writeLatest()
  }

  /** Writes the latest content. There is one write at a time, so that an earlier content never replaces a later one. */
  async #writeLatest(): Promise<void> {
    for (let next = this.#next; next !== undefined; next = this.#next) {
      const isWritten = await this.#tryWrite(next.text)
      if (this.#next !== next) continue
      if (!isWritten) break
      this.#next = undefined
    }
    this.#writing = undefined
    if (this.#isClosed) return

    const refused = this.#next
    const idle = this.#idle.splice(0)
    if (refused) this.#retry = setTimeout(() => this.#write(refused.text), retry_ms)
    else for (const done of this.#saved.splice(0)) done()
    for (const done of idle) done(refused === undefined)
  }

  async #tryWrite(text: string | undefined): Promise<boolean> {
    const started = performance.now()
    const written = text === undefined ? this.#remove() : savePrivateFile(this.#path, text)
    // A save flushes the file and then its folder.
    const flushes = text === undefined ? 1 : 2
    const flush = written.then(() => (performance.now() - started) / flushes)
    this.#flushing(flush)
    try {
      await flush
      return true
    } catch (error) {
      this.#refused(error)
      return false
    }
  }

  async #remove(): Promise<void> {
    await rm(this.#path, { force: true })
    await flushFolder(dirname(this.#path))
  }
}

const isIdentity = Schema.is(IdentityRecord)
