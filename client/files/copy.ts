import type { Readable } from "node:stream"
import { isOnDrive, withSlashes } from "../../core/client-path.ts"
import { existsSync, realpathSync } from "../../core/platform/files.ts"
import { basename, dirname, resolve } from "../../core/platform/path.ts"
import type { Caller } from "../caller.ts"
import { at } from "../engine-client.ts"
import { CliError, isNotFound } from "../errors.ts"
import { printStream } from "../tasks/output.ts"
import { isFolder, packPath } from "./archive.ts"
import type { ArchiveEngine } from "./task-archive.ts"
import { unpackTo } from "./unpack.ts"

type Copier = Pick<Caller, "cwd" | "out" | "err" | "drained"> & { readonly engine: ArchiveEngine }

export interface CopyOptions {
  /** Copy the target of a symbolic link instead of the link. */
  readonly followLink?: boolean
  /** Whether files keep their owners, as with `docker cp --archive`. */
  readonly keepOwners?: boolean
  /** Whether the archive sent to a container has the files' local owners instead of root. Default: `keepOwners`. */
  readonly sendOwners?: boolean | undefined
  /** Is called with the size of each chunk of the archive. */
  readonly onBytes?: (count: number) => void
}

/** Splits "web:/path" into a container or service and a path. A local path begins with a dot, a slash or a drive, or has no colon. */
export function parsePlace(text: string): { readonly owner?: string; readonly path: string } {
  const [, owner, path = ""] = /^([^./:][^:]*):(.*)$/s.exec(text) ?? []
  return owner === undefined || isOnDrive(text) ? { path: text } : { owner, path }
}

interface PathStat {
  readonly name: string
  /** Go's os.FileMode: the kind of a file in the upper bits. */
  readonly mode: number
  readonly linkTarget?: string
}

const isDirectory = ({ mode }: PathStat): boolean => Math.floor(mode / 2 ** 31) % 2 === 1
const isLink = ({ mode }: PathStat): boolean => Math.floor(mode / 2 ** 27) % 2 === 1

async function statIn(caller: Copier, container: string, path: string): Promise<PathStat | undefined> {
  try {
    const headers = await caller.engine.head(at("containers", container, "/archive"), { query: { path } })
    const stat: PathStat = JSON.parse(
      Buffer.from(String(headers["x-docker-container-path-stat"]), "base64").toString("utf8"),
    )
    return stat
  } catch (error) {
    if (isNotFound(error)) return undefined
    throw error
  }
}

export async function isLinkIn(caller: Copier, container: string, path: string): Promise<boolean> {
  const stat = await statIn(caller, container, path)
  return stat !== undefined && isLink(stat)
}

/** Copies a file or folder into a container, with the rules of `docker cp`: DIR/. means the contents of DIR. */
export async function copyInto(
  caller: Copier,
  container: string,
  {
    from,
    to,
    keepOwners,
    sendOwners = keepOwners,
    followLink,
    onBytes,
  }: CopyOptions & { readonly from: string; readonly to: string },
): Promise<void> {
  const named = resolve(caller.cwd, from)
  // As in a shell, LINK/ and LINK/. mean the folder that the link points to.
  const path =
    (followLink || /\/\.?$/.test(withSlashes(from))) && existsSync(named) ? String(realpathSync(named)) : named
  const isFolderHere = isFolder(path)
  let target = to.startsWith("/") ? to : `/${to}`
  let stat = await statIn(caller, container, target)
  if (stat !== undefined && isLink(stat) && stat.linkTarget) {
    target = stat.linkTarget
    stat = await statIn(caller, container, target)
  }
  const isInto = stat !== undefined && isDirectory(stat)
  if (stat === undefined && target.endsWith("/") && !isFolderHere) throw new CliError("no such directory")
  if (stat !== undefined && !isInto && isFolderHere) throw new CliError("cannot copy directory")
  const isContent = isFolderHere && /(^|\/)\.$/.test(withSlashes(from))
  const [folder, name] = isInto ? [target, isContent ? "" : basename(named)] : [dirname(target), basename(target)]
  const body: Readable | Uint8Array = packPath(path, name, sendOwners === true)
  if (body instanceof Uint8Array) onBytes?.(body.length)
  // The stream is paused, so that counting does not start it before the request reads it.
  else if (onBytes) body.pause().on("data", (chunk: Buffer) => onBytes(chunk.length))
  await caller.engine.put(at("containers", container, "/archive"), {
    query: { path: folder, noOverwriteDirNonDir: true, copyUIDGID: keepOwners ? true : undefined },
    body,
  })
}

/** Unpacks a tar archive in a folder of a container. */
export async function copyArchiveInto(
  caller: Copier,
  container: string,
  { archive, to, keepOwners }: CopyOptions & { readonly archive: Uint8Array; readonly to: string },
): Promise<void> {
  const link = await statIn(caller, container, to)
  const path = (link && isLink(link) && link.linkTarget) || to
  const stat = path === to ? link : await statIn(caller, container, path)
  if (stat === undefined || !isDirectory(stat))
    throw new CliError(`destination "${container}:${to}" must be a directory`)
  const query = { path, noOverwriteDirNonDir: true, copyUIDGID: keepOwners ? true : undefined }
  await caller.engine.put(at("containers", container, "/archive"), { query, body: archive })
}

/** Copies a file or folder out of a container. If `to` is "-", its archive goes to standard output. */
export async function copyFrom(
  caller: Copier,
  container: string,
  { from, to, followLink, onBytes }: CopyOptions & { readonly from: string; readonly to: string },
): Promise<void> {
  const stat = followLink ? await statIn(caller, container, from) : undefined
  const path = (stat && isLink(stat) && stat.linkTarget) || from
  const { signal } = new AbortController()
  const chunks = caller.engine.stream(at("containers", container, "/archive"), { query: { path }, signal })
  const archive = onBytes ? counted(chunks, onBytes) : chunks
  if (to === "-") await printStream(caller, archive, true)
  else {
    const target = `${resolve(caller.cwd, to)}${withSlashes(to).endsWith("/") ? "/" : ""}`
    const leftOut = await unpackTo(archive, target, { name: basename(from), isContent: /(^|\/)\.$/.test(from) })
    for (const name of leftOut) caller.err(`${JSON.stringify(name)} was skipped: it is a device or a pipe\n`)
  }
}

async function* counted(chunks: AsyncIterable<Buffer>, onBytes: (count: number) => void): AsyncGenerator<Buffer, void> {
  for await (const chunk of chunks) {
    onBytes(chunk.length)
    yield chunk
  }
}
