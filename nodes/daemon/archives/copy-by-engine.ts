import { Readable } from "node:stream"
import { objectAt } from "../../api/http/json.ts"
import { type ApiRequest, StatusError, send, type UnixAddress } from "../../engine/client/client.ts"
import type { VolumeCommand } from "../../engine/volumes.ts"
import type { EngineVolumes } from "../copier/engine-volumes.ts"

export type CopyAside = Extract<VolumeCommand, { readonly op: "copy-aside" }>

const folder = "/drydock-copy"

/**
 * Makes a rollback's copy where an export would not work: without root or rsync, or with the engine in a virtual
 * machine. The engine reads and writes through containers that never start. The copy is incomplete while its container
 * exists.
 */
export class EngineCopier {
  readonly #address: UnixAddress
  readonly #volumes: EngineVolumes

  constructor(address: UnixAddress, volumes: EngineVolumes) {
    this.#address = address
    this.#volumes = volumes
  }

  async copy({ name, volume, containerId, target }: CopyAside): Promise<void> {
    const { Image } = objectAt(await this.#call({ path: `/containers/${containerId}/json` }))
    const create = (container: string, Source: string): Promise<unknown> => {
      const Mounts = [{ Type: "volume", Source, Target: folder, VolumeOptions: { NoCopy: true } }]
      const body = { Image, Cmd: ["none"], HostConfig: { NetworkMode: "none", Mounts } }
      return this.#call({ method: "POST", path: "/containers/create", query: { name: container }, body })
    }

    try {
      await create(writerOf(name), name)
      // The job may mount only a part of the volume, so a reader container mounts all of it. The writer container
      // cannot serve for that, because an open archive locks its container.
      if (volume !== undefined) await create(readerOf(name), volume)
      const archive = volume
        ? this.#volumes.readMount(readerOf(name), folder)
        : this.#volumes.readMount(containerId, target)
      await this.#write(writerOf(name), Readable.from(archive))
      await this.#remove(readerOf(name))
      await this.#remove(writerOf(name))
    } catch (error) {
      await this.removeIncomplete(name)
      throw error
    }
  }

  async removeIncomplete(name: string): Promise<void> {
    await this.#remove(readerOf(name))
    if (await this.#remove(writerOf(name))) await this.#volumes.remove(name)
  }

  async #write(container: string, body: Readable): Promise<void> {
    try {
      await this.#call({ method: "PUT", path: `/containers/${container}/archive`, query: { path: folder }, body })
    } finally {
      body.destroy()
    }
  }

  /** Removes a container with the volumes that its image declares. Returns whether it existed. */
  async #remove(container: string): Promise<boolean> {
    try {
      await this.#call({ method: "DELETE", path: `/containers/${container}`, query: { v: true } })
      return true
    } catch (error) {
      if (error instanceof StatusError && error.status === 404) return false
      throw error
    }
  }

  async #call(request: ApiRequest): Promise<unknown> {
    return (await send(this.#address, request)).body
  }
}

const readerOf = (copy: string): string => `${copy}.reader`
const writerOf = (copy: string): string => `${copy}.writer`
