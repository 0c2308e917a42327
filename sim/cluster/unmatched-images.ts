import { closestMatch } from "../../core/edit-distance.ts"
import { repositoryOf, splitTag, withoutHub } from "../../core/image-name.ts"
import { baseOf } from "../docker/engine/containers/container.ts"
import { ImageCatalogue } from "../docker/engine/images/catalogue.ts"
import type { ImageBehaviour } from "../docker/engine/images/image-behaviour.ts"
import type { World } from "../world/world.ts"
import { warnOnce } from "./warnings.ts"

const lastPart = (repository: string): string => repository.slice(repository.lastIndexOf("/") + 1)

/** The repository that a name was probably meant for: it differs in its registry or namespace, or by a typing error. */
function likelyMatch(name: string, repositories: ReadonlyArray<string>): string | undefined {
  const part = closestMatch(lastPart(name), repositories.map(lastPart))
  return (
    repositories.find((repository) => repository.endsWith(`/${name}`)) ??
    closestMatch(name, repositories) ??
    repositories.find((repository) => lastPart(repository) === part)
  )
}

/** The entries of the option `images` that have applied to nothing so far. */
export class UnmatchedImages {
  readonly #catalogue: ImageCatalogue
  readonly #given: ReadonlySet<string>
  #names: ReadonlyArray<string>

  constructor(images: ReadonlyArray<ImageBehaviour> = []) {
    this.#catalogue = ImageCatalogue.of()
    // Entries that cannot match have had their warning when the options were read.
    this.#names = images
      .map(({ repository }) => repository)
      .filter((name) => typeof name === "string" && withoutHub(name) === name)
    this.#given = new Set(this.#names.map(repositoryOf))
  }

  /**
   * Warns of entries that match no image. An entry may be meant for a later deploy, so it is named only if it could
   * mean an image that is in use.
   */
  warn(world: World): void {
    if (this.#names.length === 0) return
    const ofServices = Array.from(
      world.bestStore()?.all("services") ?? [],
      ({ Spec }) => Spec.TaskTemplate.ContainerSpec?.Image ?? [],
    )
    const ofContainers = world.hosts.flatMap(({ engine }) => Array.from(engine.containers(), baseOf))
    const used = new Set([...ofServices.flat(), ...ofContainers].map(repositoryOf))
    this.#names = this.#names.filter((name) => !used.has(repositoryOf(name)))

    const withoutEntry = [...used].filter((repository) => !this.#given.has(repository))
    const unknown = withoutEntry.filter((repository) => !this.#catalogue.has(repository))
    for (const name of this.#names) {
      const [repository, tag] = splitTag(name)
      const match = likelyMatch(repository, withoutEntry)
      const start = `in images, ${name} matches no image in use`
      if (match) warnOnce(`${start}; did you mean ${tag ? `${match}:${tag}` : match}?`)
      else if (unknown.length > 0) warnOnce(`${start}; these have no entry: ${unknown.sort().join(", ")}`, start)
    }
  }
}
