import { createHash } from "node:crypto"
import { existsSync, readFileSync } from "node:fs"
import { basename } from "node:path"
import { createInterface } from "node:readline"
import { setTimeout as pause } from "node:timers/promises"
import * as Schema from "effect/Schema"
import { isFolderName } from "../../../core/model/data/folders.ts"
import { shareOf } from "../../../core/model/data/network-data.ts"
import type { MarkedVolume } from "../../../core/model/data/volume-mark.ts"
import { copyErrorLabel, userMappingLabel } from "../../../core/model/volume.ts"
import { disconnected, reportUnless } from "../../../core/unexpected.ts"
import { objectAt } from "../../api/http/json.ts"
import { type ApiRequest, open, StatusError, send, type UnixAddress } from "../../engine/client/client.ts"
import { inspectedFolder } from "../../engine/folders.ts"
import { type FolderJob, type Inspected, mountingContainer } from "../../engine/volumes.ts"
import type { ServerListing, WriterListing } from "../../engine/writers.ts"
import { readFolder, readListing, readRealPath } from "./folder-state.ts"
import { listServers, listWriters, type WriterSource } from "./list-writers.ts"
import { readMark } from "./marks.ts"
import { copyError } from "./programs.ts"
import { isEmptyFolder } from "./tree.ts"

const Texts = Schema.optionalKey(Schema.NullOr(Schema.Record(Schema.String, Schema.String)))

const Volume = Schema.Struct({
  Driver: Schema.String,
  Mountpoint: Schema.String,
  CreatedAt: Schema.optionalKey(Schema.String),
  Labels: Texts,
  Options: Texts,
})
const decodeVolume = Schema.decodeUnknownSync(Volume)
export const decodeVolumeList = Schema.decodeUnknownSync(
  Schema.Struct({ Volumes: Schema.NullOr(Schema.Array(Schema.Struct({ ...Volume.fields, Name: Schema.String }))) }),
)
const Text = Schema.optionalKey(Schema.String)
const Mounts = Schema.Array(Schema.Struct({ Name: Text, RW: Schema.Boolean }))
const decodeContainers = Schema.decodeUnknownSync(
  Schema.Array(Schema.Struct({ Names: Schema.Array(Schema.String), Labels: Texts, Mounts })),
)
const decodeInfo = Schema.decodeUnknownSync(
  Schema.Struct({ ID: Schema.String, DockerRootDir: Schema.String, ServerVersion: Text }),
)

const bootIdFile = "/proc/sys/kernel/random/boot_id"
const request_ms = 30_000
const reconnect_ms = 1_000

/**
 * The engine labels with which a node reports whether it can copy volumes, and from which nodes. `info` is the engine's
 * GET /info.
 */
export function volumeLabels(info: unknown): Readonly<Record<string, string>> {
  const { DockerRootDir = "", SecurityOptions } = objectAt(info)
  const error = copyError(String(DockerRootDir))
  const isRemapped = Array.isArray(SecurityOptions) && SecurityOptions.includes("name=userns")
  return {
    ...(error !== undefined && { [copyErrorLabel]: error }),
    ...(isRemapped && { [userMappingLabel]: basename(String(DockerRootDir)) }),
  }
}

/** The folder with a volume's files. Undefined if the volume has options, or another driver than "local". */
export const plainFolder = (volume: typeof Volume.Type | undefined): string | undefined =>
  volume?.Driver === "local" && Object.keys(volume.Options ?? {}).length === 0 ? volume.Mountpoint : undefined

/** The calls to a Docker engine's API that copies need. */
export class EngineVolumes {
  readonly #address: UnixAddress
  /** Whether the engine sees the same files as this daemon. One in a virtual machine does not. */
  #sharesFiles = false

  constructor(address: UnixAddress) {
    this.#address = address
  }

  /**
   * Returns the engine's identity and data root. `id` is the same only for daemons that share the engine. The engine's
   * own ID is not enough: cloned hosts have it too.
   */
  async identify(): Promise<{ readonly id: string; readonly dataRoot: string; readonly version: string }> {
    const { ID, DockerRootDir, ServerVersion: version = "" } = decodeInfo(await this.#call({ path: "/info" }))
    const boot = existsSync(bootIdFile) ? readFileSync(bootIdFile, "utf8") : ""
    return {
      id: createHash("sha256").update(`${boot} ${ID} ${DockerRootDir}`).digest("hex"),
      dataRoot: DockerRootDir,
      version,
    }
  }

  async find(name: string): Promise<typeof Volume.Type | undefined> {
    const found = await this.#find(`/volumes/${encodeURIComponent(name)}`)
    return found === undefined ? undefined : decodeVolume(found)
  }

  /** Creates a volume and returns the folder of its data. A volume that exists stays as it is. */
  async create(Name: string, Labels: Readonly<Record<string, string>>): Promise<string> {
    return decodeVolume(await this.#call({ method: "POST", path: "/volumes/create", body: { Name, Labels } }))
      .Mountpoint
  }

  async list(): Promise<ReadonlyArray<typeof Volume.Type & { readonly Name: string }>> {
    return decodeVolumeList(await this.#call({ path: "/volumes" })).Volumes ?? []
  }

  async listMarks(): Promise<ReadonlyArray<MarkedVolume>> {
    return (await this.list()).flatMap((volume) => {
      const data = plainFolder(volume)
      const mark = data && readMark(data)
      return typeof mark === "object" ? { name: volume.Name, mark } : []
    })
  }

  /** Removes a volume. It is no error if it does not exist. */
  async remove(name: string): Promise<void> {
    await this.#call({ method: "DELETE", path: `/volumes/${encodeURIComponent(name)}`, query: { force: 1 } })
  }

  /** A tar archive of what a container has at a path. The container need not have started. */
  async *readMount(containerId: string, target: string): AsyncGenerator<Uint8Array> {
    const read = (path: string) => open(this.#address, { path: `/containers/${containerId}/archive`, query: { path } })
    yield* await read(`${target}/.`).catch((error: unknown) => {
      // If the target is a single file, "TARGET/." does not exist.
      if (error instanceof StatusError) return read(target)
      throw error
    })
  }

  async hasImage(image: string): Promise<boolean> {
    return (await this.#find(`/images/${encodeURIComponent(image)}/json`)) !== undefined
  }

  async inspect(job: FolderJob): Promise<Inspected> {
    const { name, id } = job
    if (isFolderName(name)) return this.#inspectFolder(job)
    const [volume, running, engine] = await Promise.all([
      this.find(name),
      this.#call({ path: "/containers/json", query: { filters: { volume: [name] } } }),
      this.identify(),
    ])
    const containers = decodeContainers(running).flatMap(({ Names: [first = ""], Labels, Mounts }) => {
      const writes = Mounts.some(({ Name, RW }) => Name === name && RW)
      return mountingContainer(first.replace(/^\//, ""), Labels ?? {}, writes) ?? []
    })
    const data = plainFolder(volume)
    const kind = data ? "plain" : "not-local"
    const found = volume === undefined ? "absent" : kind
    const mark = data ? readMark(data) : undefined
    const isEmpty = data !== undefined && mark !== undefined && isEmptyFolder(data)
    const share = shareOf(volume?.Driver, volume?.Options ?? {})
    // Before Docker 23, CreatedAt changes with the volume's files.
    const createdAt =
      mark === undefined && Number.parseInt(engine.version, 10) >= 23 && Date.parse(volume?.CreatedAt ?? "")
    const more = { ...(share && { share }), ...(createdAt && { createdAt }) }
    return { type: "inspected", name, id, found, containers, engine: engine.id, mark, isEmpty, ...more }
  }

  async #inspectFolder(job: FolderJob): Promise<Inspected> {
    const { name, path = name, wants } = job
    this.#sharesFiles ||= existsSync((await this.identify()).dataRoot)
    if (!this.#sharesFiles) return inspectedFolder(job, { state: "unknown" })

    const found = await readFolder(path)
    const listing = wants === "listing" && found.state === "filled" ? await readListing(path) : undefined
    return inspectedFolder(job, { ...found, listing })
  }

  async listWriters(containerId: string): Promise<WriterListing | undefined> {
    return listWriters(await this.#writerSource(), containerId)
  }

  async listServers(place: string): Promise<ServerListing> {
    return listServers(await this.#writerSource(), place)
  }

  async #writerSource(): Promise<WriterSource> {
    this.#sharesFiles ||= existsSync((await this.identify()).dataRoot)
    const realPath = async (path: string) => (this.#sharesFiles ? await readRealPath(path) : undefined)
    return { find: (path, query) => this.#find(path, query), realPath }
  }

  /**
   * Reports the volumes that are removed, until `signal` ends it. Those removed while the engine is down are missed.
   */
  async watchRemovals(signal: AbortSignal, onRemoved: (name: string) => void): Promise<void> {
    const query = { filters: { type: ["volume"], event: ["destroy"] } }
    while (!signal.aborted) {
      try {
        const input = await open(this.#address, { path: "/events", query, signal })
        for await (const line of createInterface({ input: input.on("error", () => undefined) }))
          onRemoved(String(objectAt(objectAt(JSON.parse(line)), "Actor").ID))
      } catch (error) {
        // Connection errors are not reported here, because the agent reports an engine that is down.
        reportUnless("cannot follow the engine's volume events", error, ...disconnected, "ENOENT")
      }
      await pause(reconnect_ms, undefined, { ref: false })
    }
  }

  async #call(request: ApiRequest): Promise<unknown> {
    return (await send(this.#address, { ...request, signal: AbortSignal.timeout(request_ms) })).body
  }

  #find(path: string, query: ApiRequest["query"] = {}): Promise<unknown> {
    return this.#call({ path, query }).catch((error: unknown) => {
      if (error instanceof StatusError && error.status === 404) return undefined
      throw error
    })
  }
}
