import { diffIdOf, isUnread, type ShippedImage, type ShippedLayer } from "../../core/model/shipped-image.ts"
import { runPatchJob } from "../api/shipping.ts"
import { CliError } from "../errors.ts"
import type { LocalImage } from "./local-image.ts"
import type { UploadOptions } from "./upload.ts"

const bySize = (a: ShippedLayer, b: ShippedLayer): number => a.Size - b.Size

/**
 * Compares a local image with the one that is deployed, whose layers may be unread. A manager then reads them, smallest
 * first, and only while nothing else tells the images apart. Call `close` at the end.
 */
export class Comparison {
  readonly #kept: ShippedImage
  readonly #options: UploadOptions
  readonly #closed = new AbortController()
  /** By the digest of a layer. */
  readonly #fingerprints = new Map<string, Promise<string | undefined>>()

  /** `diffIds` are those of the local image. The manager begins at once, while the client reads that. */
  constructor(kept: ShippedImage, diffIds: ReadonlyArray<string>, options: UploadOptions) {
    this.#kept = kept
    this.#options = options
    const [smallest] = kept.Layers.filter((layer, at) => diffIdOf(layer) !== diffIds[at]).sort(bySize)
    if (smallest && kept.Layers.length === diffIds.length) void Promise.allSettled([this.#fingerprintOf(smallest)])
  }

  /**
   * The deployed image, if it differs from the local one only in times and history. It has the fingerprints that were
   * read, so that its announcement stores them.
   */
  async ifSame({ image, fingerprintWith }: LocalImage): Promise<ShippedImage | undefined> {
    const kept = this.#kept
    if (kept.Layers.length !== image.Layers.length || fingerprintWith?.(kept.Layers) !== kept.Fingerprint)
      return undefined

    const pairs = kept.Layers.map((old, at) => ({ at, old, own: image.Layers[at] ?? old }))
    const open = pairs.filter(({ old, own }) => diffIdOf(old) !== diffIdOf(own) && old.Fingerprint !== own.Fingerprint)
    if (open.some(({ old, own }) => !isUnread(old) && !isUnread(own))) return undefined

    const Layers = [...kept.Layers]
    for (const { at, old, own } of open.sort((a, b) => bySize(a.old, b.old))) {
      const Fingerprint = await this.#fingerprintOf(old)
      if (Fingerprint === undefined || Fingerprint !== (await this.#fingerprintOf(own))) return undefined
      Layers[at] = { ...old, Fingerprint }
    }
    return { ...kept, Layers, Fingerprint: fingerprintWith(Layers) }
  }

  close(): void {
    this.#closed.abort()
  }

  /** The fingerprint of a layer's files. Undefined if the managers cannot read it, as after an interrupted upload. */
  #fingerprintOf(layer: ShippedLayer): Promise<string | undefined> {
    const known = isUnread(layer) ? this.#fingerprints.get(layer.Digest) : Promise.resolve(layer.Fingerprint)
    const fingerprint = known ?? this.#read(layer)
    this.#fingerprints.set(layer.Digest, fingerprint)
    return fingerprint
  }

  async #read(layer: ShippedLayer): Promise<string | undefined> {
    const { manager, signal: outer } = this.#options
    const signal = outer ? AbortSignal.any([outer, this.#closed.signal]) : this.#closed.signal
    const body = { Image: this.#kept.Name, Layers: [layer], AsFingerprints: true }
    try {
      return (await runPatchJob(manager, "index", { body, signal })).indexes?.[0]
    } catch (error) {
      signal.throwIfAborted()
      if (error instanceof CliError) return undefined
      throw error
    }
  }
}
