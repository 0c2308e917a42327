import { type Folder, folder } from "../../../../core/files/entry.ts"
import { type Instant, type Millis, toRfc3339 } from "../../../../core/instant.ts"
import { isFolderName } from "../../../../core/model/data/folders.ts"
import { shareOf } from "../../../../core/model/data/network-data.ts"
import { stagedName } from "../../../../core/model/data/volume-import.ts"
import {
  ancestorDigest,
  asideName,
  type CopyMark,
  leadsTo,
  markToWrite,
} from "../../../../core/model/data/volume-mark.ts"
import type { MovePeer } from "../../../../core/model/data/volume-orders.ts"
import { createHash } from "../../../../core/platform/crypto.ts"
import { complete } from "../../../../core/work.ts"
import { manifestFile } from "../../../../nodes/engine/project-files/manifest.ts"
import { mergeSecondCopy } from "../../../../nodes/engine/project-files/second-copies.ts"
import { packAside, unpackAside } from "../../../../nodes/engine/project-files/set-aside.ts"
import {
  type FolderJob,
  type Inspected,
  type MarksListed,
  mountingContainer,
  type PassProgress,
  receiveError,
  type VolumeCommand,
  type VolumeEvent,
  type VolumeJob,
} from "../../../../nodes/engine/volumes.ts"
import { layerBetween } from "../../files/layer.ts"
import { isUp, type SimulatedContainer } from "../containers/container.ts"
import type { SimulatedEngine } from "../simulated-engine.ts"
import { inspectFolder } from "./folders.ts"
import { listServers, listWriters } from "./list-writers.ts"
import { type LocalVolume, plainVolume } from "./mounts.ts"
import { copyAside, installImport } from "./volume-archives.ts"

/** What one pass sends to the target: the files as they were when it began. */
export interface Parcel extends VolumeJob {
  readonly files: Folder
  readonly labels: LocalVolume["Labels"]
  readonly isLast: boolean
  /** The manifest, which only the copy of a project's path has. */
  readonly manifest?: Uint8Array
  readonly aside?: Uint8Array
}

/** The target's reply to a parcel. */
export interface Receipt {
  readonly error?: string
}

/** A copy that does not bear its volume's name yet. It is on disk, so it survives a crash. */
export interface IncomingCopy extends Parcel {
  readonly installed?: { readonly isSetAside: boolean }
}

export interface SimulatedVolumesOptions {
  /** The engine, or undefined while it does not answer. */
  readonly engine: () => SimulatedEngine | undefined
  readonly now: () => Instant
  /** Calls back after a delay, but never after a crash. */
  readonly after: (delay_ms: Millis, then: () => void) => void
  readonly deliver: (to: MovePeer, parcel: Parcel, done: (receipt: Receipt) => void) => void
  readonly incoming: Map<string, IncomingCopy>
  readonly isDiskFull?: () => boolean
  /** Is called when a volume was installed or marked. */
  readonly onWritten?: () => void
}

type Emit = (event: VolumeEvent | MarksListed) => void
type Command<Op> = Extract<VolumeCommand, { readonly op: Op }>

/** The fixed time that each pass of a copy takes. The time for its bytes is added to that. */
const pass_ms = 400
const link_bytesPerMs = 25_000
const command_ms = 5

const engineDown = "Cannot connect to the Docker daemon"

/** Inspects, copies and installs the volumes of a simulated engine. */
export class SimulatedVolumes {
  readonly #options: SimulatedVolumesOptions
  /** The transfers that the agent has asked for. */
  #transfers: ReadonlyArray<VolumeJob> = []
  readonly #receivers = new Map<string, { readonly command: Command<"receive">; readonly emit: Emit }>()
  /** What the last pass has sent, by the volume's name. */
  readonly #sent = new Map<string, Parcel>()
  #watcher: Emit | undefined

  constructor(options: SimulatedVolumesOptions) {
    this.#options = options
  }

  readonly execute = (command: VolumeCommand, emit: Emit): void => {
    if (command.op === "retain") {
      this.#retain(command, emit)
      return
    }
    if (command.op === "list") {
      const marks = Array.from(this.#options.engine()?.volumeMarks ?? [], ([name, mark]) => ({ name, mark }))
      if (marks.length > 0) this.#options.after(command_ms, () => emit({ type: "listed", marks }))
      return
    }
    this.#options.after(command_ms, () => {
      const { name, id } = command
      if (!["inspect", "list-writers", "list-servers", "copy-aside"].includes(command.op) && !this.#isWanted(command))
        return
      const engine = this.#options.engine()
      const error = engine ? this.#run(engine, command, emit) : engineDown
      if (error !== undefined) emit({ type: "failed", name, id, error })
    })
  }

  /** Called when a volume was removed from the engine. */
  removed(name: string): void {
    const watcher = this.#watcher
    if (watcher) this.#options.after(0, () => watcher({ type: "removed", name }))
  }

  /** Receives a parcel from the node `from`. */
  take(from: string, parcel: Parcel): Receipt {
    const { incoming, isDiskFull, after } = this.#options
    const { name, id } = parcel
    const receiver = this.#receivers.get(name)
    if (receiver?.command.id !== id || receiver.command.from.nodeId !== from)
      return { error: "the target refused the copy" }
    const known = incoming.get(name)
    // The leader may have committed a sealed copy by now.
    if (known?.id === id && known.isLast) return {}
    if (isDiskFull?.()) {
      incoming.delete(name)
      return { error: "the target has no space left on its disk" }
    }
    incoming.set(name, parcel)
    if (parcel.isLast)
      after(command_ms, () => receiver.emit({ type: "sealed", name, id, digest: digestOf(parcel.files) }))
    return {}
  }

  #isWanted({ name, id }: VolumeJob): boolean {
    return this.#transfers.some((one) => one.name === name && one.id === id)
  }

  #retain({ transfers, watches }: Command<"retain">, emit: Emit): void {
    const before = this.#transfers
    this.#transfers = transfers
    for (const job of before)
      if (!this.#isWanted(job)) this.#options.engine()?.removeVolume(stagedName(job.name, job.id))
    this.#watcher = watches ? emit : undefined
    for (const [name, { command }] of this.#receivers) if (!this.#isWanted(command)) this.#receivers.delete(name)
    for (const [name, parcel] of this.#sent) if (!this.#isWanted(parcel)) this.#sent.delete(name)
    const { incoming } = this.#options
    for (const name of incoming.keys()) if (!transfers.some((transfer) => transfer.name === name)) incoming.delete(name)
  }

  /** Runs a command, and returns the error if it fails. */
  #run(
    engine: SimulatedEngine,
    command: Exclude<VolumeCommand, { op: "retain" | "list" }>,
    emit: Emit,
  ): string | undefined {
    switch (command.op) {
      case "inspect":
        this.#updateMark(engine, command)
        emit(inspect(engine, command))
        return undefined
      case "list-writers": {
        const { name, id } = command
        emit({ type: "writers", name, id, listing: listWriters(engine, name, this.#options.now()) })
        return undefined
      }
      case "list-servers": {
        const { name, id, place } = command
        emit({ type: "servers", name, id, listing: listServers(engine, place, this.#options.now()) })
        return undefined
      }
      case "merge": {
        const { name, id, into } = command
        emit({ type: "merged", name, id, note: complete(mergeSecondCopy(engine.volumeFolder, name, into)) })
        this.#options.onWritten?.()
        return undefined
      }
      case "import": {
        const { name, id } = command
        const error = installImport(engine, command, inspect(engine, command), this.#options.now())
        if (error !== undefined) return error
        this.#options.onWritten?.()
        emit({
          type: "installed",
          name,
          id,
          isSetAside: engine.volumes().some(({ Name }) => Name === asideName(name, id)),
        })
        return undefined
      }
      case "copy-aside": {
        if (this.#options.isDiskFull?.()) return "no space left on its disk"
        const error = copyAside(engine, command, this.#options.now())
        if (error !== undefined) return error
        this.#options.onWritten?.()
        emit({ type: "copied", name: command.name, id: command.id })
        return undefined
      }
      case "discard":
        if (engine.containers().some(({ Volumes }) => Volumes.includes(command.name))) return "volume is in use"
        engine.removeVolume(command.name)
        this.#options.onWritten?.()
        emit({ type: "removed", name: command.name })
        return undefined
      case "receive":
        return this.#receive(engine, command, emit)
      case "pass":
        return this.#pass(engine, command, emit)
      case "install":
        return this.#install(engine, command, emit)
    }
  }

  #updateMark(engine: SimulatedEngine, command: Command<"inspect">): void {
    const { name, expected, advances = false } = command
    const mark = expected && markToWrite(inspect(engine, command).mark, expected, advances)
    if (mark) this.#mark(engine, name, mark)
  }

  #mark(engine: SimulatedEngine, name: string, mark: CopyMark | undefined): void {
    if (mark) engine.volumeMarks.set(name, mark)
    else engine.volumeMarks.delete(name)
    this.#options.onWritten?.()
  }

  /** Marks the copy as left, and returns the error if that fails. */
  #leave({ name, mark }: Command<"pass">, digest: string): string | undefined {
    if (mark === undefined) return undefined
    const engine = this.#options.engine()
    if (engine === undefined) return engineDown
    const own = engine.volumeMarks.get(name)
    if (!leadsTo(own, mark)) return `volume ${name} was replaced during the last pass`
    // A repeated last pass sends nothing, so it does not vouch for what was written since the first.
    if (own.left === undefined || own.generation < mark.generation)
      this.#mark(engine, name, { ...mark, left: { at: toRfc3339(this.#options.now()), digest } })
    return undefined
  }

  #receive(engine: SimulatedEngine, command: Command<"receive">, emit: Emit): string | undefined {
    const { name, id, images } = command
    const lacking = images.find((image) => engine.image(image) === undefined)
    const error = lacking ? `No such image: ${lacking}` : receiveError(name, inspect(engine, command))
    if (error !== undefined) return error
    this.#receivers.set(name, { command, emit })
    emit({ type: "receiving", name, id })
    const known = this.#options.incoming.get(name)
    if (known?.id === id && known.isLast) emit({ type: "sealed", name, id, digest: digestOf(known.files) })
    return undefined
  }

  #pass(engine: SimulatedEngine, command: Command<"pass">, emit: Emit): string | undefined {
    const { name, id, to, isLast, verify } = command
    const volume = engine.volumes().find(({ Name }) => Name === name)
    if (volume === undefined) return `volume ${name} does not exist`

    const path = `${name}/${manifestFile}`
    const beside = engine.volumeFolder.stat(path) && {
      manifest: engine.volumeFolder.read(path),
      aside: packAside(engine.volumeFolder, name),
    }
    const parcel = { name, id, isLast, files: engine.volumeFiles(name), labels: volume.Labels, ...beside }

    const Size = bytesBetween(folder(), parcel.files)
    const Bytes = verify ? Size : bytesBetween(this.#sent.get(name)?.files ?? folder(), parcel.files)
    const progress: PassProgress = { Size, Bytes, DoneBytes: Bytes }
    const fail = (error: string): void => emit({ type: "failed", name, id, error })

    emit({ type: "progress", name, id, progress: { ...progress, DoneBytes: 0 } })
    this.#options.after(pass_ms + Math.ceil(Bytes / link_bytesPerMs), () => {
      if (!this.#isWanted(command)) return
      const present = this.#options.engine()?.volumeFiles(name)
      if (isLast && present === undefined) return fail(engineDown)
      if (isLast && present && digestOf(present) !== digestOf(parcel.files))
        return fail("something wrote to the volume during the last pass")
      this.#options.deliver(to, parcel, ({ error }) => {
        if (error !== undefined) return fail(error)
        const unmarked = isLast ? this.#leave(command, digestOf(parcel.files)) : undefined
        if (unmarked !== undefined) return fail(unmarked)
        this.#sent.set(name, parcel)
        emit({ type: "passed", name, id, progress, ...(isLast && { digest: digestOf(parcel.files) }) })
      })
    })
    return undefined
  }

  #install(engine: SimulatedEngine, command: Command<"install">, emit: Emit): string | undefined {
    const { name, id, aside, mark } = command
    const { incoming, now } = this.#options
    const copy = incoming.get(name)
    if (copy?.id !== id || !copy.isLast) return "the copy is gone"

    let { installed } = copy
    if (installed === undefined) {
      const error = receiveError(name, inspect(engine, command))
      if (error !== undefined) return error
      const old = engine.volumes().find(({ Name }) => Name === name)
      const files = engine.volumeFiles(name)
      const isSetAside =
        files.entries.size > 0 && ancestorDigest(engine.volumeMarks.get(name), mark) !== digestOf(files)
      if (isSetAside) engine.putVolume(plainVolume(aside, now()), files)
      engine.putVolume(old ?? plainVolume(name, now(), copy.labels), copy.files)
      if (copy.aside) unpackAside(engine.volumeFolder, name, copy.aside)
      if (copy.manifest) engine.volumeFolder.write(`${name}/${manifestFile}`, "file", copy.manifest)
      this.#mark(engine, name, mark)
      installed = { isSetAside }
      incoming.set(name, { ...copy, installed })
    }

    emit({ type: "installed", name, id, ...installed })
    return undefined
  }
}

export function inspect(engine: SimulatedEngine, job: FolderJob): Inspected {
  const { name, id } = job
  if (isFolderName(name)) return inspectFolder(engine, job)
  const volume = engine.volumes().find(({ Name }) => Name === name)
  const isPlain = volume?.Driver === "local" && Object.keys(volume.Options).length === 0
  const containers = engine
    .containers()
    .filter(({ State, Volumes }) => isUp(State) && Volumes.includes(name))
    .flatMap(
      (container) => mountingContainer(container.Name, container.Request.labels, writesTo(container, name)) ?? [],
    )
  const share = shareOf(volume?.Driver, volume?.Options)
  if (!isPlain)
    return { type: "inspected", name, id, found: volume ? "not-local" : "absent", containers, ...(share && { share }) }
  const mark = engine.volumeMarks.get(name) ?? "none"
  const isEmpty = engine.volumeFiles(name).entries.size === 0
  return { type: "inspected", name, id, found: "plain", containers, mark, isEmpty }
}

function writesTo({ Request }: SimulatedContainer, volume: string): boolean {
  const mounts = (Request.spec.ContainerSpec?.Mounts ?? []).filter(({ Source }) => Source === volume)
  // No mount names an anonymous volume.
  return mounts.length === 0 || mounts.some(({ ReadOnly }) => !ReadOnly)
}

function bytesBetween(before: Folder, after: Folder): number {
  let bytes = 0
  for (const entry of layerBetween(before, after).values()) if (entry?.type === "file") bytes += entry.data.length
  return bytes
}

function digestOf(files: Folder): string {
  const hash = createHash("sha256")
  for (const [path, entry] of [...layerBetween(folder(), files)].sort(([a], [b]) => (a < b ? -1 : 1))) {
    const content = entry?.type === "file" ? entry.data : entry?.type === "symlink" ? entry.target : ""
    hash.update(`${path}\0${entry?.type} ${entry?.mode} ${entry?.uid} ${entry?.gid} ${entry?.time}\0${content}\0`)
  }
  return hash.digest("hex")
}
