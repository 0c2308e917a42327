import * as Result from "effect/Result"
import { type Answer, apiError, refuse } from "../../core/errors.ts"
import { limits } from "../../core/limits.ts"
import { isShipped } from "../../core/model/shipped-image.ts"
import { gunzipSync } from "../../core/platform/zlib.ts"
import { TarReader } from "../../core/tar/tar-reader.ts"
import type { ChunkDisk, Done, EngineImages, OwnImages, ShippingHost } from "../../nodes/shipping/host.ts"
import { engineDown } from "../docker/engine/clients.ts"
import type { EngineRequest } from "../docker/engine/engine-request.ts"
import type { SimulatedEngine } from "../docker/engine/simulated-engine.ts"
import type { EventQueue } from "../time/event-queue.ts"
import type { HostConditions } from "./host-conditions.ts"

interface SimulatedHost {
  readonly chunks: Map<string, Uint8Array>
  ownImages: OwnImages | undefined
  readonly conditions: HostConditions
  /** The host's swarm node, which is a new object after each restart. */
  readonly node: object | undefined
  readonly hasEngine: boolean
  readonly engine: SimulatedEngine
  readonly unreadableChunks: ReadonlySet<string>
  readonly shippingWarnings: Set<string>
  readonly engineRequest: (request: EngineRequest, done: Done<unknown>) => void
}

/** Shipping on a simulated disk and engine. */
export const simulatedShipping = (host: SimulatedHost, queue: EventQueue): ShippingHost => ({
  disk: chunkDisk(host, queue),
  images: engineImages(host),
  warn: (what, reason) => host.shippingWarnings.add(`${what}: ${reason}`),
  ownImages: {
    read: () => host.ownImages,
    write: (own) => {
      if (!host.conditions.disk.full) host.ownImages = own
      return host.ownImages === own
    },
  },
  gunzip: (packed, done) =>
    done(
      Result.try({
        try: () => gunzipSync(packed, { maxOutputLength: limits.chunkBytes }),
        catch: (error) => apiError(400, String(error)),
      }),
    ),
})

function chunkDisk(host: SimulatedHost, queue: EventQueue): ChunkDisk {
  const { chunks, conditions } = host
  /** A change takes as long as an fsync, and a crash before that loses it. */
  const change = (done: Done<unknown>, apply: () => Answer<unknown>): void => {
    const { node } = host
    queue.after(conditions.diskConditions.fsync_ms_max, () => {
      if (host.node === node) conditions.deliver(() => done(apply()))
    })
  }
  return {
    list: (done) => done(Result.succeed([...chunks.keys()])),
    read: (hash, done) => {
      if (host.unreadableChunks.has(hash)) return done(refuse(500, "input/output error"))
      const packed = chunks.get(hash)
      done(packed ? Result.succeed(packed) : refuse(404, "no such file"))
    },
    write: (hash, packed, done) =>
      change(done, () =>
        conditions.disk.full ? refuse(507, "no space for layers") : Result.succeed(chunks.set(hash, packed)),
      ),
    remove: (hash, done) => change(done, () => Result.succeed(chunks.delete(hash))),
    wipe: () => chunks.clear(),
  }
}

function engineImages(host: SimulatedHost): EngineImages {
  const ifUp = <A>(value: A): Answer<A> => (host.hasEngine ? Result.succeed(value) : engineDown)
  return {
    has: (image, done) => done(ifUp(host.engine.image(image) !== undefined)),
    layers: (_, done) => done(ifUp(host.engine.images().map(({ Layers }) => Layers.map(({ DiffID }) => DiffID)))),
    shipped: (done) =>
      done(Result.succeed(host.engine.images().flatMap(({ References }) => References.filter(isShipped)))),
    remove: (reference, done) => {
      const id = host.engine.image(reference)?.Id
      if (id === undefined) return done(ifUp(true))
      if (host.engine.containers().some(({ ImageID }) => ImageID === id)) return done(ifUp(false))
      host.engineRequest({ op: "remove-image", id, reference }, (answer) =>
        host.conditions.deliver(() => done(Result.map(answer, () => true))),
      )
    },
    load: () => {
      const pieces: Array<Uint8Array> = []
      return {
        write: (bytes, done) => done(ifUp(pieces.push(...bytes))),
        end: (done) => {
          const request = loadRequest(Buffer.concat(pieces))
          if (Result.isFailure(request)) done(request)
          else host.engineRequest(request.success, (answer) => host.conditions.deliver(() => done(answer)))
        },
        abort: () => {},
      }
    },
  }
}

function loadRequest(archive: Uint8Array): Answer<EngineRequest> {
  const reader = new TarReader(archive)
  const files = new Map([...reader.read()].map(({ path, bytes }) => [path, bytes]))
  if (reader.error !== undefined) return refuse(500, reader.error)
  const [manifest]: [{ Config: string; RepoTags: Array<string>; Layers: Array<string> }] = JSON.parse(
    String(files.get("manifest.json")),
  )
  const archives = Result.try({
    try: () => manifest.Layers.map((path) => decompressed(files.get(path))),
    catch: (error) => apiError(500, String(error)),
  })
  return Result.map(archives, (layers) => ({
    op: "load-image",
    description: String(files.get(manifest.Config)),
    layers: layers.map((archive) => archive?.toString("base64") ?? null),
    references: manifest.RepoTags,
  }))
}

/** The limit on a layer's size, because a simulated engine keeps its layers in memory. */
const layer_bytes_max = 2 ** 28

const decompressed = (archive: Buffer | undefined): Buffer | undefined =>
  archive?.toString("hex", 0, 3) === "1f8b08" ? gunzipSync(archive, { maxOutputLength: layer_bytes_max }) : archive
