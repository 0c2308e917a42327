import { splitTag } from "../../core/image-name.ts"
import { imagePath } from "../api/index.ts"
import type { Caller } from "../caller.ts"
import { interruptible } from "../interruptible.ts"
import { type ProgressMessage, progressOf } from "../stream.ts"
import { registryAuth } from "./registry-auth.ts"

/** Gives an image another name, with the tag "latest" if the name has none. */
export function tagImage({ engine }: Pick<Caller, "engine">, image: string, name: string): Promise<void> {
  const [repo, tag = "latest"] = splitTag(name)
  return engine.post(imagePath(image, "/tag"), { query: { repo, tag } })
}

export interface PushOptions {
  /** Push every tag of the repository. */
  readonly allTags?: boolean
  readonly onProgress?: ((message: ProgressMessage) => void) | undefined
}

/**
 * Pushes an image, with the tag "latest" if the name has none, or with `allTags` all its tags. Throws CliError with the
 * engine's reason.
 */
export function pushImage(
  caller: Pick<Caller, "engine" | "env" | "err" | "onInterrupt">,
  image: string,
  { allTags = false, onProgress }: PushOptions = {},
): Promise<void> {
  const [name, tag = "latest"] = splitTag(image)
  // Engines want this header even without credentials.
  const headers = { "X-Registry-Auth": btoa("{}"), ...registryAuth(caller, image) }
  const request = { method: "POST", query: { tag: allTags ? undefined : tag }, headers } as const
  return interruptible(caller, async (signal) => {
    const messages = progressOf(caller.engine.stream(imagePath(name, "/push"), { ...request, signal }))
    for await (const message of messages) onProgress?.(message)
  })
}
