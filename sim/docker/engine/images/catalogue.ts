import { closestMatch } from "../../../../core/edit-distance.ts"
import { familiarName, repositoryOf } from "../../../../core/image-name.ts"
import { versionChanges, wellKnownImages } from "../../images/configs.ts"
import { remember } from "../remember.ts"
import { catalogueImage } from "./catalogue-image.ts"
import type { SimulatedImage } from "./image.ts"
import type { ImageBehaviour } from "./image-behaviour.ts"

const catalogues = new WeakMap<ReadonlyArray<ImageBehaviour>, ImageCatalogue>()
const none: ReadonlyArray<ImageBehaviour> = []
const remembered_max = 500

/** All images that registries have, with their behaviour. It never changes, so that engines share it. */
export class ImageCatalogue {
  readonly #known: ReadonlyMap<string, ImageBehaviour>
  readonly #images = new Map<string, SimulatedImage>()
  readonly #misspelt = new Map<string, boolean>()
  readonly #behaviours = new WeakMap<SimulatedImage, ImageBehaviour>()

  /** The shared catalogue for these `images`, whose behaviour is to differ from what is known. */
  static of(images: ReadonlyArray<ImageBehaviour> = none): ImageCatalogue {
    const catalogue = catalogues.get(images) ?? new ImageCatalogue(images)
    catalogues.set(images, catalogue)
    return catalogue
  }

  private constructor(images: ReadonlyArray<ImageBehaviour>) {
    const known = new Map(wellKnownImages.map((image) => [image.repository, image]))
    for (const image of images) {
      const before = known.get(image.repository)
      const settings = image.settings && { settings: { ...before?.settings, ...image.settings } }
      known.set(image.repository, { ...before, ...image, ...settings })
    }
    this.#known = known
  }

  behaviour(image: string): ImageBehaviour {
    const repository = repositoryOf(image)
    const known = this.#known.get(repository)
    // Settings that a user has given apply to every version.
    const changes =
      wellKnownImages.some(({ settings }) => settings === known?.settings) && versionChanges(familiarName(image))
    const ordinary = { repository, exists: !repository.startsWith("nosuch/"), ...known, ...changes }
    const release = this.#known.get(familiarName(image))
    return release ? { ...ordinary, ...release, repository } : ordinary
  }

  /** Whether an image is declared to exist, so that no registry of the simulation is queried, whatever its name. */
  isGiven(image: string): boolean {
    return this.#known.get(repositoryOf(image))?.exists === true
  }

  /** Whether the name is a typo of an official image, such as "ngnix". */
  isMisspelt(repository: string): boolean {
    if (this.#known.has(repository) || repository === "mono") return false
    if (!this.#misspelt.has(repository)) {
      const official = [...this.#known.keys()].filter((name) => /^[a-z]{5,}$/.test(name))
      remember(this.#misspelt, repository, closestMatch(repository, official) !== undefined)
    }
    return this.#misspelt.get(repository) === true
  }

  /** The image of a reference, as a registry has it. */
  image(reference: string): SimulatedImage {
    const found = this.#images.get(reference)
    if (found) return found
    const image = catalogueImage(familiarName(reference), this.behaviour(reference))
    if (this.#images.size >= remembered_max) this.#images.clear()
    this.#images.set(reference, image)
    return image
  }

  /** The behaviour of the base image, overridden by this image's own settings. */
  behaviourOf(image: SimulatedImage): ImageBehaviour {
    const found = this.#behaviours.get(image)
    if (found) return found
    const { Base, Settings } = image
    const base = Base ? this.behaviour(Base) : { repository: "" }
    const { Entrypoint = [], Cmd = [], Healthcheck, StopSignal } = Settings
    const before = Base ? this.image(Base).Settings : { Cmd: [""] }
    const isSame = same(Entrypoint, before.Entrypoint) && same(Cmd, before.Cmd)
    const ports = Object.keys(Settings.ExposedPorts ?? {}).map((port) => Number.parseInt(port, 10))
    const behaviour = {
      ...base,
      ...(!isSame && { entrypoint: Entrypoint, cmd: Cmd }),
      ...(ports.length > 0 && { ports }),
      ...(Healthcheck && { healthcheck: Healthcheck }),
      ...(StopSignal && { stopSignal: StopSignal }),
    }
    this.#behaviours.set(image, behaviour)
    return behaviour
  }

  /** Whether the catalogue has an entry for an image's repository or release. */
  has(image: string): boolean {
    return this.#known.has(repositoryOf(image)) || this.hasRelease(image)
  }

  /** Whether the catalogue has an entry for this very release. */
  hasRelease(image: string): boolean {
    return this.#known.has(familiarName(image))
  }
}

const same = (a: ReadonlyArray<string>, b: ReadonlyArray<string> = []): boolean =>
  a.length === b.length && a.every((word, at) => word === b[at])
