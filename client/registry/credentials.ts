import { spawnSync } from "node:child_process"
import { readFileSync } from "node:fs"
import { join } from "node:path"
import type { AuthConfig } from "../../core/registry-auth.ts"
import { messageOf } from "../../core/thrown.ts"
import type { Caller } from "../caller.ts"
import { dockerConfig } from "../connection/context.ts"

/** Credentials from `docker login`: in docker's config.json, or with the helpers that are named there. */
interface DockerConfig {
  readonly auths?: Readonly<Record<string, StoredAuth | null>> | null
  readonly credsStore?: string | null
  readonly credHelpers?: Readonly<Record<string, string>> | null
}

interface StoredAuth extends AuthConfig {
  /** Base64 of "NAME:PASSWORD". */
  readonly auth?: string
}

type Owner = Pick<Caller, "env" | "err">

/** Warnings that were printed already, by environment: a project looks up credentials for each of its images. */
const said = new WeakMap<Caller["env"], Set<string>>()

function warn({ env, err }: Owner, text: string): void {
  const texts = said.get(env) ?? new Set()
  said.set(env, texts)
  if (!texts.has(text)) err(text)
  texts.add(text)
}

/** The name under which docker stores the credentials for Docker Hub. */
const hub = "https://index.docker.io/v1/"

/** A registry's key in docker's configuration. */
const keyOf = (domain: string): string => (domain === "docker.io" || domain === "index.docker.io" ? hub : domain)

/** The credentials for a registry ("docker.io", "host:5000"), found as docker finds them. */
export function credentialsOf(caller: Owner, domain: string): AuthConfig | undefined {
  const registry = keyOf(domain)
  const config = readConfig(caller)
  const own = entryOf(fromEnvironment(caller), registry)
  if (own !== undefined) return own
  const kept = entryOf(config.auths, registry)
  const helper = config.credHelpers?.[registry] ?? config.credsStore
  // If the helper fails, docker continues with the credentials in the file.
  return helper ? askHelper(caller, helper, registry, kept) : kept
}

/** The credentials of all registries, for builds, which may need any of them. */
export function allCredentials(caller: Owner): Readonly<Record<string, AuthConfig>> {
  const config = readConfig(caller)
  const stored = Object.keys(config.auths ?? {})
  const listed = config.credsStore ? (run(caller, config.credsStore, "list", "") ?? {}) : {}
  const names = new Set([
    ...[...stored, ...Object.keys(listed), ...Object.keys(config.credHelpers ?? {})],
    ...Object.keys(fromEnvironment(caller)),
  ])
  return Object.fromEntries(
    [...names].flatMap((name) => {
      const found = credentialsOf(caller, name)
      return found === undefined ? [] : [[name, found]]
    }),
  )
}

function readConfig(caller: Owner): DockerConfig {
  const file = join(dockerConfig(caller.env), "config.json")
  try {
    return objectIn(readFileSync(file, "utf8"))
  } catch (error) {
    const [{ code }, message] = [error as NodeJS.ErrnoException, reasonOf(error)]
    if (code !== "ENOENT" && code !== "ENOTDIR")
      warn(caller, `WARNING: Error loading config file ${file}: ${message}\n`)
    return {}
  }
}

/** The reason for an error. The message of `JSON.parse` is not used: it quotes nearby text, which may be a password. */
const reasonOf = (error: unknown): string => (error instanceof SyntaxError ? "it is not valid JSON" : messageOf(error))

/** The credentials in DOCKER_AUTH_CONFIG, which is JSON like config.json and takes precedence. */
function fromEnvironment(caller: Owner): NonNullable<DockerConfig["auths"]> {
  const text = caller.env.DOCKER_AUTH_CONFIG
  if (!text) return {}
  try {
    return objectIn(text).auths ?? {}
  } catch {
    warn(caller, "WARNING: DOCKER_AUTH_CONFIG is not a JSON object\n")
    return {}
  }
}

/**
 * Parses docker's configuration. Programs that write it use null for missing values, and an empty file counts as none.
 */
function objectIn(text: string): DockerConfig {
  if (text.trim() === "") return {}
  const read: DockerConfig | null = JSON.parse(text)
  if (!isObject(read)) throw new Error("it is not a JSON object")
  const { auths, credHelpers } = read
  for (const [name, table] of Object.entries({ auths, credHelpers }))
    if (!isObject(table ?? {})) throw new Error(`${name} is not a JSON object`)
  for (const [name, entry] of Object.entries(auths ?? {}))
    if (!isObject(entry ?? {}) || !Object.values(entry ?? {}).every((value) => typeof value === "string" || !value))
      throw new Error(`the entry for ${JSON.stringify(name)} in auths is not a login`)
  return read
}

const isObject = (value: unknown): value is object => typeof value === "object" && value !== null

/**
 * A registry's credentials in `auths`. Old configurations have addresses in place of names: "https://host:5000/v1/".
 */
function entryOf(given: DockerConfig["auths"], registry: string): AuthConfig | undefined {
  const auths = given ?? {}
  const key =
    auths[registry] === undefined ? Object.keys(auths).find((name) => hostnameOf(name) === registry) : registry
  const { auth, username, password, identitytoken, registrytoken } = (key && auths[key]) || {}
  const [, name, secret] = /^([^:]+):(.*)$/s.exec(Buffer.from(auth ?? "", "base64").toString("utf8")) ?? []
  const found = withoutEmpty({
    ...(auth ? { username: name, password: secret?.replace(/^\0+|\0+$/g, "") } : { username, password }),
    identitytoken,
    registrytoken,
  })
  return Object.keys(found).length === 0 ? undefined : { ...found, serveraddress: key ?? registry }
}

const hostnameOf = (name: string): string => name.replace(/^[^:/]+:\/\//, "").replace(/\/.*$/s, "")

const withoutEmpty = (auth: Readonly<Record<keyof AuthConfig, string | undefined> | object>): AuthConfig =>
  Object.fromEntries(Object.entries(auth).filter(([, value]) => typeof value === "string" && value !== ""))

/** Gets credentials with `docker-credential-NAME get`. `kept` is what the file has for the registry. */
function askHelper(
  caller: Owner,
  helper: string,
  registry: string,
  kept: AuthConfig | undefined,
): AuthConfig | undefined {
  const found = run(caller, helper, "get", registry)
  if (found === undefined) return kept
  const { Username = "", Secret = "" } = found
  const { username: _, password: __, identitytoken: ___, serveraddress: ____, ...rest } = kept ?? {}
  const own = Username === "<token>" ? { identitytoken: Secret } : { username: Username, password: Secret }
  const auth = withoutEmpty({ ...rest, ...own })
  return Object.keys(auth).length === 0 ? undefined : { ...auth, serveraddress: registry }
}

/** Runs a credential helper. Returns {} if it has no credentials, and undefined, with a warning, if it fails. */
function run(caller: Owner, helper: string, action: "get" | "list", input: string): Record<string, string> | undefined {
  const program = `docker-credential-${helper}`
  // No timeout: the helper may ask its user for a passphrase.
  const env = { ...process.env, ...caller.env }
  const asked = spawnSync(program, [action], { input, encoding: "utf8", env, stdio: ["pipe", "pipe", "inherit"] })
  if (asked.status !== 0 && /credentials not found/.test(asked.stdout ?? "")) return {}
  try {
    // A helper may answer without reading its input.
    if (asked.error && (asked.error as NodeJS.ErrnoException).code !== "EPIPE") throw asked.error
    if (asked.status !== 0) throw new Error(asked.stdout.trim() || `it exited with ${asked.status ?? asked.signal}`)
    return JSON.parse(asked.stdout)
  } catch (error) {
    const reason = (error as NodeJS.ErrnoException).code === "ENOENT" ? "it is not on PATH" : reasonOf(error)
    warn(caller, `WARNING: ${program} returned no registry credentials: ${reason}\n`)
    return undefined
  }
}
