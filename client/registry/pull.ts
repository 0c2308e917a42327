import { fullName, splitTag } from "../../core/image-name.ts"
import type { Caller } from "../caller.ts"
import { interruptible } from "../interruptible.ts"
import { type ProgressMessage, progressOf } from "../stream.ts"
import { registryAuth } from "./registry-auth.ts"

type Puller = Pick<Caller, "engine" | "env" | "err" | "onInterrupt">

/** Pulls an image, with the tag "latest" if the name has none. */
export const pullImage = (
  caller: Puller,
  name: string,
  platform = "",
  onProgress?: PullOptions["onProgress"],
): Promise<void> => {
  const isBare = !name.includes("@") && splitTag(name)[1] === undefined
  return pull(caller, fullName(isBare ? `${name}:latest` : name), name, { platform, onProgress })
}

interface PullOptions {
  readonly platform: string
  readonly onProgress?: ((message: ProgressMessage) => void) | undefined
}

/** Pulls an image by its full reference. `name`, as the user gave it, selects the credentials. */
export async function pull(
  caller: Puller,
  reference: string,
  name: string,
  { platform, onProgress }: PullOptions,
): Promise<void> {
  const [bare = "", digest] = reference.split("@")
  const [fromImage, tag] = splitTag(bare)
  const query = {
    fromImage,
    tag: digest ?? tag,
    platform: platform === "" ? undefined : platform,
  }
  const options = { method: "POST", query, headers: registryAuth(caller, name) } as const
  await interruptible(caller, async (signal) => {
    const messages = progressOf(caller.engine.stream("/images/create", { ...options, signal }))
    for await (const message of messages) onProgress?.(message)
  })
}
