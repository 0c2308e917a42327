import { type Folder, folder } from "../../../../core/files/entry.ts"
import { familiarName, repositoryOf } from "../../../../core/image-name.ts"
import type { Instant } from "../../../../core/instant.ts"
import type { Quota } from "../../files/quota.ts"
import type { Containers } from "../containers/containers.ts"
import type { Outbox } from "../outbox.ts"
import type { ImageCatalogue } from "./catalogue.ts"
import { imageOf, type SimulatedImage } from "./image.ts"
import type { ImageBehaviour } from "./image-behaviour.ts"
import type { ImageOutcome } from "./image-request.ts"
import { LayerStore, type StoredLayer } from "./layer-store.ts"

interface EngineParts {
  readonly containers: Containers
  readonly catalogue: ImageCatalogue
  readonly outbox: Outbox
}

const images_max = 5_000

/** The images of an engine, with their names. */
export class ImageStore {
  readonly #engine: EngineParts
  readonly #images = new Map<string, SimulatedImage>()
  /** Image IDs by name. */
  readonly #names = new Map<string, string>()
  /** Images that were removed while containers were made of them. */
  readonly #removed = new Map<string, SimulatedImage>()
  readonly layers: LayerStore

  constructor(
    engine: EngineParts,
    held: ReadonlyArray<SimulatedImage> = [],
    layers: ReadonlyArray<StoredLayer> | undefined = undefined,
    quota?: Quota,
  ) {
    this.#engine = engine
    this.layers = new LayerStore(layers, quota)
    for (const image of held) this.#put(image)
  }

  list(): ReadonlyArray<SimulatedImage> {
    return [...this.#images.values()]
  }

  /** The images that have to be kept, including those that were removed while containers used them. */
  held(): ReadonlyArray<SimulatedImage> {
    return [...this.#images.values(), ...this.#removed.values()]
  }

  /** The engine's image with this reference, ID or ID prefix, if it has one. */
  find(image: string): SimulatedImage | undefined {
    const id = this.#names.get(familiarName(image))
    if (id !== undefined) return this.#images.get(id)
    const [, hex] = /^(?:sha256:)?([0-9a-f]{4,64})$/.exec(image) ?? []
    if (hex !== undefined)
      return this.#images.get(`sha256:${hex}`) ?? this.list().find(({ Id }) => Id.startsWith(hex, 7))
    return image.includes("@") ? this.list().find(({ Digests }) => Digests.includes(withoutTag(image))) : undefined
  }

  /** An image by its ID, even one that was removed while containers used it. */
  get(id: string): SimulatedImage | undefined {
    return this.#images.get(id) ?? this.#removed.get(id)
  }

  /** The files of an image, also of one that was removed while a container was made of it. */
  files(id: string): Folder {
    const image = this.get(id)
    return image ? this.layers.files(image) : folder()
  }

  behaviour(image: SimulatedImage): ImageBehaviour {
    return this.#engine.catalogue.behaviourOf(image)
  }

  /** Adds an image of the catalogue, as a successful pull does. */
  addKnown(reference: string): void {
    const made = this.#engine.catalogue.image(reference)
    if (this.#names.get(familiarName(reference)) !== made.Id) this.#put(made)
  }

  /** Adds an image by its description. `sizes`: the sizes of its layers; `layers`: those that are new here. */
  add(
    description: string,
    sizes: ReadonlyArray<number>,
    layers: ReadonlyArray<StoredLayer>,
    references: ReadonlyArray<string>,
    Parent = "",
  ): ImageOutcome {
    const image = imageOf(description, sizes, { Parent })
    if (typeof image === "string") return { error: image }
    if (!this.layers.hasRoomFor(layers) || this.#images.size >= images_max) return { error: "no space left on device" }
    this.layers.add(layers)
    if (!this.#images.has(image.Id)) this.#images.set(image.Id, image)
    for (const reference of references) this.tag(image.Id, reference)
    return { id: image.Id }
  }

  /** Adds the digest by which a registry knows an image, such as "nginx@sha256:...". */
  addDigest(id: string, digest: string): void {
    const image = this.#images.get(id)
    if (image && !image.Digests.includes(digest))
      this.#images.set(id, { ...image, Digests: [...image.Digests, digest] })
  }

  #put(image: SimulatedImage): void {
    const before = this.#images.get(image.Id)
    const References = before && [...new Set([...before.References, ...image.References])]
    this.#images.set(image.Id, References ? { ...image, References } : image)
    for (const reference of image.References) this.tag(image.Id, reference)
  }

  /** Gives an image a name, and takes that name from any other image that has it. */
  tag(id: string, reference: string): void {
    const before = this.#names.get(reference)
    if (before !== undefined && before !== id) this.#untag(reference)
    const image = this.#images.get(id)
    if (image === undefined) return
    this.#names.set(reference, id)
    if (!image.References.includes(reference))
      this.#images.set(id, { ...image, References: [...image.References, reference] })
  }

  #untag(reference: string): void {
    const image = this.#images.get(this.#names.get(reference) ?? "")
    this.#names.delete(reference)
    if (image === undefined) return
    const References = image.References.filter((one) => one !== reference)
    const repositories = new Set(References.map(repositoryOf))
    const Digests = image.Digests.filter((digest) => References.length === 0 || repositories.has(repositoryOf(digest)))
    this.#images.set(image.Id, { ...image, References, Digests })
  }

  /** Removes one tag or all, and the image with its last tag. Returns Docker's list of what was untagged and deleted. */
  remove(now: Instant, imageId: string, name?: string): NonNullable<ImageOutcome["removed"]> {
    const { containers, outbox } = this.#engine
    const names = name === undefined ? (this.#images.get(imageId)?.References ?? []) : [name]
    const removed: Array<{ readonly Untagged: string } | { readonly Deleted: string }> = []
    for (const reference of names) {
      this.#untag(reference)
      outbox.emitImageMessage(now, "untag", imageId, reference)
      removed.push({ Untagged: reference })
    }
    const isCache = this.#images.get(imageId)?.IsCache
    // An image's parent is removed with it, unless it has a name or other children.
    for (let id = imageId; id !== ""; ) {
      const one = this.#images.get(id)
      const isUsed = containers.use(id)
      if (one === undefined || one.References.length > 0 || this.#hasChildren(one)) break
      if (id !== imageId && (isUsed || isCache || one.IsCache)) break
      if (removed.length <= names.length) for (const digest of one.Digests) removed.push({ Untagged: digest })
      this.#images.delete(id)
      if (isUsed) this.#removed.set(id, one)
      if (!isCache) outbox.emitImageMessage(now, "delete", id)
      removed.push({ Deleted: id })
      if (!isUsed) for (const layer of this.layers.remove(one, this.held())) removed.push({ Deleted: layer })
      id = one.Parent
    }
    return removed
  }

  /**
   * Whether other images are built on this one. Build cache does not count for a visible image, since it lives on
   * without its base.
   */
  #hasChildren({ Id, IsCache }: SimulatedImage): boolean {
    return this.list().some((one) => one.Parent === Id && one.IsCache === IsCache)
  }

  /** Forgets a removed image when it loses its last container. */
  release(id: string): void {
    const image = this.#removed.get(id)
    if (image === undefined) return
    this.#removed.delete(id)
    this.layers.remove(image, this.held())
  }
}

/** Removes the tag from a reference with a digest: "nginx:alpine@sha256:..." becomes "nginx@sha256:...". */
const withoutTag = (image: string): string => `${repositoryOf(image)}@${image.slice(image.indexOf("@") + 1)}`
