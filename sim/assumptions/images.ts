import type { StackSpecs } from "../../compose/index.ts"
import { familiarName, registryHost, repositoryOf } from "../../core/image-name.ts"
import type { ImageBehaviour } from "../docker/engine/images/image-behaviour.ts"
import { isMadeUp } from "./variables.ts"
import { statement } from "./words.ts"

/**
 * Whether a registry is on a node or in a private network. A simulated engine would try to reach it, and get no answer.
 */
const isPrivate = (host: string): boolean => /^([^.]+|[\d.]+(:\d+)?)$/.test(host)

/**
 * Makes a stack's images exist if only the user's own registry has them, or if a made-up value is part of their names.
 * Any other image may still be misspelt.
 */
export function assumeImages(
  { services }: StackSpecs,
  madeUp: Readonly<Record<string, string>>,
): { readonly images: ReadonlyArray<ImageBehaviour>; readonly assumed: ReadonlyArray<string> } {
  const names = [...new Set(services.flatMap(({ TaskTemplate }) => TaskTemplate.ContainerSpec?.Image ?? []))]
  const own = names.filter((image) => isPrivate(registryHost(image)))
  const invented = names.filter((image) =>
    Object.values(madeUp).some((value) => isMadeUp(value) && image.includes(value)),
  )
  const images = [...own, ...invented].flatMap((image) => [
    { repository: repositoryOf(image), exists: true },
    { repository: familiarName(image) },
  ])
  return { images, assumed: statement(own, "can be pulled") }
}
