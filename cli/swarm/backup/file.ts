import { createReadStream, statSync } from "node:fs"
import { resolve } from "node:path"
import { Readable } from "node:stream"
import { buffer } from "node:stream/consumers"
import { constants, createGunzip, gunzipSync } from "node:zlib"
import { Decrypter } from "age-encryption"
import * as Result from "effect/Result"
import { CliError } from "../../../client/errors.ts"
import { messageOf } from "../../../core/thrown.ts"
import { type Bytes, through, webStream } from "../../../nodes/daemon/files/backup-file.ts"
import { backupKind } from "../../../nodes/node/backup/format.ts"
import type { Cli } from "../../cli.ts"
import { readUserFile } from "./passphrase.ts"

const ageHead = Buffer.from("age-encryption.org/v1\n")

/** Whether a file that starts with these bytes may be a backup. Nothing more can be known about an encrypted file. */
export function startsLikeBackup(head: Buffer): boolean {
  if (head.subarray(0, ageHead.length).equals(ageHead)) return true
  const content = Result.try(() => gunzipSync(head, { finishFlush: constants.Z_SYNC_FLUSH }))
  return Result.isSuccess(content) && content.success.includes(`"Kind":"${backupKind}"`)
}

/** Returns a function that reads the backup from its start. `askPassphrase` is called only if the file is encrypted. */
export async function openBackup(cli: Cli, name: string, askPassphrase: () => Promise<string>): Promise<() => Bytes> {
  const path = resolve(cli.cwd, name)
  const isFile = Result.getOrUndefined(Result.try(() => statSync(path).isFile()))
  // A pipe can be read only once.
  const piped = isFile ? undefined : readUserFile(cli, name)
  const read = (): Bytes => (piped ? Readable.from([piped]) : createReadStream(path))
  const head =
    piped ??
    (await buffer(createReadStream(path, { end: ageHead.length })).catch((error: unknown) => {
      throw new CliError(`cannot read ${name}: ${messageOf(error)}`)
    }))

  const passphrase = head.subarray(0, ageHead.length).equals(ageHead) ? await askPassphrase() : undefined
  if (passphrase === "") throw new CliError(`${name} is encrypted: give its passphrase with --passphrase-file`)
  if (passphrase === undefined && (head[0] !== 0x1f || head[1] !== 0x8b))
    throw new CliError(`${name} is not a backup of a Drydock swarm`)
  return () => unpackBackup(name, read(), passphrase)
}

async function* unpackBackup(name: string, file: Bytes, passphrase: string | undefined): Bytes {
  try {
    yield* through(passphrase === undefined ? file : await decrypt(file, passphrase), createGunzip())
  } catch (error) {
    const isWrong = messageOf(error).includes("no identity matched")
    throw new CliError(
      isWrong ? `wrong passphrase for ${name}` : `${name} is incomplete or damaged: ${messageOf(error)}`,
    )
  }
}

function decrypt(file: Bytes, passphrase: string): Promise<Bytes> {
  const decrypter = new Decrypter()
  decrypter.addPassphrase(passphrase)
  return decrypter.decrypt(webStream(file))
}
