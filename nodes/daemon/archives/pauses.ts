import fs from "node:fs"
import { join } from "node:path"
import * as Schema from "effect/Schema"
import { overlap } from "../../../core/model/data/backup.ts"
import { isWithin } from "../../../core/model/data/databases.ts"
import { isFolderName } from "../../../core/model/data/folders.ts"
import { boundDevice, useOf } from "../../../core/model/mounts.ts"
import { type ApiRequest, StatusError, send, type UnixAddress } from "../../engine/client/client.ts"
import { decodeVolumeList } from "../copier/engine-volumes.ts"

const Text = Schema.optionalKey(Schema.String)
const Mount = Schema.Struct({ Name: Text, Source: Text, RW: Schema.Boolean })
const Container = Schema.Struct({
  Id: Schema.String,
  State: Schema.String,
  Names: Schema.Array(Schema.String),
  Labels: Schema.NullOr(Schema.Record(Schema.String, Schema.String)),
  Mounts: Schema.Array(Mount),
})
const decodeContainers = Schema.decodeUnknownSync(Schema.Array(Container))

/** A running or paused container that mounts some data. */
export type MountingContainer = typeof Container.Type & { readonly writes: boolean }

const request_ms = 30_000

/**
 * Pauses the containers that write to volumes or host folders. Each paused container has an empty file in a folder, so that the next
 * daemon can unpause it if this one is killed. Containers that a user has paused stay paused.
 */
export class Pauses {
  readonly #address: UnixAddress
  readonly #folder: string

  constructor(address: UnixAddress, dataDir: string) {
    this.#address = address
    this.#folder = join(dataDir, "paused")
  }

  /**
   * The running or paused containers that mount one of these volumes or host folders, whether or not they are tasks.
   * A container that mounts a folder further up counts only if it can write there.
   */
  async users(names: ReadonlyArray<string>): Promise<ReadonlyArray<MountingContainer>> {
    const hasFolders = names.some(isFolderName)
    const [containers, volumes] = await Promise.all([
      this.#get("/containers/json", hasFolders ? {} : { filters: { volume: names } }),
      hasFolders ? this.#get("/volumes", {}) : { Volumes: [] },
    ])
    const devices = new Map(
      decodeVolumeList(volumes).Volumes?.map(({ Name, Options }) => [Name, boundDevice(Options ?? {})]),
    )

    function isUsed({ Name, Source = "", RW }: typeof Mount.Type): boolean {
      // System paths such as "/" have no folder, so a monitoring agent is not paused for every folder of its host.
      const { folder } = useOf({ Type: "bind", Source: Name ? (devices.get(Name) ?? "") : Source })
      const covers = (name: string): boolean => folder !== undefined && (RW ? overlap : isWithin)(folder, name)
      return names.some((name) => name === Name || covers(name))
    }
    return decodeContainers(containers).flatMap((container) => {
      const mounts = container.Mounts.filter(isUsed)
      return mounts.length > 0 ? { ...container, writes: mounts.some(({ RW }) => RW) } : []
    })
  }

  async writers(names: ReadonlyArray<string>): Promise<ReadonlyArray<MountingContainer>> {
    return (await this.users(names)).filter(({ writes }) => writes)
  }

  async running(names: ReadonlyArray<string>): Promise<ReadonlyArray<string>> {
    return (await this.writers(names)).filter(({ State }) => State === "running").map(({ Id }) => Id)
  }

  /** Pauses the writers, and returns whether there were any. */
  async pause(names: ReadonlyArray<string>): Promise<boolean> {
    fs.mkdirSync(this.#folder, { recursive: true, mode: 0o700 })
    const ids = await this.running(names)
    for (const id of ids) {
      fs.writeFileSync(join(this.#folder, id), "")
      await this.#post(id, "pause")
    }
    return ids.length > 0
  }

  /** Kills a container. A paused one exits without running again. */
  kill(id: string): Promise<void> {
    return this.#post(id, "kill")
  }

  async unpauseAll(): Promise<void> {
    const ids = fs.existsSync(this.#folder) ? fs.readdirSync(this.#folder) : []
    await Promise.all(ids.map((id) => this.#post(id, "unpause").then(() => fs.rmSync(join(this.#folder, id)))))
  }

  async #get(path: string, query: NonNullable<ApiRequest["query"]>): Promise<unknown> {
    return (await send(this.#address, { path, query, signal: AbortSignal.timeout(request_ms) })).body
  }

  async #post(id: string, verb: "pause" | "unpause" | "kill"): Promise<void> {
    try {
      await send(this.#address, {
        method: "POST",
        path: `/containers/${id}/${verb}`,
        signal: AbortSignal.timeout(request_ms),
      })
    } catch (error) {
      // The error is harmless if the container has exited, or is already in the wanted state.
      const isMoot = error instanceof StatusError && (error.status < 500 || /not (paused|running)/.test(error.message))
      if (!isMoot) throw error
    }
  }
}
