import { editDistance } from "../../../../core/edit-distance.ts"
import { familiarName, repositoryOf } from "../../../../core/image-name.ts"
import type { AppRequest, AppResponse } from "../../http/request.ts"
import { isLocalName, official } from "../../images/official.ts"
import type { TaskRules } from "../containers/policy.ts"
import { remember } from "../remember.ts"
import type { ImageCatalogue } from "./catalogue.ts"
import { manifestOf, type manifestType, type SimulatedImage, sha256 } from "./image.ts"
import { conditionError, type RegistryCondition } from "./registry-condition.ts"

interface Machine {
  readonly answer?: ((request: AppRequest) => AppResponse) | undefined
}

/** An image as a registry has it. */
export interface RemoteImage {
  readonly digest: string
  readonly description: string
  /** The archives of the image's layers. */
  readonly layers: ReadonlyArray<Buffer>
}

/** Matches a reference that names a registry on a host, such as "worker1:5000/shop/web:2". */
const pattern = /^(localhost|[\w.-]+)(?::(\d+))?\/(.+?)(?::([\w.-]+))?(?:@(sha256:[0-9a-f]{64}))?$/

/**
 * The engine's client of registries: those that run in the simulation, and all others, which have what the catalogue
 * knows.
 */
export class RegistryClient {
  readonly #catalogue: ImageCatalogue
  readonly #machineAt: (name: string, port: number) => Machine | undefined
  readonly #rules: TaskRules
  isOnline = true
  condition: RegistryCondition = "working"

  /** `machineAt` finds the server at a host's port, or undefined if that host is not simulated. */
  constructor(
    catalogue: ImageCatalogue,
    machineAt: (name: string, port: number) => Machine | undefined,
    rules: TaskRules = {},
  ) {
    this.#rules = rules
    this.#catalogue = catalogue
    this.#machineAt = machineAt
  }

  /** Docker's error if the registry refuses the login. */
  loginError(server: string, auth: string): string | undefined {
    const found = this.#find(`${server}/any`, auth)
    if (found === undefined || typeof found === "string") return found
    const { status } = found.answer({ method: "GET", path: "/v2/" })
    return status === 401 ? `login attempt to http://${server}/v2/ failed with status: 401 Unauthorized` : undefined
  }

  /** Docker's error if the pull would fail. `auth` is the X-Registry-Auth header. */
  pullError(image: string, auth?: string): string | undefined {
    const { repository, exists } = this.#catalogue.behaviour(image)
    if (!this.isOnline)
      return 'Get "https://registry-1.docker.io/v2/": net/http: request canceled while waiting for connection (Client.Timeout exceeded while awaiting headers)'
    const refusal = conditionError(this.condition, auth)
    if (refusal !== undefined) return refusal
    if (exists === false || this.#catalogue.isMisspelt(repository)) return accessDenied(repository)
    // A digest can only have come from a registry.
    const isPinned = image.includes("@") && !isLocalName(image)
    if (this.#rules.strict === true && !isPinned && this.isUnpushed(image)) return accessDenied(repository)
    const remote = this.#manifest(image, auth)
    if (remote !== undefined) return typeof remote === "string" ? remote : undefined
    const reference = familiarName(image)
    const [, tag] = /:([^:/@]+)$/.exec(reference) ?? []
    if (this.#catalogue.hasRelease(image)) return undefined
    if (tag !== undefined && !reference.includes("@") && !hasSuchTag(repository, tag))
      return `manifest for ${reference} not found: manifest unknown: manifest unknown`
    return undefined
  }

  /** Whether a host has made the image, and no outside registry has it. Simulated registries answer for themselves. */
  isUnpushed(image: string): boolean {
    const { built, origins } = this.#rules
    const repository = repositoryOf(image)
    if (!built?.has(repository) || official.has(repository) || this.#catalogue.has(image)) return false
    return isLocalName(image) || (origins?.get(familiarName(image)) === "host" && this.#find(image) === undefined)
  }

  /** The digest that its registry has for an image that can be pulled: "sha256:...". */
  digest(image: string, auth?: string): string {
    const remote = this.#manifest(image, auth)
    if (typeof remote === "object") return remote.digest
    const known = image.includes("@") ? image : this.#catalogue.image(image).Digests[0]
    return known?.replace(/^.*@/, "") ?? ""
  }

  /**
   * Gets a manifest from a simulated registry. Returns undefined if the registry is not simulated, and the engine's
   * error message if the request fails.
   */
  #manifest(reference: string, auth?: string): { readonly digest: string; readonly text: string } | string | undefined {
    const found = this.#find(reference, auth)
    if (found === undefined || typeof found === "string") return found
    const { host, name, tag, answer } = found
    const path = `/v2/${name}/manifests/${tag}`
    const { status, body } = answer({ method: "GET", path })
    if (status === 401) return `Head "http://${host}${path}": ${found.authorization ? unauthorized : noCredentials}`
    if (status !== 200) return `manifest for ${familiarName(reference)} not found: manifest unknown: manifest unknown`
    return { digest: sha256(Buffer.from(body, "latin1")), text: body }
  }

  /** Pulls an image from a simulated registry. Other results are as for `#manifest`. */
  pull(reference: string, auth?: string): RemoteImage | string | undefined {
    const manifest = this.#manifest(reference, auth)
    const found = this.#find(reference, auth)
    if (manifest === undefined || typeof manifest === "string") return manifest
    if (found === undefined || typeof found === "string") return found
    const { config, layers = [] }: Manifest = JSON.parse(manifest.text)
    const blob = (digest: string): Buffer =>
      Buffer.from(found.answer({ method: "GET", path: `/v2/${found.name}/blobs/${digest}` }).body, "latin1")
    return {
      digest: manifest.digest,
      description: blob(config?.digest ?? "").toString("utf8"),
      layers: layers.map(({ digest }) => blob(digest)),
    }
  }

  /**
   * Uploads all layers, the configuration and the manifest, whether or not the registry has them already. Returns the
   * manifest's digest and length, or the error.
   */
  push(
    reference: string,
    image: SimulatedImage,
    archive: (diffId: string) => Buffer,
    auth?: string,
  ): { readonly digest: string; readonly size: number } | string {
    const found = this.#find(reference, auth)
    if (found === undefined)
      return "not simulated: pushing to Docker Hub or another outside registry. Run 'docker run -d -p 5000:5000 registry:2' and push to localhost:5000/NAME"
    if (typeof found === "string") return found
    const { name, tag, answer } = found
    const lengths = new Map<string, number>()
    const send = (data: Buffer, digest: string): AppResponse =>
      answer({ method: "POST", path: `/v2/${name}/blobs/uploads/?digest=${digest}`, body: data.toString("latin1") })
    for (const { DiffID } of image.Layers) {
      const data = archive(DiffID)
      lengths.set(DiffID, data.length)
      const { status, body } = send(data, DiffID)
      if (status === 401) return found.authorization ? unauthorized : noCredentials
      if (status !== 201) return `received unexpected HTTP status: ${status} ${body.trim()}`
    }
    send(Buffer.from(image.Text), image.Id)
    const text = manifestOf(image, ({ DiffID }) => lengths.get(DiffID) ?? 0)
    answer({ method: "PUT", path: `/v2/${name}/manifests/${tag}`, body: text })
    return { digest: sha256(text), size: text.length }
  }

  #find(reference: string, auth?: string) {
    const [, host = "", port, name = "", tag = "latest", digest] = pattern.exec(reference) ?? []
    if (host === "" || (!/[.:]/.test(host) && port === undefined && host !== "localhost")) return undefined
    if (this.#catalogue.isGiven(reference)) return undefined
    const machine = this.#machineAt(host, Number(port ?? 80))
    if (machine === undefined) return undefined
    const { answer } = machine
    if (answer === undefined)
      return `Get "http://${host}:${port ?? 80}/v2/": dial tcp ${host === "localhost" ? "127.0.0.1" : host}:${port ?? 80}: connect: connection refused`
    const authorization = auth && authorizationOf(auth)
    return {
      host: port ? `${host}:${port}` : host,
      name,
      tag: digest ?? tag,
      authorization,
      answer: (request: AppRequest) => answer({ ...request, ...(authorization && { authorization }) }),
    }
  }
}

export const accessDenied = (repository: string): string =>
  `pull access denied for ${repository}, repository does not exist or may require 'docker login': denied: requested access to the resource is denied`

const noCredentials = "no basic auth credentials"
const unauthorized = "unauthorized: authentication required"

/** Converts X-Registry-Auth to the Authorization header for the registry. */
function authorizationOf(auth: string): string | undefined {
  try {
    const { username, password } = JSON.parse(Buffer.from(auth, "base64url").toString("utf8"))
    return username ? `Basic ${Buffer.from(`${username}:${password}`).toString("base64")}` : undefined
  } catch {
    return undefined
  }
}

interface Manifest {
  readonly mediaType?: typeof manifestType
  readonly config?: { readonly digest: string }
  readonly layers?: ReadonlyArray<{ readonly digest: string }>
}

/** A pattern for the words after the version in an official image's tag, such as "alpine" or "slim". */
const variant =
  "alpine[\\d.]*|slim|bookworm|bullseye|buster|trixie|perl|otel|glibc|musl|uclibc|backports|trixie-slim|bookworm-slim|\\d{8}"

/** The tags that a well-known image may have: versions of these majors, its own words, variants of both. */
const tags = (majors: string, ...words: ReadonlyArray<string>): RegExp =>
  new RegExp(`^(?:${["latest", ...words, variant, `(?:${majors})(?:\\.\\d+){0,2}`].join("|")})(?:-(?:${variant}))*$`)

const wellKnown: ReadonlyMap<string, RegExp> = new Map([
  ["busybox", tags("1", "stable", "unstable")],
  ["alpine", tags("[23]", "edge")],
  ["debian", tags("[7-9]|1\\d", "stable", "oldstable", "testing", "unstable", "sid", "experimental", "forky")],
  ["ubuntu", tags("1[0-9]|2\\d", "rolling", "devel", "bionic", "focal", "jammy", "noble", "plucky", "questing")],
  ["hello-world", tags("0", "linux")],
  ["nginx", tags("[12]", "stable", "mainline")],
  ["httpd", tags("2")],
  ["redis", tags("[2-8]")],
  ["postgres", tags("[89]|1\\d")],
])

const isMisspeltWord = (word: string): boolean =>
  !/\d|^(alpine|bookworm|bullseye|latest)$/.test(word) &&
  ["alpine", "bookworm", "bullseye", "latest"].some(
    (known) => editDistance(word, known) <= 1 || [...word].sort().join() === [...known].sort().join(),
  )

/** Versions that are decades away, even for a project that begins to number by the year. */
const farVersion =
  /^((node|python|golang|ruby|rust|php|mysql|mariadb|mongo|rabbitmq|memcached):([6-9]\d|\d{3})|python:3\.[5-9]\d)([.-]|$)/

/**
 * Whether a registry has a tag. The repositories in `wellKnown` have only the tags that match their pattern, and the
 * others have any tag. Three kinds never exist: tags that start with "nosuch", versions in `farVersion`, and misspelt
 * tags of official images.
 */
const isTagOf = (repository: string, tag: string): boolean =>
  !/^no-?such/i.test(tag) &&
  !farVersion.test(`${repository}:${tag}`) &&
  !(official.has(repository) && tag.split("-").some(isMisspeltWord)) &&
  (wellKnown.get(repository)?.test(tag) ?? true)

const verdicts = new Map<string, boolean>()

/** Whether a repository has a tag. It caches `isTagOf`, since each task of a large cluster asks again. */
function hasSuchTag(repository: string, tag: string): boolean {
  const key = `${repository}:${tag}`
  if (!verdicts.has(key)) remember(verdicts, key, isTagOf(repository, tag))
  return verdicts.get(key) === true
}
