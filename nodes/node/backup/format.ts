import * as Result from "effect/Result"
import * as Schema from "effect/Schema"
import { type Answer, refuse } from "../../../core/errors.ts"
import { jsonOr } from "../../../core/unexpected.ts"
import { drydockVersion } from "../../../core/version.ts"

/*
 * A backup is one line of JSON, the header, followed by a snapshot of the store (core/store/snapshot.ts). Format 2 goes
 * on with the gzipped chunks of shipped images, each after a line of JSON, and ends with one more line. The command
 * line compresses and encrypts it.
 */

/**
 * The newest format of backups. A change that the previous release cannot read needs the next number, and an example in
 * test/releases/.
 */
export const backupFormat = 2

/** The format of a backup without layers. */
export const stateFormat = 1

export const backupKind = "drydock backup"

const Identification = Schema.Struct({ Kind: Schema.Literal(backupKind), Format: Schema.Int, Release: Schema.String })

export const BackupHeader = Schema.Struct({
  ...Identification.fields,
  ClusterID: Schema.String,
  CreatedAt: Schema.String,
  Nodes: Schema.Int,
  Services: Schema.Int,
  /** The number of shipped images. Format 1 does not contain their layers. */
  Images: Schema.optionalKey(Schema.Int),
  /** The size of the snapshot, by which a backup that was cut short is recognised. */
  Bytes: Schema.Int,
})
export interface BackupHeader extends Schema.Schema.Type<typeof BackupHeader> {}

export const ChunkHeader = Schema.Struct({
  Hash: Schema.String.check(Schema.isPattern(/^[0-9a-f]{64}$/)),
  Images: Schema.Array(Schema.String),
  Bytes: Schema.Int,
})
export type ChunkHeader = typeof ChunkHeader.Type

/**
 * The last line of a backup with layers. `Lacking` lists the images of which some chunk was on no reachable manager,
 * and `InUse` those of them that a service runs.
 */
export const LayersEnd = Schema.Struct({
  Lacking: Schema.Array(Schema.String),
  InUse: Schema.optionalKey(Schema.Array(Schema.String)),
})
export type LayersEnd = typeof LayersEnd.Type

export interface Backup {
  readonly header: BackupHeader
  readonly snapshot: Uint8Array
}

const header_bytes_max = 4_096
const newline = 0x0a

export const encodeHeader = (header: BackupHeader | ChunkHeader | LayersEnd): Uint8Array =>
  new TextEncoder().encode(`${JSON.stringify(header)}\n`)

const damaged = "the backup is incomplete or damaged"

export function parseHeader(header: unknown): Answer<BackupHeader> {
  if (!Schema.is(Identification)(header)) return refuse(400, "this is not a backup of a Drydock swarm")
  if (header.Format > backupFormat) return refuse(400, newerBackup(header.Release))
  return Schema.is(BackupHeader)(header) ? Result.succeed(header) : refuse(400, damaged)
}

/** Reads a backup without its chunks. The client uploads those once the manager runs. */
export function parseBackup(bytes: Uint8Array): Answer<Backup> {
  const end = bytes.subarray(0, header_bytes_max).indexOf(newline)
  const text = new TextDecoder().decode(bytes.subarray(0, Math.max(0, end)))
  const snapshot = bytes.subarray(end + 1)
  return Result.flatMap(parseHeader(jsonOr(text)), (header) =>
    header.Bytes === snapshot.length ? Result.succeed({ header, snapshot }) : refuse(400, damaged),
  )
}

export const newerBackup = (release: string): string =>
  `the backup was made by Drydock ${release}, and this is ${drydockVersion}: restore it with ${release} or later`
