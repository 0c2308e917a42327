import { createHash, randomUUID } from "node:crypto"
import fs from "node:fs"
import { basename, dirname, join, resolve } from "node:path"
import type { Duplex } from "node:stream"
import { stagedName } from "../../../core/model/data/volume-import.ts"
import { judgeCopy, leadsTo, markToWrite } from "../../../core/model/data/volume-mark.ts"
import { messageOf } from "../../../core/thrown.ts"
import { disconnected, reporting, reportUnless } from "../../../core/unexpected.ts"
import type { UnixAddress } from "../../engine/client/client.ts"
import { mergeSecondCopy } from "../../engine/project-files/second-copies.ts"
import {
  type MarksListed,
  receiveError,
  type VolumeCommand,
  type VolumeEvent,
  type VolumeJob,
} from "../../engine/volumes.ts"
import type { StreamHeader } from "../../transport/links/links.ts"
import { copyAside } from "../archives/copy-aside.ts"
import { EngineCopier } from "../archives/copy-by-engine.ts"
import { DockerArchives } from "../archives/docker-archives.ts"
import { installImport } from "../archives/install-import.ts"
import { Pauses } from "../archives/pauses.ts"
import { CopierProcess } from "./copier-process.ts"
import { EngineVolumes, plainFolder } from "./engine-volumes.ts"
import { HostDisk } from "./host-disk.ts"
import { IncomingFolder } from "./incoming.ts"
import { incomingRoot, install, proveRename } from "./install.ts"
import { marksFlushed, readMark, writeMark } from "./marks.ts"
import { PermanentError } from "./permanent-error.ts"
import { copyError, run } from "./programs.ts"
import type { ReceiverOptions } from "./receiver.ts"
import type { CopyStreams, DaemonVolumes } from "./streams.ts"
import { isEmptyFolder } from "./tree.ts"

export interface DockerVolumesOptions {
  readonly address: UnixAddress
  /** The daemon's data folder. It distinguishes this daemon's copies from those of other daemons on the same engine. */
  readonly dataDir: string
  readonly streams: CopyStreams
  readonly warn: (message: string) => void
}

type Emit = (event: VolumeEvent | MarksListed) => void
type Command<Op> = Extract<VolumeCommand, { readonly op: Op }>

/** This node's end of a move, or an import. */
interface Transfer extends VolumeJob {
  copier?: CopierProcess | undefined
  isImport?: true
  receiver?: { readonly from: string; readonly options: ReceiverOptions; readonly emit: Emit }
}

const failure = ({ name, id }: VolumeJob, error: unknown): VolumeEvent => ({
  type: "failed",
  name,
  id,
  error: messageOf(error),
  isPermanent: error instanceof PermanentError,
})

/** Inspects, copies and installs the volumes of a Docker engine on this host. */
export class DockerVolumes implements DaemonVolumes {
  readonly archives: DockerArchives
  readonly #options: DockerVolumesOptions
  readonly #engine: EngineVolumes
  /** The transfers in progress, by the volume's name. */
  readonly #transfers = new Map<string, Transfer>()
  /** The names of the incoming folders that exports and uploads are using. */
  readonly #scratch = new Set<string>()
  /** The installations in progress, by the volume's name. */
  readonly #installs = new Map<string, Promise<unknown>>()
  /** The queue in which incoming folders are prepared, installed and swept, one operation at a time. */
  #queue: Promise<unknown> = Promise.resolve()
  /**
   * The queue of copies for rollbacks. They run one at a time, because several tasks of a job ask for the same copy.
   */
  #copies: Promise<unknown> = Promise.resolve()
  #watch: AbortController | undefined
  #onRemoved: Emit | undefined
  #disk: HostDisk | undefined

  constructor(options: DockerVolumesOptions) {
    this.#options = options
    this.#engine = new EngineVolumes(options.address)
    const pauses = new Pauses(options.address, options.dataDir)
    this.archives = new DockerArchives(this.#engine, pauses, (act) => this.#withScratch(act))
  }

  readonly execute = (command: VolumeCommand, emit: Emit): void => {
    if (command.op === "retain") {
      this.#retain(command, emit)
      return
    }
    if (command.op === "list") {
      this.#engine.listMarks().then(
        async (marks) => {
          await marksFlushed()
          if (marks.length > 0) emit({ type: "listed", marks })
        },
        (error: unknown) => reportUnless("cannot list the marks of volumes", error, ...disconnected, "ENOENT"),
      )
      return
    }
    this.#run(command, emit).catch((error: unknown) => emit(failure(command, error)))
  }

  readonly openDisk = async (): Promise<HostDisk | undefined> => {
    if (this.#disk || process.platform !== "linux" || process.getuid?.() !== 0) return this.#disk
    const volumes = join((await this.#engine.identify()).dataRoot, "volumes")
    if (fs.existsSync(volumes)) this.#disk ??= new HostDisk(volumes, this.#options.warn)
    return this.#disk
  }

  readonly take = (from: string, { name, id }: StreamHeader, stream: Duplex): void => {
    stream.on("error", () => undefined)
    const transfer = typeof name === "string" ? this.#transfers.get(name) : undefined
    const receiver = transfer?.receiver
    if (transfer === undefined || transfer.id !== id || receiver?.from !== from) return void stream.destroy()
    const job = { name: transfer.name, id: transfer.id }
    void this.#inTurn(async () => {
      // A new stream means that the source has started again, so the earlier copier is stopped.
      await transfer.copier?.stop()
      if (this.#transfers.get(job.name) !== transfer) return void stream.destroy()
      transfer.copier = new CopierProcess(stream)
      transfer.copier.request({ type: "receive", options: receiver.options }, (reply) => {
        if (reply.type === "sealed") receiver.emit({ ...reply, ...job })
        // A lost connection is not reported here, because the source either reports it or reconnects.
        else if (reply.type === "failed" && !reply.isLost) receiver.emit({ ...reply, ...job })
      })
    })
  }

  /** Ends all copiers. Their folders stay, so that the next daemon can continue with them. */
  async close(): Promise<void> {
    this.#watch?.abort()
    this.#disk?.close()
    const transfers = [...this.#transfers.values()]
    this.#transfers.clear()
    await this.archives.close()
    await Promise.all(transfers.map(({ copier }) => copier?.stop()))
  }

  async #run(command: Exclude<VolumeCommand, { op: "retain" | "list" }>, emit: Emit): Promise<void> {
    const { name, id } = command
    if (command.op === "inspect") {
      await this.#installs.get(name)
      await this.#updateMark(command)
      const found = await this.#engine.inspect(command)
      await marksFlushed()
      return emit(found)
    }

    if (command.op === "list-writers")
      return emit({ type: "writers", name, id, listing: await this.#engine.listWriters(name) })

    if (command.op === "list-servers")
      return emit({ type: "servers", name, id, listing: await this.#engine.listServers(command.place) })

    if (command.op === "copy-aside") {
      const copier = new EngineCopier(this.#options.address, this.#engine)
      const copied = this.#copies.then(() => copyAside(this.#engine, this.archives, copier, command))
      this.#copies = Promise.allSettled([copied])
      await copied
      return emit({ type: "copied", name, id })
    }

    const transfer = this.#transfers.get(name)
    if (transfer?.id !== id) return
    if (command.op === "discard") {
      await this.#engine.remove(name)
      return emit({ type: "removed", name })
    }
    if (command.op === "merge") return emit({ type: "merged", name, id, note: await this.#merge(command) })
    if (command.op === "import") {
      transfer.isImport = true
      const isSetAside = await this.#inTurn(() => this.#installing(name, installImport(this.#engine, command)))
      return emit({ type: "installed", name, id, isSetAside })
    }
    if (command.op === "pass") return this.#pass(transfer, command, emit)
    if (command.op === "receive") return this.#inTurn(() => this.#receive(transfer, command, emit))

    await this.#inTurn(async () => {
      delete transfer.receiver
      await transfer.copier?.stop()
      const { folder } = await this.#places()
      const isSetAside = await this.#installing(
        name,
        install(this.#engine, new IncomingFolder(join(folder, name)), command),
      )
      emit({ type: "installed", name, id, isSetAside })
    })
  }

  /**
   * Tracks an installation, so that inspections wait for its end. Between two of its flushes, the volume has no mark
   * and perhaps no files.
   */
  #installing<A>(name: string, installation: Promise<A>): Promise<A> {
    this.#installs.set(name, Promise.allSettled([installation]))
    return installation.finally(() => this.#installs.delete(name))
  }

  async #merge({ name, into }: Command<"merge">): Promise<string | undefined> {
    const disk = await this.openDisk()
    if (disk === undefined) throw new Error("the daemon cannot reach the engine's volumes")
    const note = await disk.run(mergeSecondCopy(disk.files, name, into))
    await disk.flush()
    return note
  }

  async #updateMark({ name, expected, advances = false }: Command<"inspect">): Promise<void> {
    if (expected === undefined || (expected.adopts === undefined && !advances)) return
    const data = plainFolder(await this.#engine.find(name))
    if (data === undefined) return
    const found = readMark(data)
    const mark = markToWrite(found, expected, advances)
    if (mark === undefined) return
    try {
      await writeMark(data, mark)
    } catch (error) {
      // A task may write to a copy without a mark, but not to one whose mark says that it is older.
      if (found !== "none" && judgeCopy(found, expected) !== "current") throw error
      this.#options.warn(`cannot mark volume ${name}: ${messageOf(error)}`)
    }
  }

  #retain({ transfers, watches }: Command<"retain">, emit: Emit): void {
    const stopped: Array<Promise<void> | undefined> = []
    for (const [name, { id, copier, isImport }] of this.#transfers) {
      if (transfers.some((job) => job.name === name && job.id === id)) continue
      this.#transfers.delete(name)
      stopped.push(copier?.stop())
      if (isImport)
        this.#inTurn(() => this.#engine.remove(stagedName(name, id))).catch(
          reporting("cannot remove the files of a failed import"),
        )
    }
    for (const job of transfers) if (!this.#transfers.has(job.name)) this.#transfers.set(job.name, { ...job })

    this.#inTurn(() => Promise.all(stopped).then(() => this.#sweep())).catch((error: unknown) =>
      this.#options.warn(`cannot delete partial copies of volumes: ${messageOf(error)}`),
    )

    this.#onRemoved = emit
    if (watches && this.#watch === undefined) {
      this.#watch = new AbortController()
      void this.#engine.watchRemovals(this.#watch.signal, (name) => this.#onRemoved?.({ type: "removed", name }))
    } else if (!watches) {
      this.#watch?.abort()
      this.#watch = undefined
    }
  }

  /** Deletes the incoming folders that no order needs. A large one takes a while, so it is renamed first. */
  async #sweep(): Promise<void> {
    const places = await this.#places().catch((error: unknown) =>
      reportUnless("cannot find the engine's data folder", error, ...disconnected, "ENOENT"),
    )
    if (!places) return
    const { folder, dataRoot } = places
    if (copyError(dataRoot) !== undefined || !fs.existsSync(folder)) return
    for (const name of fs
      .readdirSync(folder)
      .filter((entry) => !this.#transfers.has(entry) && !this.#scratch.has(entry))) {
      // The new name starts with a dot, so that it cannot collide with a volume's.
      const trash = join(folder, name.startsWith(".") ? name : `.${randomUUID()}`)
      fs.renameSync(join(folder, name), trash)
      run("rm", "-rf", "--one-file-system", trash)
        .then(() => this.#inTurn(async () => this.#removeIfUnused(folder)))
        .catch((error: unknown) => this.#options.warn(messageOf(error)))
    }
  }

  /**
   * Removes an empty incoming folder that is among the volumes, because an engine that starts treats every folder there
   * as a volume.
   */
  #removeIfUnused(folder: string): void {
    const isAmongVolumes = basename(dirname(folder)) === "volumes"
    if (isAmongVolumes && fs.existsSync(folder) && isEmptyFolder(folder)) fs.rmdirSync(folder)
  }

  async #withScratch(act: (folder: string) => Promise<void>): Promise<void> {
    const name = `.${randomUUID()}`
    const folder = join((await this.#places()).folder, name)
    this.#scratch.add(name)
    try {
      fs.mkdirSync(folder, { recursive: true, mode: 0o700 })
      await act(folder)
    } finally {
      this.#scratch.delete(name)
      await this.#inTurn(() => this.#sweep())
    }
  }

  async #receive(transfer: Transfer, command: Command<"receive">, emit: Emit): Promise<void> {
    const { name, id, from, reuse, images } = command
    const { folder: parent, dataRoot, engine } = await this.#places()
    const inspected = await this.#engine.inspect(command)
    // On a shared engine, the containers are those of the source.
    const own = { ...inspected, containers: inspected.containers.filter(({ nodeId }) => nodeId !== from.nodeId) }
    const error = copyError(dataRoot) ?? receiveError(name, own)
    if (error !== undefined) throw new Error(error)
    for (const image of images) if (!(await this.#engine.hasImage(image))) throw new Error(`No such image: ${image}`)
    const folder = join(parent, name)
    fs.mkdirSync(folder, { recursive: true, mode: 0o700 })
    const present = (await this.#engine.find(name))?.Mountpoint
    proveRename(parent, join(dataRoot, "volumes"))
    if (present !== undefined) proveRename(parent, present)
    const seed = reuse ? present : undefined
    transfer.receiver = { from: from.nodeId, emit, options: { folder, id, engine, ...(seed && { seed }) } }
    this.#options.streams.invite(from)
    emit({ type: "receiving", name, id })
    const seal = new IncomingFolder(folder).sealOf(id)
    if (seal) emit({ type: "sealed", name, id, digest: seal.digest })
  }

  async #pass(transfer: Transfer, command: Command<"pass">, emit: Emit): Promise<void> {
    const { name, id, to, isLast, verify } = command
    const [volume, { id: engine }] = await Promise.all([this.#engine.find(name), this.#engine.identify()])
    if (volume === undefined) throw new Error(`volume ${name} does not exist`)
    if (!transfer.copier?.isUsable) {
      await transfer.copier?.stop()
      const stream = await this.#options.streams.open(to, transfer)
      if (this.#transfers.get(name) !== transfer) return void stream.destroy()
      transfer.copier = new CopierProcess(stream)
    }
    const options = { folder: volume.Mountpoint, labels: volume.Labels ?? {}, engine }
    transfer.copier.request({ type: "pass", options, pass: { isLast, verify } }, async (reply) => {
      try {
        if (reply.type === "passed" && isLast) await markAsLeft(volume.Mountpoint, command, reply.stamps)
      } catch (error) {
        return emit(failure(command, error))
      }
      emit({ ...reply, name, id })
    })
  }

  async #places(): Promise<{ readonly folder: string; readonly dataRoot: string; readonly engine: string }> {
    const { id, dataRoot } = await this.#engine.identify()
    const daemon = createHash("sha256").update(resolve(this.#options.dataDir)).digest("hex").slice(0, 12)
    return { folder: incomingRoot(dataRoot, daemon), dataRoot, engine: id }
  }

  #inTurn<A>(act: () => Promise<A>): Promise<A> {
    const done = this.#queue.then(act)
    this.#queue = done.catch(() => undefined)
    return done
  }
}

/**
 * Records in the source's mark that the volume has moved away. The mark is on disk before the leader can change the
 * volume's home, so managers that miss the move do not trust the old copy.
 */
async function markAsLeft(data: string, { name, mark }: Command<"pass">, stamps: string | undefined): Promise<void> {
  if (mark === undefined) return
  const own = readMark(data)
  if (!leadsTo(own, mark)) throw new Error(`volume ${name} was replaced during the last pass`)
  // A repeated last pass sends nothing, so it does not vouch for what was written since the first.
  const digest = stamps ?? own.left?.digest ?? "unknown"
  await writeMark(data, { ...mark, left: { at: new Date().toISOString(), digest } })
}
