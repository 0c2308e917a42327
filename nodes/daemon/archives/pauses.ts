import fs from "node:fs"
import { join } from "node:path"
import * as Schema from "effect/Schema"
import { StatusError, send, type UnixAddress } from "../../engine/client/client.ts"

const Mounts = Schema.Array(Schema.Struct({ Name: Schema.optionalKey(Schema.String), RW: Schema.Boolean }))
const decodeContainers = Schema.decodeUnknownSync(
  Schema.Array(Schema.Struct({ Id: Schema.String, State: Schema.String, Mounts })),
)

const request_ms = 30_000

/**
 * Pauses the containers that write to a volume. Each paused container has an empty file in a folder, so that the next
 * daemon can unpause it if this one is killed. Containers that a user has paused stay paused.
 */
export class Pauses {
  readonly #address: UnixAddress
  readonly #folder: string

  constructor(address: UnixAddress, dataDir: string) {
    this.#address = address
    this.#folder = join(dataDir, "paused")
  }

  /** The running or paused containers that mount a volume for writing, whether or not they are tasks. */
  async writers(volume: string): Promise<ReadonlyArray<{ readonly Id: string; readonly State: string }>> {
    const query = { filters: { volume: [volume] } }
    const { body } = await send(this.#address, {
      path: "/containers/json",
      query,
      signal: AbortSignal.timeout(request_ms),
    })
    return decodeContainers(body).filter(({ Mounts }) => Mounts.some(({ Name, RW }) => Name === volume && RW))
  }

  async running(volume: string): Promise<ReadonlyArray<string>> {
    return (await this.writers(volume)).filter(({ State }) => State === "running").map(({ Id }) => Id)
  }

  async pause(volume: string): Promise<void> {
    fs.mkdirSync(this.#folder, { recursive: true, mode: 0o700 })
    for (const id of await this.running(volume)) {
      fs.writeFileSync(join(this.#folder, id), "")
      await this.#post(id, "pause")
    }
  }

  async unpauseAll(): Promise<void> {
    const ids = fs.existsSync(this.#folder) ? fs.readdirSync(this.#folder) : []
    await Promise.all(ids.map((id) => this.#post(id, "unpause").then(() => fs.rmSync(join(this.#folder, id)))))
  }

  async #post(id: string, verb: "pause" | "unpause"): Promise<void> {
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
