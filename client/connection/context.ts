import { createHash } from "node:crypto"
import { existsSync, readFileSync } from "node:fs"
import { homedir } from "node:os"
import { join } from "node:path"
import { homeVariable } from "../../core/client-path.ts"
import { messageOf } from "../../core/thrown.ts"
import { reportUnless, unreadable } from "../../core/unexpected.ts"
import type { TlsOptions } from "../../nodes/engine/client/client.ts"
import { CliError } from "../errors.ts"
import { apiAddress, serversIn } from "../servers/metadata.ts"

export type Env = Readonly<Record<string, string | undefined>>

/** Where an Engine API is, and the certificates for it. */
export interface Endpoint {
  readonly host: string
  /** Further managers of the same cluster, if the user has named any. */
  readonly others?: ReadonlyArray<string>
  readonly tls: TlsOptions | undefined
}

/** The folder with the docker CLI's configuration. */
export const dockerConfig = (env: Env): string => env.DOCKER_CONFIG || join(env[homeVariable] || homedir(), ".docker")

/** The name of the current docker context, or undefined for the default one. */
export function currentContext(env: Env): string | undefined {
  const name = env.DOCKER_CONTEXT || valueAt(readJson(join(dockerConfig(env), "config.json")), "currentContext")
  return typeof name !== "string" || name === "" || name === "default" ? undefined : name
}

/**
 * The current docker context, from DOCKER_CONTEXT or the docker CLI's configuration; undefined for the default context.
 * Throws CliError if the context does not exist.
 */
export function contextEndpoint(env: Env): Endpoint | undefined {
  const name = currentContext(env)
  if (name === undefined) return undefined
  const endpoint = findContext(env, name)
  if (endpoint) return endpoint
  throw new CliError(`context ${JSON.stringify(name)}: context not found. try: docker context ls`)
}

/** The folder of a context, which Docker names after the hash of the context's name. */
const contextFolder = (env: Env, part: "meta" | "tls", name: string): string =>
  join(dockerConfig(env), "contexts", part, createHash("sha256").update(name).digest("hex"))

export const contextFile = (env: Env, name: string): string => join(contextFolder(env, "meta", name), "meta.json")

export function findContext(env: Env, name: string): Endpoint | undefined {
  const content = readJson(contextFile(env, name))
  const endpoint = valueAt(content, "Endpoints", "docker")
  const host = valueAt(endpoint, "Host")
  if (typeof host !== "string" || host === "") return undefined
  const files = readCertificates(join(contextFolder(env, "tls", name), "docker"))
  const rejectUnauthorized = valueAt(endpoint, "SkipTLSVerify") !== true
  const hasTls = Object.keys(files).length > 0 || !rejectUnauthorized
  const managers = serversIn(content).filter(({ role }) => role === "manager")
  const others = managers.map(apiAddress).filter((other) => other !== host)
  return { host, ...(others.length > 0 && { others }), tls: hasTls ? { ...files, rejectUnauthorized } : undefined }
}

/**
 * Reads whichever of ca.pem, cert.pem and key.pem a folder has. Files in `required` take their place, and must exist.
 */
export function readCertificates(
  folder: string,
  required: Partial<Record<"ca" | "cert" | "key", string | undefined>> = {},
): TlsOptions {
  const files: TlsOptions = {}
  try {
    for (const name of ["ca", "cert", "key"] as const) {
      const path = required[name] || join(folder, `${name}.pem`)
      if (required[name] || existsSync(path)) files[name] = readFileSync(path)
    }
  } catch (error) {
    throw new CliError(`unable to read the TLS certificates: ${messageOf(error)}`)
  }
  return files
}

/** Reads a JSON file. Returns undefined if it is missing or invalid. */
export function readJson(path: string): unknown {
  try {
    return JSON.parse(readFileSync(path, "utf8"))
  } catch (error) {
    reportUnless("cannot read Docker's settings", error, ...unreadable, "SyntaxError")
    return undefined
  }
}

export function valueAt(value: unknown, ...path: ReadonlyArray<string>): unknown {
  let inner = value
  for (const key of path) {
    if (typeof inner !== "object" || inner === null) return undefined
    inner = Object.entries(inner).find(([name]) => name === key)?.[1]
  }
  return inner
}
