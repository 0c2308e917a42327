import { randomUUID } from "node:crypto"
import { open, unlink } from "node:fs/promises"
import { join } from "node:path"
import { PassThrough } from "node:stream"
import { unzstdLayer } from "../../../core/platform/zstd.ts"
import { fileHeader, padding } from "../../../core/tar/tar.ts"
import { checkSpace } from "./chunk-folder.ts"
import type { EngineLoad } from "./engine-images.ts"

/** How many bytes are written between two looks at the free space. */
const checkEvery_bytes = 16 * 2 ** 20

/**
 * A zstd layer for an engine that cannot read it. An archive names a file's size before its content, so the layer is
 * unpacked into a temporary file in `folder` first.
 */
export class UnpackedLayer {
  readonly #input = new PassThrough()
  readonly #copied: Promise<void>

  constructor(load: EngineLoad, path: string, folder: string) {
    this.#copied = this.#copy(load, path, folder)
    // Its error is that of the next write, or of the end.
    this.#copied.catch(() => {})
  }

  write(pieces: ReadonlyArray<Uint8Array>): Promise<void> {
    const written = new Promise<void>((resolve) => {
      this.#input.write(Buffer.concat(pieces), (error) => error || resolve())
    })
    return Promise.race([this.#copied, written])
  }

  end(): Promise<void> {
    this.#input.end()
    return this.#copied
  }

  abort(): void {
    this.#input.destroy()
  }

  async #copy(load: EngineLoad, path: string, folder: string): Promise<void> {
    // The file loses its name at once, so that a crash leaves nothing.
    const name = join(folder, `layer-${randomUUID()}`)
    const file = await open(name, "wx+", 0o600)
    try {
      await unlink(name)
      let size = 0
      let checkAt = 0
      for await (const bytes of unzstdLayer(this.#input)) {
        if (size >= checkAt) {
          await checkSpace(folder, checkEvery_bytes)
          checkAt = size + checkEvery_bytes
        }
        await file.writeFile(bytes)
        size += bytes.length
      }
      await load.write([fileHeader(path, size)])
      for await (const bytes of file.createReadStream({ start: 0, autoClose: false })) await load.write([bytes])
      await load.write([padding(size)])
    } finally {
      await file.close()
    }
  }
}
