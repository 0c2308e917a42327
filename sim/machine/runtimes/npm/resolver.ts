import maxSatisfying from "semver/ranges/max-satisfying.js"
import { gunzipSync } from "../../../../core/platform/zlib.ts"
import { type ArchiveEntry, unpack } from "../../files/tar.ts"
import { isPackageName, type Manifest, parseManifest } from "./manifest.ts"

export interface Package {
  readonly manifest: Manifest
  /** By their paths within it. */
  readonly files: ReadonlyArray<ArchiveEntry>
}

/** The versions that there are of a package, each with how to get its tarball. */
export type PackageSource = (name: string) => ReadonlyMap<string, () => Uint8Array>

/** Bytes of all packages of one installation, unpacked. */
const unpacked_max = 48 * 2 ** 20

export const bestVersion = (versions: Iterable<string>, range: string): string | null =>
  maxSatisfying([...versions], range === "latest" ? "*" : range)

/** What no program reads. */
const isBallast = (path: string): boolean => /\.([cm]?ts|map|md)$/.test(path)

/** Lays packages out in node_modules: each at the top if its name is free there, else below the one that needs it. */
export class Resolver {
  /** By their folders: "express", "express/node_modules/debug". */
  placed = new Map<string, Package>()
  /** By "name@version". */
  readonly tarballs = new Map<string, Uint8Array>()
  readonly #source: PackageSource
  readonly #locked: ReadonlySet<string>
  readonly #wanted: ReadonlyMap<string, string>
  readonly #opened = new Map<string, Package | undefined>()
  #bytes = 0

  /** `wanted`: the project's own dependencies. */
  constructor(source: PackageSource, locked: ReadonlySet<string>, wanted: ReadonlyMap<string, string>) {
    this.#source = source
    this.#locked = locked
    this.#wanted = wanted
  }

  /** Places one of the project's dependencies with all that it needs, or nothing. */
  add(name: string): boolean {
    const before = new Map(this.placed)
    const isWhole = this.#place(name, this.#wanted.get(name) ?? "*", [])
    if (!isWhole) this.placed = before
    return isWhole
  }

  #place(name: string, range: string, parent: ReadonlyArray<string>): boolean {
    const folderOf = (above: ReadonlyArray<string>) => [...above, name].join("/node_modules/")
    const levels = [...parent.keys(), parent.length].reverse()
    const visible = levels.map((level) => this.placed.get(folderOf(parent.slice(0, level)))).find(Boolean)
    if (name.startsWith("@types/") || (visible && bestVersion([visible.manifest.version], range))) return true
    const found = isPackageName(name) && parent.length < 16 ? this.#open(name, range) : undefined
    if (found === undefined) return false
    const isFree = visible === undefined && bestVersion([found.manifest.version], this.#wanted.get(name) ?? range)
    const above = isFree ? [] : parent
    this.placed.set(folderOf(above), found)
    const { dependencies, peers } = found.manifest
    return [...dependencies].every(
      ([next, wanted]) =>
        (peers.has(next) && this.#open(next, wanted) === undefined) || this.#place(next, wanted, [...above, name]),
    )
  }

  #open(name: string, range: string): Package | undefined {
    const versions = this.#source(name)
    const locked = [...versions.keys()].filter((one) => this.#locked.has(`${name}@${one}`))
    const version = bestVersion(locked, range) ?? bestVersion(versions.keys(), range)
    const [key, read] = [`${name}@${version}`, versions.get(version ?? "")]
    if (read && !this.#opened.has(key)) this.#opened.set(key, this.#unpack(key, read))
    return this.#opened.get(key)
  }

  #unpack(key: string, read: () => Uint8Array): Package | undefined {
    try {
      const tarball = read()
      const files = unpack(gunzipSync(tarball, { maxOutputLength: unpacked_max })).flatMap(([path, entry]) =>
        entry.type === "file" && !isBallast(path) ? [[path.replace(/^[^/]*\//, ""), entry] as const] : [],
      )
      const manifest = parseManifest(new Map(files).get("package.json")?.data ?? "")
      if (manifest === undefined || files.some(([path]) => path === "binding.gyp")) return undefined
      for (const [, { data }] of files) this.#bytes += data.length
      if (this.#bytes > unpacked_max) return undefined
      this.tarballs.set(key, tarball)
      return { manifest, files }
    } catch {
      // Gone, damaged or too large: as if it were not there.
      return undefined
    }
  }
}
