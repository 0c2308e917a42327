import { isRemote } from "../../client/compose/images/bake.ts"
import { CliError } from "../../client/errors.ts"
import { addedDockerfile } from "../../client/files/added-dockerfile.ts"
import { isFolder, packContext } from "../../client/files/archive.ts"
import { isOnDrive, withSlashes } from "../../core/client-path.ts"
import { bytesOf } from "../../core/files/bytes.ts"
import { file as fileEntry } from "../../core/files/entry.ts"
import { existsSync, readFileSync, realpathSync } from "../../core/platform/files.ts"
import { relative, resolve } from "../../core/platform/path.ts"
import { pack } from "../../core/tar/tar.ts"
import type { Cli } from "../cli.ts"

/** What the classic builder builds from: an archive, or an address that the engine fetches. */
export interface BuildContext {
  readonly body?: unknown
  readonly remote?: string
  /** The Dockerfile's path in the context. Undefined for the default. */
  readonly dockerfile?: string | undefined
}

/** The name of a Dockerfile that is not part of the context. */
const addedName = ".dockerfile.drydock"

/** Prepares a build's context. `path` is a folder, a URL, or "-" for standard input. `file` is the value of --file. */
export async function buildContext(cli: Cli, path: string, file: string): Promise<BuildContext> {
  if (path === "-") return fromInput(cli, file)
  if (isRemote(path) && !existsSync(resolve(cli.cwd, path))) {
    if (file === "-") throw new CliError("a Dockerfile from standard input needs a folder as its context")
    return { remote: path, dockerfile: file || undefined }
  }
  if (!existsSync(resolve(cli.cwd, path))) throw cannotPrepare(`path ${JSON.stringify(path)} not found`)
  const folder = String(realpathSync(resolve(cli.cwd, path)))
  if (!isFolder(folder)) throw cannotPrepare(`path ${JSON.stringify(path)} not found`)

  const add = async (content: string): Promise<BuildContext> => ({
    body: await packContext(folder, { name: addedName, content }),
    dockerfile: addedName,
  })
  if (file === "-") return add(String(await cli.stdin()))

  const candidates =
    file === "" ? ["Dockerfile", "dockerfile"].map((name) => resolve(folder, name)) : [resolve(cli.cwd, file)]
  const found = candidates.find((candidate) => existsSync(candidate))
  if (found === undefined)
    throw cannotPrepare(
      `unable to evaluate symlinks in Dockerfile path: lstat ${candidates[0]}: no such file or directory`,
    )
  if (isFolder(found)) throw cannotPrepare(`${found} is a directory, not a Dockerfile`)

  const name = withSlashes(relative(folder, String(realpathSync(found))))
  if (name.startsWith("../") || isOnDrive(name)) return add(String(readFileSync(found, "utf8")))
  return { body: await packContext(folder, { name }), dockerfile: name }
}

const cannotPrepare = (reason: string): CliError => new CliError(`unable to prepare context: ${reason}`)

/** Reads the context from standard input: an archive, or a Dockerfile that needs no files. */
async function fromInput(cli: Cli, file: string): Promise<BuildContext> {
  if (file === "-") throw new CliError("invalid argument: can't use stdin for both build context and dockerfile")
  const input = await cli.stdin()
  if (isArchive(input)) return { body: input, dockerfile: file || undefined }
  if (file !== "") throw cannotPrepare("ambiguous Dockerfile source: both stdin and flag correspond to Dockerfiles")
  const files = addedDockerfile(addedName, String(input), undefined)
  return { body: pack(files.map(([name, text]) => [name, fileEntry(bytesOf(text))])), dockerfile: addedName }
}

/** The first bytes of gzip, bzip2, xz and zstd. */
const compressed = /^(1f8b08|425a68|fd377a585a00|28b52ffd)/

const isArchive = (bytes: Buffer): boolean =>
  compressed.test(bytes.toString("hex", 0, 6)) || bytes.toString("latin1", 257, 262) === "ustar"
