import * as Result from "effect/Result"
import type { Cli } from "../cli/cli.ts"
import { parseImage } from "../compose/convert/image.ts"
import { type AuthConfig, encodeAuth } from "../core/registry-auth.ts"
import { allCredentials, credentialsOf } from "./credentials.ts"

/** The credentials from `docker login` for the registry of an image. */
export function credentialsFor(cli: Pick<Cli, "env" | "err">, image: string): AuthConfig | undefined {
  const domain = Result.getOrUndefined(parseImage(image))?.name?.split("/")[0]
  return domain === undefined ? undefined : credentialsOf(cli, domain)
}

/** Header with the client's registry credentials for an image, which the engine passes on to the nodes. */
export const registryAuth = (cli: Cli, image: string): Readonly<Record<string, string>> => ({
  "X-Registry-Auth": encodeAuth(credentialsFor(cli, image) ?? {}),
})

/** Header for a build, whose base images may come from any registry. */
export const registryConfig = (cli: Cli): Readonly<Record<string, string>> => ({
  "X-Registry-Config": encodeAuth(allCredentials(cli)),
})
