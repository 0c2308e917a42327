import { repositoryOf } from "../../../core/image-name.ts"
import { accessDenied } from "../engine/images/registry-client.ts"
import { isLocalName, official } from "../images/official.ts"
import { imageTable } from "../images/table.ts"
import type { LocalEngine } from "./local-engine.ts"

/**
 * Why a client cannot pull an image. Tasks can pull more, because a stack under test may name images that were never
 * built.
 */
export const clientPullError = (engine: LocalEngine, image: string, auth?: string): string | undefined =>
  engine.pullError(image, auth) ??
  (isLocalName(image) && !engine.isDescribed(image) ? accessDenied(repositoryOf(image)) : undefined)

/** `docker search`: finds the official images, and the others that the simulation knows. */
export const search = (term: string, limit: number): ReadonlyArray<object> =>
  [...new Set([...official, ...imageTable.keys()])]
    .filter((name) => name.includes(term))
    .slice(0, limit)
    .map((name) => ({ name, description: "", star_count: 0, is_official: official.has(name), is_automated: false }))
