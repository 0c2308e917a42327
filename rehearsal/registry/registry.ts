import type { ImageReference } from "../../compose/convert/image.ts"
import type { Healthcheck } from "../../core/model/container-spec.ts"
import type { AuthConfig } from "../../core/registry-auth.ts"
import { type Challenge, challengesIn } from "./challenge.ts"
import { type RegistryAnswer, RegistryConnection } from "./connection.ts"
import { RegistryError } from "./error.ts"

/** The parts of an image's configuration that a rehearsal needs. */
export interface ImageConfig {
  readonly Healthcheck?: Healthcheck | null
  readonly StopSignal?: string | null
  readonly Volumes?: Readonly<Record<string, unknown>> | null
  readonly ExposedPorts?: Readonly<Record<string, unknown>> | null
}

const manifestTypes = [
  "application/vnd.oci.image.index.v1+json",
  "application/vnd.docker.distribution.manifest.list.v2+json",
  "application/vnd.oci.image.manifest.v1+json",
  "application/vnd.docker.distribution.manifest.v2+json",
].join(", ")

/** An image's manifest, or an index of those for several platforms. */
interface Manifest {
  readonly manifests?: ReadonlyArray<{
    readonly digest?: string
    readonly platform?: { readonly os?: string; readonly architecture?: string }
  }>
  readonly config?: { readonly digest?: string }
}

/** How deep indexes are followed. An index may name other indexes. */
const depth_max = 3

/** Looks up images in one registry. The signal aborts all requests. */
export class Registry {
  readonly #host: string
  readonly #connection: RegistryConnection
  readonly #credentials: () => AuthConfig | undefined
  #authorization: string | undefined

  /**
   * `host` is written as in image names, with a port if it has one. `credentials` is only called when the registry asks
   * for authentication.
   */
  constructor(host: string, signal: AbortSignal, credentials: () => AuthConfig | undefined = () => undefined) {
    this.#host = host
    this.#connection = new RegistryConnection(host === "docker.io" ? "registry-1.docker.io" : host, signal)
    this.#credentials = credentials
  }

  /**
   * The image's configuration; "missing" if the registry does not have it. Throws RegistryError for other error
   * statuses. Network errors and invalid JSON are thrown as they are.
   */
  async config({ name = "", tag, digest }: ImageReference): Promise<ImageConfig | "missing"> {
    const repository = name.slice(name.indexOf("/") + 1)
    const manifestAt = (reference: string) => this.#get(`/v2/${repository}/manifests/${reference}`, repository)
    let answer = await manifestAt(digest ?? tag ?? "latest")
    if (answer.status === 404) return "missing"
    // Docker Hub returns 401 for both private and missing images, and official images are never private.
    if (answer.status === 401 && name.startsWith("docker.io/library/")) return "missing"
    for (let depth = 0; depth < depth_max; depth++) {
      const { manifests, config } = this.#json<Manifest>(answer)
      if (manifests === undefined) return config?.digest ? this.#settings(repository, config.digest) : {}
      const own = preferred(manifests)
      if (own === undefined) return {}
      answer = await manifestAt(own)
    }
    return {}
  }

  async #settings(repository: string, digest: string): Promise<ImageConfig> {
    const answer = await this.#get(`/v2/${repository}/blobs/${digest}`, repository)
    return this.#json<{ readonly config?: ImageConfig }>(answer).config ?? {}
  }

  /** Sends a GET. If the registry requires authentication, it tries each scheme that the registry offers. */
  async #get(path: string, repository: string): Promise<RegistryAnswer> {
    const ask = (): Promise<RegistryAnswer> =>
      this.#connection.ask(path, {
        accept: manifestTypes,
        ...(this.#authorization && { authorization: this.#authorization }),
      })
    let answer = await ask()
    if (answer.status !== 401) return answer
    const ways = challengesIn(answer.challenge)
    for (const scheme of ["bearer", "basic"])
      for (const way of ways.filter((one) => one.scheme === scheme)) {
        const authorization = scheme === "basic" ? this.#password() : await this.#token(way, repository)
        if (authorization === undefined) continue
        this.#authorization = authorization
        answer = await ask()
        if (answer.status !== 401) return answer
      }
    return answer
  }

  #password(): string | undefined {
    const { username, password } = this.#credentials() ?? {}
    if (username === undefined || password === undefined) return undefined
    return `Basic ${Buffer.from(`${username}:${password}`).toString("base64")}`
  }

  /**
   * Gets a bearer token from the server that the challenge names, anonymously if there are no credentials. Undefined if
   * that server refuses, or its URL is invalid.
   */
  async #token({ parameters }: Challenge, repository: string): Promise<string | undefined> {
    const { registrytoken, identitytoken } = this.#credentials() ?? {}
    if (registrytoken !== undefined) return `Bearer ${registrytoken}`
    const { realm = "", service, scope = `repository:${repository}:pull` } = parameters
    if (!URL.canParse(realm)) return undefined
    const url = new URL(realm)
    // Credentials go over plain HTTP only if the registry itself is unencrypted.
    const isSafe = url.protocol === "https:" || !this.#connection.isEncrypted
    const query = { ...(service !== undefined && { service }), scope }
    const form = { ...query, client_id: "drydock", grant_type: "refresh_token", refresh_token: identitytoken ?? "" }
    const password = this.#password()
    for (const [name, value] of Object.entries(query)) url.searchParams.append(name, value)
    const answer =
      identitytoken !== undefined && isSafe
        ? await this.#connection.ask(realm, {}, new URLSearchParams(form))
        : await this.#connection.ask(url.href, password !== undefined && isSafe ? { authorization: password } : {})
    if (answer.status >= 400 && answer.status < 500 && answer.status !== 429) return undefined
    const { token, access_token } = this.#json<Readonly<Record<string, string>>>(answer)
    return `Bearer ${token ?? access_token ?? ""}`
  }

  #json<Answer extends object>({ status, text }: RegistryAnswer): Answer {
    if (status === 401 || status === 403)
      throw new RegistryError(`${this.#host} returned ${status}: the image does not exist, or needs 'docker login'`)
    if (status === 429) throw new RegistryError(`${this.#host} returned 429: too many requests`)
    if (status !== 200) throw new RegistryError(`${this.#host} returned ${status}`)
    const read: unknown = JSON.parse(text)
    if (typeof read !== "object" || read === null) throw new Error("not a JSON object")
    return read as Answer
  }
}

/**
 * Picks a manifest's digest from an index: linux/amd64, or else the first for Linux. Entries for another system, or for
 * "unknown", do not count.
 */
function preferred(manifests: NonNullable<Manifest["manifests"]>): string | undefined {
  const fitting = manifests.filter(({ platform }) => (platform?.os ?? "linux") === "linux")
  const usual = fitting.find(({ platform }) => platform?.architecture === "amd64")
  return (usual ?? fitting[0])?.digest
}
