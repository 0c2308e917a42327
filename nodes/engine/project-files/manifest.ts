// What a node knows about a copy of a project's path. It is stored beside the copy's files, and moves with them.
import { textOf } from "../../../core/files/bytes.ts"
import { createHash } from "../../../core/platform/crypto.ts"
import { jsonOr } from "../../../core/unexpected.ts"
import { dataOf, type FileFacts, type Owner, type VolumeFiles } from "./volume-files.ts"

export const manifestFile = "drydock-path.json"
const manifestFormat = 1

export interface ShippedEntry extends FileFacts {
  readonly digest: string
}

export interface Manifest {
  /** The image whose files the copy has. Absent until it has them all. */
  readonly image?: string
  readonly entries: ReadonlyMap<string, ShippedEntry>
  /** The image that each service last started with. */
  readonly services: ReadonlyMap<string, string>
  /** The users that were given the files, the present one last. */
  readonly owners: ReadonlyArray<Owner & { readonly isWriter: boolean }>
  /** The mount points that the engine creates in the copy for other mounts. */
  readonly mountPoints: ReadonlyArray<string>
  /** Whether containers mount one file of the copy, which therefore has to keep its inode. */
  readonly isFile?: boolean
  /** The first file that a container wrote to the copy, or "." for the copy as a whole. See `TaskVolume.Written`. */
  readonly written?: string
  /** The folders and other entries where containers have written. See `TaskVolume.Places`. */
  readonly places?: ReadonlyArray<string>
  /** Written files that are no longer in the release, each with the version that it had there. */
  readonly bases?: ReadonlyArray<readonly [name: string, version: string]>
  /**
   * The modification time that the last attempt at a renewal (applying a release's files) has given to changed files.
   */
  readonly renewedAt?: number
  /** A renewal that has begun, with the time that each of its attempts has given to files. */
  readonly renewing?: { readonly image: string; readonly times: ReadonlyArray<number> } | undefined
  /** Set once the copy's changes have been merged into another copy. */
  readonly isMerged?: true
}

interface Stored extends Omit<Manifest, "entries" | "services"> {
  readonly format: number
  readonly entries: ReadonlyArray<readonly [string, ShippedEntry]>
  readonly services: ReadonlyArray<readonly [string, string]>
}

export function readManifest(files: VolumeFiles, volume: string): Manifest {
  const path = `${volume}/${manifestFile}`
  const found = readStored(files, path)
  if (found === undefined) return { entries: new Map(), services: new Map(), owners: [], mountPoints: [] }
  const { format, ...stored } = found
  if (format !== manifestFormat) throw new Error(`${path} has format ${format}, which needs a later release of Drydock`)
  return { ...stored, entries: new Map(stored.entries), services: new Map(stored.services) }
}

/** Reads a stored manifest. If the previous version is still there, a power cut may have torn the latest one. */
function readStored(files: VolumeFiles, path: string): Stored | undefined {
  if (files.stat(path) === undefined) return undefined
  const read = (file: string): string => new TextDecoder().decode(files.read(file))
  const isTorn = files.stat(`${path}.old`) !== undefined && jsonOr(read(path)) === undefined
  const text = read(isTorn ? `${path}.old` : path)
  return isTorn && text === "" ? undefined : JSON.parse(text)
}

export function changeManifest(files: VolumeFiles, volume: string, fields: Partial<Manifest>): void {
  const { entries, services, ...rest } = { ...readManifest(files, volume), ...fields }
  const stored: Stored = { format: manifestFormat, ...rest, entries: [...entries], services: [...services] }
  const path = `${volume}/${manifestFile}`
  files.write(`${path}.new`, "file", new TextEncoder().encode(JSON.stringify(stored)))
  if (files.replace) files.replace(`${path}.new`, path, `${path}.old`)
  else files.rename(`${path}.new`, path)
}

/** Where containers have written to a copy. The fields are those of `TaskVolume`. */
export interface Writes {
  readonly Written: string
  readonly Places?: ReadonlyArray<string>
}

export const writesOf = ({ written, places }: Manifest): Writes | undefined =>
  written === undefined ? undefined : { Written: written, ...(places && { Places: places }) }

export const digestOf = (content: string | Uint8Array): string =>
  createHash("sha256").update(content).digest("hex").slice(0, 32)

export const isSameContent = (a: ShippedEntry | undefined, b: ShippedEntry | undefined): boolean =>
  a?.type === b?.type && a?.digest === b?.digest

/** Whether a path has what was shipped, whoever owns it. */
export function hasContent(files: VolumeFiles, path: string, entry: ShippedEntry | undefined): boolean {
  const facts = files.stat(path)
  if (entry === undefined || facts?.type !== entry.type || facts.size !== entry.size) return false
  return entry.type === "folder" || digestOf(files.read(path)) === entry.digest
}

/** Whether a container has created, changed or removed this entry of a copy. */
export function isWritten(files: VolumeFiles, volume: string, manifest: Manifest, name: string): boolean {
  // Python writes its caches beside every module that it imports, so they do not count as writes.
  if (name.split("/").includes("__pycache__")) return false
  const facts = files.stat(dataOf(volume, name))
  const entry = manifest.entries.get(name)
  if (facts === undefined) return entry !== undefined
  if (entry === undefined)
    return facts.size > 0 || !manifest.mountPoints.some((point) => `${point}/`.startsWith(`${name}/`))

  const hasOwner = [entry, ...manifest.owners].some(({ uid, gid }) => uid === facts.uid && gid === facts.gid)
  if (!hasOwner || facts.type !== entry.type || facts.mode !== entry.mode || facts.size !== entry.size) return true
  return facts.time !== entry.time && !hasContent(files, dataOf(volume, name), entry)
}

/** An entry's name in a form that is safe to show, because a container has chosen it. */
export const shownName = ({ isFile }: Manifest, name: string): string =>
  name === "" || isFile
    ? "."
    : textOf(name)
        .slice(0, 80)
        .replace(/[\p{C}\p{Zl}\p{Zp}]/gu, "?")
