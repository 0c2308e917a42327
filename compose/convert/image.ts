import * as Result from "effect/Result"
import { withoutHub } from "../../core/image-name.ts"

export interface ImageReference {
  readonly familiar: string
  /** The full name, with registry and path. Absent for an image ID. */
  readonly name?: string
  readonly tag?: string
  readonly digest?: string
}

const component = "[a-z0-9]+(?:(?:\\.|_|__|-+)[a-z0-9]+)*"
const host = "(?:[a-zA-Z0-9]|[a-zA-Z0-9][a-zA-Z0-9-]*[a-zA-Z0-9])"
const domainForm = `(?:${host}(?:\\.${host})*|\\[[a-fA-F0-9:]+\\])(?::[0-9]+)?`
const tagForm = "[\\w][\\w.-]{0,127}"
const digestForm = "[A-Za-z][A-Za-z0-9]*(?:[-_+.][A-Za-z][A-Za-z0-9]*)*:[0-9a-fA-F]{32,}"
const referenceForm = new RegExp(
  `^((?:${domainForm}/)?${component}(?:/${component})*)(?::(${tagForm}))?(?:@(${digestForm}))?$`,
)

const defaultDomain = "docker.io"

const splitDomain = (image: string): { domain: string; rest: string } => {
  const slash = image.indexOf("/")
  const first = image.slice(0, Math.max(slash, 0))
  const isHost = slash >= 0 && (/[.:]/.test(first) || first === "localhost" || first.toLowerCase() !== first)
  const domain = isHost ? first : defaultDomain
  const rest = isHost ? image.slice(slash + 1) : image
  if (domain !== "index.docker.io" && domain !== defaultDomain) return { domain, rest }
  return { domain: defaultDomain, rest: rest.includes("/") ? rest : `library/${rest}` }
}

const digestLengths: ReadonlyMap<string, number> = new Map([
  ["sha256", 64],
  ["sha384", 96],
  ["sha512", 128],
])

const digestError = (digest: string): string | undefined => {
  const [algorithm = "", hex = ""] = digest.split(":")
  const length = digestLengths.get(algorithm)
  if (length === undefined) return "unsupported digest algorithm"
  if (hex.length !== length) return "invalid checksum digest length"
  return /^[a-f0-9]+$/.test(hex) ? undefined : "invalid checksum digest format"
}

/**
 * Parses an image name like Docker's reference library and returns its short form with a tag: `nginx` and
 * `docker.io/library/nginx` are both `nginx:latest`. An image ID (64 hex digits) is returned unchanged.
 */
export const parseImage = (image: string): Result.Result<ImageReference, string> => {
  if (/^[a-f0-9]{64}$/.test(image)) return Result.succeed({ familiar: image })
  const { domain, rest } = splitDomain(image)
  const remote = rest.split(":")[0] ?? rest
  if (remote !== remote.toLowerCase()) {
    return Result.fail(`invalid reference format: repository name (${remote}) must be lowercase`)
  }
  const found = referenceForm.exec(`${domain}/${rest}`)
  if (found === null) return Result.fail("invalid reference format")
  const [, name = "", tag, digest] = found
  if (name.length > 255) return Result.fail("repository name must not be more than 255 characters")
  const wrong = digest === undefined ? undefined : digestError(digest)
  if (wrong !== undefined) return Result.fail(wrong)
  const end = digest === undefined ? `:${tag ?? "latest"}` : `${tag === undefined ? "" : `:${tag}`}@${digest}`
  return Result.succeed({
    familiar: withoutHub(name) + end,
    name,
    ...(tag === undefined ? {} : { tag }),
    ...(digest === undefined ? {} : { digest }),
  })
}
