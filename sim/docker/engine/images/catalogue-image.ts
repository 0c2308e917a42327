import { repositoryOf } from "../../../../core/image-name.ts"
import { toRfc3339 } from "../../../../core/instant.ts"
import { Random } from "../../../../core/random.ts"
import { knownFiles } from "../../files/image-files.ts"
import type { Layer } from "../../files/layer.ts"
import { archiveOf } from "../../files/layer-archive.ts"
import { knownSize } from "../../images/sizes.ts"
import { type ImageFile, type ImageSettings, imageOf, manifestOf, type SimulatedImage, sha256 } from "./image.ts"
import type { ImageBehaviour } from "./image-behaviour.ts"

/** A layer of an image of the catalogue: its files follow from the image's name. */
export interface CatalogueLayer {
  readonly DiffID: string
  readonly files: Layer
  /** The size of the layer's archive in bytes. */
  readonly length: number
}

/** A cache of layers by their files, which images share. */
const layers = new WeakMap<Layer, CatalogueLayer>()
const images = new Map<string, SimulatedImage>()
const known_max = 500

export const catalogueLayers = (reference: string): ReadonlyArray<CatalogueLayer> =>
  knownFiles(reference).layers.map((files) => {
    const found = layers.get(files)
    if (found) return found
    const archive = archiveOf(files)
    const made = { DiffID: sha256(archive), files, length: archive.length }
    layers.set(files, made)
    return made
  })

/** What a distribution adds to the size of the images that are built on it. */
const distributionSizes: Readonly<Record<string, number>> = { alpine: 8_310_000, debian: 74_800_000 }

/** The newest build time of the catalogue's images. Each gets a time in the half year before it. */
const newest = Date.parse("2025-12-01T00:00:00Z")

/** The image of a reference as registries have it: the same on every engine, since all of it follows from its name and behaviour. */
export function catalogueImage(reference: string, behaviour: ImageBehaviour): SimulatedImage {
  const random = new Random(`image ${reference}`)
  const created = toRfc3339(newest - random.int(180 * 86_400) * 1_000)
  const repository = repositoryOf(reference)
  const size =
    behaviour.size ?? knownSize(repository, reference.slice(repository.length)) ?? 20_000_000 + random.int(180_000_000)
  const config = settingsOf(behaviour)

  const key = JSON.stringify([reference, size, config])
  const found = images.get(key)
  if (found) return found

  const all = catalogueLayers(reference)
  const lowest = all.length > 1 ? Math.min(distributionSizes[knownFiles(reference).distribution] ?? 0, size) : size
  const file: ImageFile = {
    architecture: "amd64",
    config,
    created,
    history: [
      { created, created_by: "/bin/sh -c #(nop) ADD rootfs.tar / # buildkit" },
      ...(all.length > 1 ? [{ created, created_by: `RUN /bin/sh -c install ${behaviour.repository} # buildkit` }] : []),
      ...(config.Entrypoint ? [{ created, created_by: step("ENTRYPOINT", config.Entrypoint), empty_layer: true }] : []),
      ...(config.Cmd ? [{ created, created_by: step("CMD", config.Cmd), empty_layer: true }] : []),
    ],
    rootfs: { type: "layers", diff_ids: all.map(({ DiffID }) => DiffID) },
    "drydock.base": reference,
  }
  const made = imageOf(JSON.stringify({ ...file, os: "linux" }), all.length > 1 ? [lowest, size - lowest] : [size])
  if (typeof made === "string") throw new Error(made)
  const digest = sha256(manifestOf(made, ({ DiffID }) => all.find((layer) => layer.DiffID === DiffID)?.length ?? 0))
  // An image that is pulled by its digest has that one, and no tag.
  const names = reference.includes("@")
    ? { References: [], Digests: [reference] }
    : { References: [reference], Digests: [`${repository}@${digest}`] }
  const image = { ...made, ...names }

  if (images.size >= known_max) images.clear()
  images.set(key, image)
  return image
}

const step = (name: string, words: ReadonlyArray<string>): string => `${name} ${JSON.stringify(words)}`

const path = "PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"

/** What `docker inspect` shows of an image that the catalogue knows. */
const settingsOf = (behaviour: ImageBehaviour): ImageSettings => ({
  Env: [path],
  ...(behaviour.entrypoint && behaviour.entrypoint.length > 0 && { Entrypoint: behaviour.entrypoint }),
  ...(behaviour.cmd && { Cmd: behaviour.cmd }),
  ...(behaviour.ports?.length && {
    ExposedPorts: Object.fromEntries(behaviour.ports.map((port) => [`${port}/tcp`, {}])),
  }),
  ...(behaviour.healthcheck && { Healthcheck: behaviour.healthcheck }),
  ...(behaviour.stopSignal && { StopSignal: behaviour.stopSignal }),
  ...behaviour.settings,
})
