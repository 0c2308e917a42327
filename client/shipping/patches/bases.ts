import { setTimeout as pause } from "node:timers/promises"
import { diffIdOf, type ShippedLayer } from "../../../core/model/shipped-image.ts"
import { type IndexRequest, patchFormat } from "../../../nodes/protocol/patches.ts"
import type { KnownImages } from "../../../nodes/protocol/shipping.ts"
import { findShippedImages, runPatchJob } from "../../api/shipping.ts"
import type { Engine } from "../../engine-client.ts"
import { retrying } from "../upload.ts"

/**
 * The fewest chunks that a layer must have to be worth a patch. A single chunk is uploaded faster than a layer is
 * rebuilt.
 */
export const chunks_min = 2
/**
 * How long a build runs before indexes are fetched. A build that changes nothing has usually ended by then, and costs
 * the manager nothing.
 */
const ahead_ms = 1_000
/** The most characters of all indexes that are fetched during a build. */
const ahead_chars_max = 4 * 2 ** 20

const wholeImages = ({ Images, Incomplete = [] }: KnownImages): KnownImages["Images"] =>
  Images.filter(({ Name }) => !Incomplete.includes(Name))

/**
 * The layers that an image with these diff IDs would replace. Undefined if there is nothing to patch, or the manager
 * cannot apply patches.
 */
export function findBases(known: KnownImages, diffIds: ReadonlyArray<string>): IndexRequest | undefined {
  const [previous] = wholeImages(known)
  if (previous === undefined || known.PatchFormat !== patchFormat) return undefined
  const Layers = previous.Layers.filter(
    (layer) => layer.Chunks.length >= chunks_min && !diffIds.includes(diffIdOf(layer)),
  )
  return Layers.length > 0 ? { Image: previous.Name, Layers } : undefined
}

/**
 * What a build will probably replace, the likeliest first: the layers in which the deployed image differs from the one
 * before it, from the top. After a first deploy, that is the top layer.
 */
export function likelyBases(known: KnownImages): ReadonlyArray<IndexRequest> {
  const [previous, earlier] = wholeImages(known)
  const bases = findBases(known, (earlier?.Layers ?? previous?.Layers.slice(0, -1) ?? []).map(diffIdOf))
  return bases?.Layers.toReversed().map((layer) => ({ Image: bases.Image, Layers: [layer] })) ?? []
}

/** Fetches the encoded indexes of bases from a manager, some of them while the images are still being built. */
export class BaseIndexes {
  readonly #manager: Engine
  /** The indexes fetched during the build, by the digest of the base. Undefined means that the request has failed. */
  readonly #ahead = new Map<string, Promise<string | undefined>>()
  readonly #built = new AbortController()
  #running: { readonly digest: string; readonly cancel: () => void } | undefined

  constructor(manager: Engine) {
    this.#manager = manager
  }

  /** Runs the build. Meanwhile the manager lists the likely bases of these repositories, unless the link needs no patch. */
  async during<A>(
    build: Promise<A>,
    repositories: ReadonlyArray<string>,
    isLinkFast: () => Promise<boolean>,
  ): Promise<A> {
    // What fails here is requested again if it is needed, and reported then.
    void Promise.allSettled([this.#listAhead(repositories, isLinkFast)])
    return build.finally(() => this.#built.abort())
  }

  /** Returns the index of each base. */
  async of({ Image, Layers }: IndexRequest, signal: AbortSignal): Promise<ReadonlyArray<string>> {
    if (!Layers.some(({ Digest }) => Digest === this.#running?.digest)) this.close()
    signal.addEventListener("abort", () => this.close())
    const list = async (layers: ReadonlyArray<ShippedLayer>): Promise<Map<string, string | undefined>> => {
      const found = layers.length > 0 ? await retrying(signal, () => this.#list({ Image, Layers: layers }, signal)) : []
      return new Map(layers.map(({ Digest }, at) => [Digest, found[at]]))
    }

    const [fresh, ...ahead] = await Promise.all([
      list(Layers.filter(({ Digest }) => !this.#ahead.has(Digest))),
      ...Layers.map(({ Digest }) => this.#ahead.get(Digest)),
    ])
    const again = await list(Layers.filter(({ Digest }, at) => !fresh.has(Digest) && ahead[at] === undefined))
    return Layers.map(({ Digest }, at) => ahead[at] ?? fresh.get(Digest) ?? again.get(Digest) ?? "")
  }

  /** Cancels a request that is still running after the build. */
  close(): void {
    this.#running?.cancel()
  }

  /**
   * Fetches the indexes of the likely bases one at a time, so that a base that is needed never waits for one that is
   * not.
   */
  async #listAhead(repositories: ReadonlyArray<string>, isLinkFast: () => Promise<boolean>): Promise<void> {
    const { signal } = this.#built
    await pause(ahead_ms, undefined, { signal })
    let room = ahead_chars_max
    for (const Repository of repositories) {
      const known = await findShippedImages(this.#manager, { body: { Repository, Layers: [] }, signal })
      for (const base of likelyBases(known)) {
        if ((await isLinkFast()) || room <= 0 || signal.aborted) return
        room -= (await this.#listOne(base))?.length ?? 0
      }
    }
  }

  #listOne(base: IndexRequest): Promise<string | undefined> {
    const digest = base.Layers[0]?.Digest ?? ""
    const cancelled = new AbortController()
    this.#running = { digest, cancel: () => cancelled.abort() }
    const index =
      this.#ahead.get(digest) ??
      Promise.allSettled([this.#list(base, cancelled.signal)]).then(([listed]) =>
        listed.status === "fulfilled" ? listed.value[0] : undefined,
      )
    this.#ahead.set(digest, index)
    return index
  }

  async #list(body: IndexRequest, signal: AbortSignal): Promise<ReadonlyArray<string>> {
    signal.throwIfAborted()
    return (await runPatchJob(this.#manager, "index", { body, signal })).indexes ?? []
  }
}
