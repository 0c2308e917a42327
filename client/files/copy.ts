import { existsSync, realpathSync } from "../../core/platform/files.ts"
import { basename, dirname, resolve } from "../../core/platform/path.ts"
import type { Caller } from "../caller.ts"
import { at } from "../engine-client.ts"
import { CliError, isNotFound } from "../errors.ts"
import { isFolder, packPath } from "./archive.ts"
import { unpackTo } from "./unpack.ts"

type Copier = Pick<Caller, "engine" | "cwd" | "out" | "err">

export interface CopyOptions {
  /** A link stands for what it leads to. */
  readonly followLink?: boolean
  /** Files keep their owners. */
  readonly keepOwners?: boolean
  /** The archive for a container names the owners here, not root. */
  readonly sendOwners?: boolean | undefined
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

/** Copies a file or folder into a container, with the rules of `docker cp`: DIR/. is what is in DIR. */
export async function copyInto(
  caller: Copier,
  container: string,
  {
    from,
    to,
    keepOwners,
    sendOwners = keepOwners,
    followLink,
  }: CopyOptions & { readonly from: string; readonly to: string },
): Promise<void> {
  const named = resolve(caller.cwd, from)
  // As for a shell, LINK/ and LINK/. are the folder.
  const path = (followLink || /\/\.?$/.test(from)) && existsSync(named) ? String(realpathSync(named)) : named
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
  const isContent = isFolderHere && /(^|\/)\.$/.test(from)
  const [folder, name] = isInto ? [target, isContent ? "" : basename(named)] : [dirname(target), basename(target)]
  await caller.engine.put(at("containers", container, "/archive"), {
    query: { path: folder, noOverwriteDirNonDir: true, copyUIDGID: keepOwners ? true : undefined },
    body: packPath(path, name, sendOwners === true),
  })
}

/** Copies a file or folder out of a container; "-": its archive to standard output. */
export async function copyFrom(
  caller: Copier,
  container: string,
  { from, to, followLink }: CopyOptions & { readonly from: string; readonly to: string },
): Promise<void> {
  const stat = followLink ? await statIn(caller, container, from) : undefined
  const path = (stat && isLink(stat) && stat.linkTarget) || from
  const { signal } = new AbortController()
  const archive = caller.engine.stream(at("containers", container, "/archive"), { query: { path }, signal })
  if (to === "-") for await (const chunk of archive) caller.out(chunk)
  else {
    const target = `${resolve(caller.cwd, to)}${to.endsWith("/") ? "/" : ""}`
    const leftOut = await unpackTo(archive, target, { name: basename(from), isContent: /(^|\/)\.$/.test(from) })
    for (const name of leftOut) caller.err(`${JSON.stringify(name)} is left out: it is a device or a pipe\n`)
  }
}
