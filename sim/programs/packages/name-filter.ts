import { createHash } from "../../../core/platform/crypto.ts"

/** Families of packages that are large, and other in each release and in Ubuntu: all their members count as existing. */
const family =
  /^(lib|php|(golang|r|ruby|node|python|fonts|ttf|linux|gcc|g\+\+|gfortran|gobjc|gccgo|gdc|elpa|gir|task|language-pack|ubuntu|nvidia|cuda|ros|postgresql|dotnet|firefox)[\d.]*-)|-(dev|doc|dbg|data|common|cross)$/

/** What is looked up for a package: its name without version numbers. Undefined: it is of a family. */
export const keyOf = (name: string): string | undefined =>
  family.test(name) ? undefined : name.replace(/\d[\d.]*/g, "0")

const hashes = 6

/** The bits of a key in a Bloom filter of so many bytes. */
export function bitsOf(key: string, bytes: number): ReadonlyArray<number> {
  const digest = createHash("sha256").update(key).digest("hex")
  return Array.from({ length: hashes }, (_, at) => Number.parseInt(digest.slice(8 * at, 8 * at + 8), 16) % (8 * bytes))
}
