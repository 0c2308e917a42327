import { type ClientRequest, type IncomingMessage, request } from "node:http"
import { text } from "node:stream/consumers"
import { repositoryOf } from "../../../core/image-name.ts"
import { isShipped, shippedPrefix } from "../../../core/model/shipped-image.ts"
import { reporting } from "../../../core/unexpected.ts"
import { accepted, connection, StatusError, send, type UnixAddress } from "../../engine/client/client.ts"
import { type StreamFailure, streamError } from "../../engine/client/stream-error.ts"

/**
 * The most images whose layers are compared: of the same repository, or of any other if it has none. Each costs a
 * request.
 */
const relatives_max = 3
const strangers_max = 30

interface InspectedImage {
  readonly Os?: string
  readonly RootFS?: { readonly Layers?: ReadonlyArray<string> }
}

/**
 * An image's diff IDs; undefined if the engine does not have it, or cannot show its config. Before Docker 29.1.2,
 * containerd's store shows none for an image that was loaded without the archives of some layers.
 */
export async function layersOf(engine: UnixAddress, image: string): Promise<ReadonlyArray<string> | undefined> {
  try {
    const { Os, RootFS } = (await send(engine, { path: `/images/${image}/json` })).body as InspectedImage
    return Os === "" ? undefined : (RootFS?.Layers ?? [])
  } catch (error) {
    if (error instanceof StatusError) return undefined
    throw error
  }
}

/**
 * The diff IDs of local images that may share layers with `image`: the image itself if the engine has built it, or else
 * the latest of its repository, or else the newest of all.
 */
export async function similarLayers(engine: UnixAddress, image: string): Promise<ReadonlyArray<ReadonlyArray<string>>> {
  // A shipped image's tag is the digest of its config. In the classic store, that is also the ID of the image as it was
  // built.
  const built = await layersOf(engine, `sha256:${image.slice(image.lastIndexOf(":") + 1)}`)
  if (built) return [built]

  const list = async (filters?: object) =>
    (await send(engine, { path: "/images/json", query: { filters } })).body as ReadonlyArray<{ readonly Id: string }>
  const relatives = await list({ reference: [repositoryOf(image)] })
  const similar = relatives.length > 0 ? relatives.slice(0, relatives_max) : (await list()).slice(0, strangers_max)
  return Promise.all(similar.map(async ({ Id }) => (await layersOf(engine, Id)) ?? []))
}

/** Whether the engine can load a zstd layer. */
export async function readsZstd(engine: UnixAddress): Promise<boolean> {
  const { Version } = (await send(engine, { path: "/version" })).body as { readonly Version: string }
  return Number.parseInt(Version, 10) >= 23
}

export async function shippedNames(engine: UnixAddress): Promise<ReadonlyArray<string>> {
  const { body } = await send(engine, {
    path: "/images/json",
    query: { filters: { reference: [`${shippedPrefix}*/*`] } },
  })
  const images = body as ReadonlyArray<{ readonly RepoTags?: ReadonlyArray<string> | null }>
  return images.flatMap(({ RepoTags }) => RepoTags ?? []).filter(isShipped)
}

/**
 * Removes an image by its name and without force, so it stays under any other name. Returns whether the name is gone.
 */
export async function removeUnused(engine: UnixAddress, image: string): Promise<boolean> {
  try {
    // Containers that use the image are looked for here, because the engine protects only an image's last name.
    const users = await send(engine, { path: "/containers/json", query: { all: true, filters: { ancestor: [image] } } })
    if ((users.body as ReadonlyArray<unknown>).length > 0) return false

    // `noprune` keeps the image's parent. Only the classic builder makes one, and it may be one of the user's images.
    await send(engine, { method: "DELETE", path: `/images/${image}`, query: { noprune: true } })
    return true
  } catch (error) {
    if (error instanceof StatusError && [404, 409].includes(error.status)) return error.status === 404
    throw error
  }
}

/** A `docker load` whose archive is written piece by piece. */
export class EngineLoad {
  readonly #request: ClientRequest
  readonly #loaded: Promise<void>
  #ended: Error | undefined
  #failWrite: ((error: Error) => void) | undefined

  constructor(engine: UnixAddress, image: string) {
    const headers = { Host: "localhost", "Content-Type": "application/x-tar" }
    this.#request = request({ ...connection(engine), method: "POST", path: "/images/load?quiet=1", headers })
    this.#loaded = this.#load(engine, image)
    const end = (error: Error): void => {
      this.#ended = error
      this.#failWrite?.(error)
    }
    this.#loaded.then(() => end(new Error("the engine stopped reading the image")), end)
  }

  /**
   * Writes a piece of the archive, and resolves once the socket is done with the bytes. If the write fails, the
   * response or its absence says why.
   */
  write(pieces: ReadonlyArray<Uint8Array>): Promise<void> {
    return new Promise((resolve, reject) => {
      this.#failWrite = reject
      if (this.#ended) return reject(this.#ended)
      // Node sends the writes of one turn together.
      for (const piece of pieces.slice(0, -1)) this.#request.write(piece)
      this.#request.write(pieces.at(-1) ?? "", (error) => error || resolve())
    })
  }

  end(): Promise<void> {
    this.#request.end()
    return this.#loaded
  }

  abort(): void {
    this.#request.destroy()
  }

  async #load(engine: UnixAddress, image: string): Promise<void> {
    const response = await new Promise<IncomingMessage>((resolve, reject) => {
      this.#request.on("response", resolve).on("error", reject)
    }).then(accepted)
    const error = loadError(await text(response))
    if (error === undefined) return
    // Containerd's store lists an image that it could not unpack, which the next pull would take for a good one.
    await send(engine, { method: "DELETE", path: `/images/${image}` }).catch(
      reporting("cannot remove a damaged image", 404),
    )
    throw new Error(error)
  }
}

/**
 * Finds the error in the output of a load. A failed load has status 200. Containerd's store even prints "Loaded image",
 * and then its error as ordinary output.
 */
function loadError(output: string): string | undefined {
  for (const line of output.split("\n").filter((part) => part.trim() !== "")) {
    const message: StreamFailure & { readonly stream?: string } = line.startsWith("{")
      ? JSON.parse(line)
      : { stream: line }
    const error = streamError(message) ?? /^Error unpacking.*/m.exec(message.stream ?? "")?.[0]
    if (error !== undefined) return error
  }
  return output.includes("Loaded image") ? undefined : "the engine did not load the image"
}
