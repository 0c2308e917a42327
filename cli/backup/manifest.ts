// The manifest of a backup's folder, which says what the folder has and what it lacks. It is a stored format.

import { readFileSync, statSync } from "node:fs"
import { join, resolve } from "node:path"
import { Readable } from "node:stream"
import * as Result from "effect/Result"
import * as Schema from "effect/Schema"
import { CliError } from "../../client/errors.ts"
import { decodeText } from "../../compose/parse/text.ts"
import { type DataCopy, describeCopy } from "../../core/model/data/backup.ts"
import { shownLine } from "../../core/shown-text.ts"
import { messageOf } from "../../core/thrown.ts"
import { copyFields } from "../../nodes/protocol/backup.ts"
import type { Cli } from "../cli.ts"
import { replaceFile } from "../replace-file.ts"

export const manifestFile = "manifest.json"
export const stateFile = "swarm.backup"
export const manifestFormat = 1

/** The name of an archive. It has no slash, so that a manifest cannot name a file outside its folder. */
const ArchiveName = Schema.String.check(Schema.isPattern(/^\w[\w.@-]*\.tar$/))
const Time = Schema.String.check(Schema.isPattern(/^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(\.\d+)?Z$/))

const Manifest = Schema.Struct({
  Format: Schema.Literal(manifestFormat),
  /** When the backup began, by the cluster's clock. */
  StartedAt: Time,
  /** Set once the backup has run to its end, even if something is missing. */
  IsFinished: Schema.Boolean,
  /** What is wrong with the file of the swarm's state. */
  StateError: Schema.optional(Schema.String),
  Archives: Schema.Array(
    Schema.Struct({ File: ArchiveName, ...copyFields, Bytes: Schema.Finite, Paused_ms: Schema.Finite }),
  ),
  Skipped: Schema.Array(Schema.Struct(copyFields)),
  Missing: Schema.Array(Schema.Struct({ ...copyFields, Reason: Schema.String })),
})
export type Manifest = typeof Manifest.Type

export function writeManifest(cli: Cli, folder: string, manifest: Manifest): Promise<void> {
  // Encoding leaves out the fields that do not belong to the format.
  const text = `${JSON.stringify(Schema.encodeSync(Manifest)(manifest), undefined, 2)}\n`
  return replaceFile(cli, join(folder, manifestFile), Readable.from([Buffer.from(text)]))
}

/** Reads the manifest of a finished backup. Throws CliError for any other folder. */
export function readManifest(cli: Pick<Cli, "cwd">, folder: string): Manifest {
  const path = join(folder, manifestFile)
  const invalid = (reason: string): CliError => new CliError(shownLine(`${path} is not a valid manifest: ${reason}`))
  const bytes = Result.getOrThrowWith(
    Result.try(() => readFileSync(resolve(cli.cwd, path))),
    (error) => new CliError(`${folder} is not a folder that 'drydock backup' has written: ${messageOf(error)}`),
  )
  const value: { readonly Format?: unknown } | null = Result.getOrThrowWith(
    Result.try(() => JSON.parse(decodeText(bytes))),
    (error) => invalid(messageOf(error)),
  )
  if (Number(value?.Format) > manifestFormat)
    throw new CliError(`${folder} is from a later release of Drydock, so upgrade first`)

  const manifest = Result.getOrThrowWith(Schema.decodeUnknownResult(Manifest)(value), ({ message }) =>
    invalid(message.replace(/\s*\n\s*/g, " ")),
  )
  if (Number.isNaN(Date.parse(manifest.StartedAt))) throw invalid("StartedAt is no time")
  if (new Set(manifest.Archives.map(({ File }) => File)).size < manifest.Archives.length)
    throw invalid("it lists an archive twice")
  if (!manifest.IsFinished)
    throw new CliError(
      `${folder} is incomplete, because its backup was interrupted. Use another backup.\n` +
        `If there is none, 'drydock swarm restore' reads its ${stateFile}, and 'drydock volume import' each of its archives.`,
    )
  return manifest
}

/** The file with the swarm's state: the given one, or the one in a backup's folder. */
export function stateFileOf(cli: Pick<Cli, "cwd">, path: string): string {
  if (!Result.getOrUndefined(Result.try(() => statSync(resolve(cli.cwd, path)).isDirectory()))) return path
  readManifest(cli, path)
  return join(path, stateFile)
}

/** A copy in words, such as "volume shop_data of worker1". */
export const titleOf = ({ Name, Node }: Pick<DataCopy, "Name" | "Node">): string =>
  Node ? `${describeCopy(Name)} of ${Node}` : describeCopy(Name)

export const servicesOf = ({ Mounts }: DataCopy): ReadonlyArray<string> => [
  ...new Set(Mounts.map(({ Service }) => Service)),
]
