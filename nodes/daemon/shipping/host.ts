import { promisify } from "node:util"
import { gunzip } from "node:zlib"
import * as Result from "effect/Result"
import { asDisposable, dispose } from "../../../core/disposable-bytes.ts"
import { refuse } from "../../../core/errors.ts"
import { limits } from "../../../core/limits.ts"
import { reportUnless } from "../../../core/unexpected.ts"
import type { UnixAddress } from "../../engine/client/client.ts"
import type { Done, ImageLoad, ShippingHost } from "../../shipping/host.ts"
import { transferred } from "../heap.ts"
import type { Log } from "../logging/log.ts"
import type { ChunkFolder } from "./chunk-folder.ts"
import { EngineLoad, layersOf, readsZstd, removeUnused, shippedNames, similarLayers } from "./engine-images.ts"
import { ownImagesFile } from "./own-images.ts"
import { UnpackedLayer } from "./unpacked-layer.ts"

export interface LiveShippingOptions {
  readonly dataDir: string
  readonly folder: ChunkFolder
  readonly engine: UnixAddress
  readonly log: Pick<Log, "warn">
  /** Called with any error that a callback throws. */
  readonly failed: (error: unknown) => void
}

/** The options for unpacking a chunk. One output buffer has room for all of it, so nothing is copied. */
const gunzipOptions = { maxOutputLength: limits.chunkBytes, chunkSize: limits.chunkBytes + 1 }

/** Creates the disk and engine operations that image shipping needs on a real host. */
export function liveShipping({ dataDir, folder, engine, log, failed }: LiveShippingOptions): ShippingHost {
  const settle = <A>(result: Promise<A>, done: Done<A>, status = 500): void => {
    const refusal = ({ code, message }: NodeJS.ErrnoException) => refuse(code === "ENOENT" ? 404 : status, message)
    result.then(Result.succeed, refusal).then(done).catch(failed)
  }
  const logged = <A>(result: Promise<A>): Promise<A> => {
    result.catch(({ message }: Error) => log.warn("shipped images", { reason: message }))
    return result
  }
  const sinkOf = (sink: EngineLoad | UnpackedLayer): Pick<ImageLoad, "write" | "end"> => ({
    write: (pieces, done) =>
      settle(
        sink.write(pieces.map(transferred)).then(() => pieces.forEach(dispose)),
        done,
      ),
    end: (done) => settle(sink.end(), done),
  })
  return {
    gunzip: (packed, done) => settle(promisify(gunzip)(packed, gunzipOptions).then(asDisposable), done),
    disk: {
      list: (done) => settle(folder.list(), done),
      read: (hash, done) => settle(logged(folder.read(hash).then(transferred).then(asDisposable)), done),
      write: (hash, packed, done) =>
        settle(logged(folder.write(hash, transferred(packed)).then(() => dispose(packed))), done, 507),
      remove: (hash, done) => settle(logged(folder.remove(hash)), done),
      wipe: () => void logged(folder.wipe()),
    },
    warn: reportUnless,
    ownImages: ownImagesFile(dataDir),
    images: {
      shipped: (done) => settle(shippedNames(engine), done),
      remove: (image, done) => settle(removeUnused(engine, image), done),
      has: (image, done) => settle(layersOf(engine, image).then(Boolean), done),
      layers: (image, done) => settle(similarLayers(engine, image), done),
      readsZstd: (done) => settle(readsZstd(engine), done),
      load: (image) => {
        const load = new EngineLoad(engine, image)
        let layer: UnpackedLayer | undefined
        return {
          ...sinkOf(load),
          unpacked(path) {
            layer = new UnpackedLayer(load, path, dataDir)
            return sinkOf(layer)
          },
          abort() {
            layer?.abort()
            load.abort()
          },
        }
      },
    },
  }
}
