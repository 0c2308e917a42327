import * as Result from "effect/Result"
import { parseImage } from "../../compose/convert/image.ts"
import { type AuthConfig, encodeAuth } from "../../core/registry-auth.ts"
import type { Caller } from "../caller.ts"
import { allCredentials, credentialsOf } from "./credentials.ts"

/** The credentials from `docker login` for the registry of an image. */
export function credentialsFor(caller: Pick<Caller, "env" | "err">, image: string): AuthConfig | undefined {
  const domain = Result.getOrUndefined(parseImage(image))?.name?.split("/")[0]
  return domain === undefined ? undefined : credentialsOf(caller, domain)
}

/** Header with the client's registry credentials for an image, which the engine passes on to the nodes. */
export const registryAuth = (caller: Pick<Caller, "env" | "err">, image: string): Readonly<Record<string, string>> => ({
  "X-Registry-Auth": encodeAuth(credentialsFor(caller, image) ?? {}),
})

/** Header for a build, whose base images may come from any registry. */
export const registryConfig = (caller: Pick<Caller, "env" | "err">): Readonly<Record<string, string>> => ({
  "X-Registry-Config": encodeAuth(allCredentials(caller)),
})
