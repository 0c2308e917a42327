import maxSatisfying from "semver/ranges/max-satisfying.js"
import { gunzipSync } from "../../../../core/platform/zlib.ts"
import { unpack } from "../../../../core/tar/tar.ts"
import { bundled, replaced, replacedWithin } from "./bundled.ts"
import { isPackageName, type Package, parseManifest, parseSpec } from "./manifest.ts"

export type { Package }

/** The versions that there are of a package, each with how to get its tarball. */
export type PackageSource = (name: string) => ReadonlyMap<string, () => Uint8Array>

type Need = readonly [name: string, range: string, parent: ReadonlyArray<string>]

/** Bytes of all packages of one installation, unpacked. */
const unpacked_max = 48 * 2 ** 20

export const bestVersion = (versions: Iterable<string>, range: string): string | null =>
  maxSatisfying([...versions], range === "latest" ? "*" : range)

/** What no program reads. */
const isBallast = (path: string): boolean => /\.([cm]?ts|map|md)$/.test(path)

/**
 * Lays packages out in node_modules: as the lock file has them, since the user's own node_modules is often copied over them. Others go to the top if
 * their name is free there, else below the one that needs them.
 */
export class Resolver {
  /** By their folders: "express", "express/node_modules/debug". */
  placed = new Map<string, Package>()
  /** By "name@version". */
  readonly tarballs = new Map<string, Uint8Array>()
  readonly #source: PackageSource
  readonly #locked: ReadonlySet<string>
  readonly #wanted: ReadonlyMap<string, string>
  readonly #layout: ReadonlyMap<string, string>
  #opened = new Map<string, Package | undefined>()
  #bytes = 0

  /** `wanted`: the project's own dependencies. */
  constructor(
    source: PackageSource,
    locked: ReadonlySet<string>,
    wanted: ReadonlyMap<string, string>,
    layout: ReadonlyMap<string, string> = new Map(),
  ) {
    this.#layout = layout
    this.#source = source
    this.#locked = locked
    this.#wanted = wanted
  }

  /** Places one of the project's dependencies with all that it needs, or nothing. */
  add(name: string): boolean {
    const [placed, opened, bytes] = [new Map(this.placed), new Map(this.#opened), this.#bytes]
    const queue: Array<Need> = [[name, this.#wanted.get(name) ?? "*", []]]
    // Level by level: what a package gets below itself must not hide what one of its dependencies has relied on.
    for (const need of queue) {
      const further = this.#place(...need)
      queue.push(...(further ?? []))
      if (further) continue
      this.placed = placed
      this.#opened = opened
      this.#bytes = bytes
      return false
    }
    return true
  }

  /** What it needs in turn; undefined if it cannot be had. */
  #place(name: string, spec: string, parent: ReadonlyArray<string>): ReadonlyArray<Need> | undefined {
    const [real, range] = spec.startsWith("npm:") ? parseSpec(spec.slice(4)) : [name, spec]
    const folderOf = (above: ReadonlyArray<string>) => [...above, name].join("/node_modules/")
    const levels = [...parent.keys(), parent.length].reverse().map((level) => parent.slice(0, level))
    const nearest = levels.find((one) => this.placed.has(folderOf(one)) || this.#layout.has(folderOf(one)))
    const visible = nearest && this.placed.get(folderOf(nearest))
    if (name.startsWith("@types/") || (visible && bestVersion([visible.manifest.version], range))) return []
    const own = replacedWithin.has(name) && bundled(name, range)
    if (own) this.placed.set(folderOf(nearest ?? []), own)
    if (own) return []
    if (!isPackageName(name) || parent.length >= 16) return undefined
    const version = nearest && !visible && bestVersion([this.#layout.get(folderOf(nearest)) ?? ""], range)
    const locked = version ? this.#open(real, version) : undefined
    const found = locked ?? this.#open(real, range)
    for (const [, entry] of found?.files ?? []) this.#bytes += entry.type === "file" ? entry.data.length : 0
    if (found === undefined || this.#bytes > unpacked_max) return undefined
    const isFree = !nearest && bestVersion([found.manifest.version], (real === name && this.#wanted.get(name)) || range)
    const above = (locked && nearest) || (isFree ? [] : parent)
    this.placed.set(folderOf(above), found)
    const { dependencies, peers } = found.manifest
    return [...dependencies]
      .filter(([next, wanted]) => !peers.has(next) || (!replaced.has(next) && this.#open(next, wanted)))
      .map(([next, wanted]) => [next, wanted, [...above, name]])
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
      this.tarballs.set(key, tarball)
      return { manifest, files }
    } catch {
      // Gone, damaged or too large: as if it were not there.
      return undefined
    }
  }
}
