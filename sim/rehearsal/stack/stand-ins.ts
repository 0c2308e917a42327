import type { StackSpecs } from "../../../compose/index.ts"
import { type Millis, seconds } from "../../../core/instant.ts"
import type { ImageBehaviour } from "../../machine/engine/image-behaviour.ts"
import { repositoryOf } from "../../machine/engine/image-name.ts"
import type { Release } from "../action.ts"

/** Until a server answers after its start, where nobody says more. */
const startup: Millis = seconds(1)

/** Of images that are known to take longer. */
const startups: ReadonlyMap<string, Millis> = new Map([
  ["postgres", seconds(2)],
  ["mysql", seconds(8)],
  ["mariadb", seconds(5)],
  ["rabbitmq", seconds(8)],
  ["elasticsearch", seconds(20)],
  ["nginx", 200],
  ["redis", 200],
])

/** The reference of a new release of an image which turns out so. */
export const releaseImage = (image: string, release: Release): string =>
  `${repositoryOf(image)}:${release === "missing" ? "nosuch-release" : `next-${release}`}`

/** The behaviour of every image in a stack, and of its next releases. `said`: what somebody says of some. */
export function releasesOf(stack: StackSpecs, said: ReadonlyArray<ImageBehaviour> = []): ReadonlyArray<ImageBehaviour> {
  const startupOf = new Map(said.map((image) => [image.repository, image.startup_ms]))
  const images = new Set(stack.services.map(({ TaskTemplate }) => TaskTemplate.ContainerSpec?.Image ?? ""))
  const repositories = new Set([...images].map(repositoryOf))
  return [...repositories].flatMap((repository) => {
    const startup_ms = startupOf.get(repository) ?? startups.get(repository) ?? startup
    return [
      { repository, startup_ms },
      { repository: releaseImage(repository, "good"), startup_ms },
      { repository: releaseImage(repository, "exits"), startup_ms, defect: "exits" as const },
      { repository: releaseImage(repository, "hangs"), startup_ms, defect: "hangs" as const },
    ]
  })
}
