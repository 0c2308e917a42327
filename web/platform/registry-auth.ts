import { type AuthConfig, encodeAuth } from "../../core/registry-auth.ts"
import { readFileSync, writeOwnFile } from "./files.ts"
import { home } from "./path.ts"

// Logins are in the page's own files, where and as docker keeps them without a credential helper.

export const configFile = `${home}/.docker/config.json`
const hub = "https://index.docker.io/v1/"

/** A registry's key in that file, from its name or address. */
export function registryKey(address: string): string {
  const [domain = ""] = address.replace(/^https?:\/\//, "").split("/")
  return /^((index\.|registry-1\.)?docker\.io)?$/.test(domain) ? hub : domain
}

/** By registry. A file that is not docker's has none. */
export function logins(): Readonly<Record<string, AuthConfig>> {
  try {
    const auths: Record<string, { auth: string }> = JSON.parse(String(readFileSync(configFile, "utf8"))).auths
    return Object.fromEntries(
      Object.entries(auths).map(([serveraddress, { auth }]) => {
        const [username = "", ...rest] = Buffer.from(auth, "base64").toString().split(":")
        return [serveraddress, { username, password: rest.join(":"), serveraddress }]
      }),
    )
  } catch {
    return {}
  }
}

export function keepLogins(all: Readonly<Record<string, AuthConfig>>): void {
  const auths = Object.entries(all).map(([key, { username, password }]) => [
    key,
    { auth: Buffer.from(`${username}:${password}`).toString("base64") },
  ])
  writeOwnFile(configFile, `${JSON.stringify({ auths: Object.fromEntries(auths) }, null, "\t")}\n`)
}

/** The first part of an image's name is a registry if it has a dot or a port, or is localhost. */
export const credentialsFor = (_: unknown, image: string): AuthConfig | undefined =>
  logins()[registryKey(/^(localhost|[^/]*[.:][^/]*)\//.exec(image)?.[1] ?? "")]

export function registryAuth(cli: unknown, image: string): Readonly<Record<string, string>> {
  const credentials = credentialsFor(cli, image)
  return credentials ? { "X-Registry-Auth": encodeAuth(credentials) } : {}
}

export const registryConfig = (): Readonly<Record<string, string>> =>
  Object.keys(logins()).length > 0 ? { "X-Registry-Config": encodeAuth(logins()) } : {}
