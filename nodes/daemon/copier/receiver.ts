import fs from "node:fs"
import { humanSize } from "../../../core/go/units.ts"
import { reporting, reportUnless } from "../../../core/unexpected.ts"
import { type Channel, ConnectionLost, packTexts, type Received, unpackTexts } from "./channel.ts"
import { IncomingFolder } from "./incoming.ts"
import { LargeFiles } from "./large-files.ts"
import { PermanentError } from "./permanent-error.ts"
import { flush, run } from "./programs.ts"
import { receiveWithRsync } from "./rsync.ts"
import { allocatedBytes, atPath, digestOfShapes, errorCode, findEntry, hasVanished, listTree, remove } from "./tree.ts"

/** The receiver's settings. All of them come from this node's own order, and none from the source. */
export interface ReceiverOptions {
  /** The copy's own folder. */
  readonly folder: string
  /** The ID of the move's attempt. */
  readonly id: string
  /** Identifies this host's engine. */
  readonly engine: string
  /** The data of a kept copy to start from. It is only read, so that it is still there if the move fails. */
  readonly seed?: string
  /** Whether the copy need not survive a power cut. */
  readonly isTemporary?: boolean
}

/** The space that a copy leaves free, so that the target's own containers can keep running. */
const reserve_bytes = 16 * 1024 * 1024

/** A time that no file has at the source, in seconds. rsync then compares the content. */
const spoiledTime = 1.234_567

class NoRoom extends PermanentError {}

/** The target's end of a copy. */
export class Receiver {
  readonly #channel: Channel
  readonly #options: ReceiverOptions
  readonly #folder: IncomingFolder
  readonly #large: LargeFiles
  #isPrepared = false

  constructor(channel: Channel, options: ReceiverOptions) {
    this.#channel = channel
    this.#options = options
    this.#folder = new IncomingFolder(options.folder)
    this.#large = new LargeFiles(this.#folder)
  }

  /** Takes passes until the copy is sealed, and returns its digest. Throws ConnectionLost if the source goes away. */
  async serve(): Promise<string> {
    try {
      for (;;) {
        const digest = await this.#pass(await this.#next("pass"))
        if (digest !== undefined) return digest
      }
    } catch (error) {
      if (error instanceof ConnectionLost) throw error
      const isFull = error instanceof NoRoom || errorCode(error) === "ENOSPC" || errorCode(error) === "EDQUOT"
      if (isFull) remove(Buffer.from(this.#folder.path))
      const reason = isFull && !(error instanceof NoRoom) ? new NoRoom("no space left on its disk") : error
      const text = reason instanceof Error ? reason.message : String(reason)
      const isPermanent = reason instanceof PermanentError
      await this.#channel
        .send({ type: "error", error: text, isPermanent })
        .catch(reporting("cannot tell the source why a copy has failed", "ConnectionLost"))
      throw reason
    }
  }

  /** Receives one pass. Returns the digest if it was the last. */
  async #pass(pass: Received<"pass">): Promise<string | undefined> {
    const channel = this.#channel
    const { id, engine } = this.#options
    // The leader may have committed a sealed copy already, while a restarted source repeats its last pass.
    const sealed = this.#folder.sealOf(id)
    const isShared = pass.engine === engine
    const isComplete = sealed !== undefined || isShared
    if (!isComplete) await this.#prepare(pass)
    await channel.send({ type: "ready", isComplete })
    const own = isComplete ? sealed?.digest : await this.#receiveFiles(pass)
    if (!pass.isLast) return undefined
    const { digest: theirs, labels } = await this.#next("seal")
    const digest = own ?? theirs
    if (sealed === undefined && !this.#options.isTemporary) {
      this.#folder.unseal()
      await this.#folder.seal({ id, digest, labels, isShared })
    }
    await channel.send({ type: "sealed" })
    return digest
  }

  /** Answers requests to compare files until a message of this type comes. */
  async #next<Type extends "pass" | "seal">(type: Type): Promise<Received<Type>> {
    for (;;) {
      const message = await this.#channel.receive<"pass" | "seal" | "compare">(type, "compare")
      if (message.type !== "compare") return message as Received<Type>
      const texts = unpackTexts(message.payload)
      const paths = texts.filter((path, i) => i % 2 === 0 && findEntry(this.#folder.data, path)?.shape !== texts[i + 1])
      await this.#channel.send({ type: "differing" }, Buffer.concat([...packTexts(paths)]))
    }
  }

  /**
   * Prepares the folder for a pass. The volume may grow and the disk may fill, so free space is checked in every pass.
   * The last pass skips the check unless it is the first, because that pass is downtime.
   */
  async #prepare({ needed, isLast }: Received<"pass">): Promise<void> {
    if (this.#isPrepared && isLast) return
    this.#isPrepared = true
    const { path, data } = this.#folder
    this.#folder.unseal()
    const { bavail, bsize } = fs.statfsSync(path)
    const room = bavail * bsize + allocatedBytes(listTree(path)) - reserve_bytes
    if (needed > room)
      throw new NoRoom(
        `no space left on its disk: ${humanSize(needed, 3)} needed, ${humanSize(Math.max(0, room), 3)} free`,
      )
    if (fs.existsSync(data)) return
    const { seed } = this.#options
    // If the seed cannot be copied, the only harm is that the source sends more.
    if (seed !== undefined)
      await run("cp", "-a", "--reflink=auto", "-T", seed, data).catch((error: unknown) => {
        reportUnless("cannot start from the kept copy of a volume", error)
        remove(Buffer.from(data))
      })
    fs.mkdirSync(data, { recursive: true })
  }

  async #receiveFiles({ isLast, verify }: Received<"pass">): Promise<string> {
    const channel = this.#channel
    const { path, data } = this.#folder
    this.#large.beginPass(verify)
    for (const file of [this.#folder.manifest, this.#folder.aside]) fs.rmSync(file, { force: true })
    for (;;) {
      const message = await channel.receive(
        "changed",
        "large",
        "file",
        "large-end",
        "rsync",
        "manifest",
        "aside",
        "pass-end",
      )
      if (message.type === "pass-end") break
      if (message.type === "manifest" || message.type === "aside")
        fs.appendFileSync(this.#folder[message.type], message.payload, { flush: true })
      else if (message.type === "changed") this.#spoil(message.payload)
      else if (message.type === "large") this.#large.list(message)
      else if (message.type === "file") await this.#large.receive(channel, message)
      else if (message.type === "large-end") this.#large.endPass(isLast)
      else {
        const exit = await receiveWithRsync(channel, data, isLast, message.abilities)
        if (/No space left|quota exceeded/.test(exit.said)) throw new NoRoom("no space left on its disk")
        await channel.send({ type: "exit", ...exit })
      }
    }
    const flushed = this.#options.isTemporary ? Promise.resolve() : flush(path)
    // If the listing throws, nobody would wait for the flush.
    flushed.catch(reporting("cannot flush the copy of a volume"))
    const digest = isLast ? digestOfShapes(listTree(data)) : ""
    await flushed
    await channel.send({ type: "digest", digest })
    return digest
  }

  /**
   * Changes the times of the files that the source reports as changed, so that rsync compares their content. rsync
   * skips a file with the same size and time, and a program may have restored both.
   */
  #spoil(paths: Buffer): void {
    for (const path of unpackTexts(paths)) {
      try {
        atPath(this.#folder.data, path, (place) => fs.lutimesSync(place, spoiledTime, spoiledTime))
      } catch (error) {
        if (!hasVanished(error)) throw error
      }
    }
  }
}
