// Downloads the archives of a backup into its folder.

import { createHash } from "node:crypto"
import { rm, statfs } from "node:fs/promises"
import { join, resolve } from "node:path"
import { CliError } from "../../client/errors.ts"
import { branchOf } from "../../client/interruptible.ts"
import { humanSize } from "../../core/go/units.ts"
import type { SavedCopy } from "../../core/model/data/backup.ts"
import { connectedTo } from "../../core/model/together.ts"
import { checksumBlock, type ExportFacts, prologue } from "../../core/tar/volume-archive.ts"
import { type ExecFrame, ExecFrameReader } from "../../nodes/protocol/exec-session.ts"
import type { ListedCopy } from "../../scheduler/data/backups/inventory.ts"
import type { Cli } from "../cli.ts"
import { replaceFile } from "../replace-file.ts"
import type { Manifest } from "./manifest.ts"
import type { Output } from "./output.ts"

/** A copy that is to be saved, with the name of its archive. */
export type PlannedCopy = ListedCopy & SavedCopy

type Archive = Manifest["Archives"][number]

export const bytesOf = (copies: ReadonlyArray<ListedCopy>): number =>
  copies.reduce((sum, { Bytes = 0 }) => sum + Bytes, 0)

/** Gives each copy the name of an archive. The names also differ on a file system that ignores case. */
export function withFileNames(copies: ReadonlyArray<ListedCopy>): ReadonlyArray<PlannedCopy> {
  const plain = (text: string): string =>
    text
      .replace(/[^\w.-]+/g, "-")
      .slice(-100)
      .replace(/^\W+/, "") || "data"
  const taken = new Set<string>()
  return copies.map((copy) => {
    const stem = copy.Scope === "node" ? `${plain(copy.Name)}@${plain(copy.Node)}` : plain(copy.Name)
    let File = `${stem}.tar`
    for (let count = 2; taken.has(File.toLowerCase()); count++) File = `${stem}-${count}.tar`
    taken.add(File.toLowerCase())
    return { ...copy, File }
  })
}

/**
 * Groups the copies that have to show the same instant, because one task mounts them. The smallest batch comes first, so
 * that a huge one cannot take the space of many others.
 */
export function inBatches(copies: ReadonlyArray<PlannedCopy>): ReadonlyArray<ReadonlyArray<PlannedCopy>> {
  const tasksOf = ({ NodeID, Mounts }: PlannedCopy) => Mounts.map(({ Service, Slot }) => `${NodeID} ${Service} ${Slot}`)
  const byTask = new Map<string, ReadonlyArray<PlannedCopy>>()
  for (const copy of copies) for (const task of tasksOf(copy)) byTask.set(task, [...(byTask.get(task) ?? []), copy])

  const left = new Set(copies)
  const batches: Array<ReadonlyArray<PlannedCopy>> = []
  for (const first of left) {
    const batch = connectedTo(first, (copy) => tasksOf(copy).flatMap((task) => byTask.get(task) ?? []))
    for (const copy of batch) left.delete(copy)
    batches.push(batch)
  }
  return batches.sort((a, b) => bytesOf(a) - bytesOf(b))
}

/** The space that a backup leaves free on a large disk, and after how many bytes it checks again. */
const reserve_bytes = 64 * 2 ** 20
const spaceCheck_bytes = 8 * 2 ** 20

/** The errors of a node that mean that a container has started or written at the wrong moment. */
const isDisturbance = (error: unknown): boolean =>
  error instanceof CliError &&
  /ran during the pause|something wrote to|vanished during|changed as we read/.test(error.message)
const attempts_max = 3

export interface SaverOptions {
  readonly folder: string
  readonly maxPauseMs: number | undefined
  readonly output: Output
  readonly signal: AbortSignal
}

export class Saver {
  readonly #cli: Cli
  readonly #options: SaverOptions
  /** The bytes that each batch in progress has yet to write. */
  readonly #promised = new Map<ReadonlyArray<PlannedCopy>, number>()

  constructor(cli: Cli, options: SaverOptions) {
    this.#cli = cli
    this.#options = options
  }

  /** Saves a batch. After an error, the folder has none of its archives. */
  async save(batch: ReadonlyArray<PlannedCopy>): Promise<ReadonlyArray<Archive>> {
    for (let attempt = 1; ; attempt++) {
      try {
        await this.#reserve(batch)
        return await this.#download(batch)
      } catch (error) {
        for (const { File } of batch) await rm(resolve(this.#cli.cwd, this.#options.folder, File), { force: true })
        if (attempt === attempts_max || !isDisturbance(error)) throw error
      } finally {
        this.#promised.delete(batch)
      }
    }
  }

  async #reserve(batch: ReadonlyArray<PlannedCopy>): Promise<void> {
    const free = (await this.#freeBytes()) - [...this.#promised.values()].reduce((sum, bytes) => sum + bytes, 0)
    if (bytesOf(batch) > free)
      throw new CliError(
        `it needs ${humanSize(bytesOf(batch), 3)}, and the backup's folder has ${humanSize(Math.max(0, free), 3)} free`,
      )
    this.#promised.set(batch, bytesOf(batch))
  }

  async #freeBytes(): Promise<number> {
    const { bavail, blocks, bsize } = await statfs(resolve(this.#cli.cwd, this.#options.folder))
    return bavail * bsize - Math.min(reserve_bytes, (blocks * bsize) / 20)
  }

  async #download(batch: ReadonlyArray<PlannedCopy>): Promise<ReadonlyArray<Archive>> {
    const { folder, output } = this.#options
    const frames = this.#request(batch)
    const next = async (): Promise<ExecFrame | undefined> => (await frames.next()).value ?? undefined
    const archives: Array<Archive> = []
    let frame: ExecFrame | undefined
    let Bytes = 0

    // The node has confirmed an archive once the frame after it has arrived, so only then does it get its checksum.
    const content = async function* (this: Saver, facts: ExportFacts): AsyncGenerator<Uint8Array> {
      const hash = createHash("sha256").update(prologue(facts))
      yield prologue(facts)
      for (frame = await next(); frame && "data" in frame; frame = await next()) {
        await this.#count(batch, Bytes, frame.data.length)
        Bytes += frame.data.length
        output.advance(frame.data.length)
        hash.update(frame.data)
        yield frame.data
      }
      yield checksumBlock(hash.digest("hex"))
    }

    try {
      frame = await next()
      for (const copy of batch) {
        if (frame?.type !== "start") throw new CliError("the node has sent too few archives")
        const { size = 0, paused_ms = 0 }: Partial<ExportFacts> = Object(frame.request)
        Bytes = 0
        await replaceFile(this.#cli, join(folder, copy.File), content.call(this, { size, paused_ms }))
        archives.push({ ...copy, Bytes, Paused_ms: paused_ms })
      }
      return archives
    } finally {
      await frames.return()
    }
  }

  /** Notes bytes that are about to be written, and throws if they would fill the disk. Data may grow during a backup. */
  async #count(batch: ReadonlyArray<PlannedCopy>, written: number, more: number): Promise<void> {
    this.#promised.set(batch, Math.max(0, (this.#promised.get(batch) ?? 0) - more))
    const isDue = (written % spaceCheck_bytes) + more >= spaceCheck_bytes
    if (isDue && (await this.#freeBytes()) < more) throw new CliError("the backup's folder has no space left")
  }

  /** The frames of a batch's export, up to "exit". Throws if it ends in any other way. */
  async *#request(batch: ReadonlyArray<PlannedCopy>): AsyncGenerator<ExecFrame, void> {
    const { maxPauseMs, signal } = this.#options
    const body = { NodeID: batch[0]?.NodeID, Copies: batch.map(({ Name, Scope }) => ({ Name, Scope })) }
    const options = { method: "POST", query: { maxPauseMs }, body, signal: branchOf(signal) } as const
    const reader = new ExecFrameReader()
    for await (const chunk of this.#cli.engine.stream("/drydock/backups/export", options)) {
      for (const frame of reader.push(chunk)) {
        if (frame.type === "error") throw new CliError(frame.message)
        if (frame.type === "exit") return
        yield frame
      }
    }
    throw new CliError("the connection broke off")
  }
}
