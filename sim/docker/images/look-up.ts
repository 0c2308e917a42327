// The questions that both the simulated engine and the rehearsal ask about an image.
import { familiarName, repositoryOf } from "../../../core/image-name.ts"
import { type Distribution, distributionOfTag, distributions } from "./distributions.ts"
import { factRows, type KnownImage, type Row } from "./facts.ts"
import { type ImageRow, imageTable } from "./table.ts"

const isListed = ({ images }: Row, name: string): boolean =>
  typeof images === "string" && ` ${images} `.includes(` ${name} `)

/**
 * An image's repository without the prefix of a public mirror. Other prefixes stay: in a company's own registry,
 * "nginx" may be anything.
 */
export const wellKnownName = (image: string): string =>
  repositoryOf(image)
    .replace(/^(registry\.hub\.docker\.com|public\.ecr\.aws\/docker|mirror\.gcr\.io)\/library\//, "")
    .replace(/^(quay\.io|ghcr\.io|docker\.elastic\.co|mcr\.microsoft\.com)\//, "")
    .replace(/^(\w+)\/\1$/, (both, name: string) => (factRows.some((row) => isListed(row, name)) ? name : both))

/** The facts about an image. `isListed`: a row names this very repository, and not only its program. */
export function factsOf(image: string, command = ""): KnownImage & { readonly isListed?: true } {
  const name = wellKnownName(image)
  const rows = factRows.filter(
    (row) =>
      (typeof row.images === "string" ? isListed(row, name) : row.images.test(name)) &&
      (row.since === undefined || isAtLeast(image, ...row.since) === true) &&
      (row.before === undefined || isAtLeast(image, ...row.before) === false) &&
      row.tag?.test(tagOf(image)) !== false &&
      row.command?.test(command) !== false,
  )
  return Object.assign(rows.some((row) => isListed(row, name)) ? { isListed: true, hasCheck: false } : {}, ...rows)
}

export const distributionOf = ({ distribution = "debian" }: ImageRow, tag: string): Distribution =>
  (distribution !== "unknown" && distributionOfTag(tag)) || distributions[distribution]

export const hasBuildTools = (row: ImageRow, tag: string): boolean =>
  row.hasBuildTools === true && !/slim|alpine/.test(tag)

/** Which of curl and wget an image is known to lack. Health checks often call them. */
export function missingClients(image: string): ReadonlyArray<string> {
  const name = wellKnownName(image)
  const row = imageTable.get(name)
  if (row === undefined || row.distribution === "unknown") return factsOf(image).lacks ?? []
  const tag = tagOf(image)
  if (hasBuildTools(row, tag)) return []
  const programs = [row.programs, ...Object.values(distributionOf(row, tag).programs)].join(" ").split(/[ /]/)
  // A digest or an unusual tag may stand for an Alpine variant, which has wget.
  const isVariantKnown =
    name === row.distribution || versionOf(image) || isFloating(image) || distributionOfTag(tag) || tag.includes("slim")
  return (isVariantKnown ? ["curl", "wget"] : ["curl"]).filter((client) => !programs.includes(client))
}

export const tagOf = (image: string): string => familiarName(image).slice(repositoryOf(image).length + 1)

/** The version in an image's tag, such as [16, 2]. For "2.14-pg16", it is that of PostgreSQL. */
export const versionOf = (image: string): ReadonlyArray<number> | undefined =>
  (/(?:^|-)pg(\d+)\b/.exec(tagOf(image)) ?? /^v?(\d+(?:\.\d+)*)(-|$)/.exec(tagOf(image)))?.[1]?.split(".").map(Number)

/** Whether an image's tag follows the newest version. */
export const isFloating = (image: string): boolean =>
  /^(latest|stable|mainline|lts|alpine|apache)(-[a-z]+)*$/.test(tagOf(image)) && !image.includes("@")

/**
 * Whether an image has this version or a later one. "10.4" counts as the newest 10.4.x. A floating tag, such as
 * `latest`, counts as the newest version. Undefined for any other tag without a version.
 */
function isAtLeast(image: string, ...version: ReadonlyArray<number>): boolean | undefined {
  if (isFloating(image)) return true
  const parts = versionOf(image)
  if (parts === undefined) return undefined
  const differences = version.map((wanted, i) => (parts[i] ?? Number.POSITIVE_INFINITY) - wanted)
  return (differences.find((difference) => difference !== 0) ?? 0) >= 0
}
