import { closeSync, lstatSync, openSync, readSync } from "node:fs"
import { resolve } from "node:path"
import * as Result from "effect/Result"
import { CliError, ResponseError } from "../../../client/errors.ts"
import { interruptible } from "../../../client/interruptible.ts"
import { explainMissingRoute } from "../../../client/missing-routes.ts"
import { shownLine } from "../../../core/shown-text.ts"
import { messageOf } from "../../../core/thrown.ts"
import { packBackup } from "../../../nodes/daemon/files/backup-file.ts"
import { type BackupHeader, stateFormat } from "../../../nodes/node/backup/format.ts"
import { bool } from "../../args/flag.ts"
import type { Cli } from "../../cli.ts"
import { command as define, exactly, type Input } from "../../command.ts"
import { replaceFile } from "../../replace-file.ts"
import { counted } from "../../watch/words.ts"
import { type BackupPart, bytesOf, partsOf } from "./contents.ts"
import { startsLikeBackup } from "./file.ts"
import { passphraseFlag, passphraseIn, randomPassphrase } from "./passphrase.ts"

/** The flags that say how a swarm's state is encrypted. */
export const encryptionFlags = {
  "no-encrypt": bool("Do not encrypt the swarm's state, which contains all secrets and the root key"),
  "passphrase-file": passphraseFlag,
}

/** The passphrase of a backup. A random one has to be shown to the user. */
export type Passphrase = { readonly text: string; readonly isRandom: boolean } | undefined

export const command = define({
  usage: "[OPTIONS] FILE",
  arity: exactly(1),
  flags: {
    force: bool("Back up this manager's state without a quorum; it may lack the latest changes"),
    ...encryptionFlags,
  },
  examples: [
    ["drydock swarm backup swarm.backup", "Encrypt with a new passphrase, and print it"],
    [
      "drydock swarm backup --passphrase-file /root/passphrase swarm.backup",
      "Use your own passphrase, as in a cron job",
    ],
  ],
  async run(cli, input) {
    const [path = ""] = input.args
    const passphrase = await choosePassphrase(cli, input)
    checkTarget(cli, path)

    const summary: Summary = { lacking: [], inUse: [] }
    await interruptible(cli, async (signal) =>
      Object.assign(summary, await saveState(cli, path, passphrase, { force: input.flags.force, signal })),
    )
    report(cli, path, summary)
    showPassphrase(cli, passphrase, "the file")
    if (summary.inUse.length > 0) throw incomplete(path, summary.inUse)
  },
})

export async function choosePassphrase(
  cli: Cli,
  { flags, changed }: Input<typeof encryptionFlags>,
): Promise<Passphrase> {
  if (flags["no-encrypt"] && changed.has("passphrase-file"))
    throw new CliError("--no-encrypt and --passphrase-file cannot be used together")
  const own = await passphraseIn(cli, flags["passphrase-file"], changed.has("passphrase-file"))
  return flags["no-encrypt"] ? undefined : { text: own ?? randomPassphrase(), isRandom: own === undefined }
}

/** Prints a random passphrase, or warns that there is none. `file` names the file with the state. */
export function showPassphrase(cli: Cli, passphrase: Passphrase, file: string): void {
  if (passphrase === undefined)
    cli.err(`Warning: ${file} is not encrypted. Whoever reads it can take over the swarm.\n`)
  else if (passphrase.isRandom)
    cli.out(`\nYou need this passphrase to restore it. It is not stored anywhere:\n\n    ${passphrase.text}\n`)
}

/** Writes the swarm's state and its shipped images to a file. */
export async function saveState(
  cli: Cli,
  path: string,
  passphrase: Passphrase,
  { force, signal }: { readonly force: boolean; readonly signal: AbortSignal },
): Promise<Summary> {
  const summary: Summary = { lacking: [], inUse: [] }
  const backup = summarized(partsOf("the backup", download(cli, force, signal)), summary)
  await replaceFile(cli, path, packBackup(backup, passphrase))
  return summary
}

/**
 * Checks that the backup may be written to this path. The file is replaced by renaming, which must not happen to a
 * device, a link or a file such as the passphrase's.
 */
function checkTarget(cli: Cli, path: string): void {
  if (path === "" || path === "-") throw new CliError("name a file: a backup is not written to standard output")
  const existing = Result.getOrUndefined(Result.try(() => lstatSync(resolve(cli.cwd, path))))
  if (existing && !existing.isFile()) throw new CliError(`cannot write ${path}: it is not a regular file`)
  if (existing === undefined || existing.size === 0) return
  const head = Result.try(() => readHead(resolve(cli.cwd, path)))
  if (Result.isFailure(head)) throw new CliError(`cannot write ${path}: ${messageOf(head.failure)}`)
  if (!startsLikeBackup(head.success)) throw new CliError(`cannot write ${path}: it exists, and is not a backup`)
}

function readHead(path: string): Buffer {
  const head = Buffer.alloc(4_096)
  const file = openSync(path, "r")
  try {
    return head.subarray(0, readSync(file, head))
  } finally {
    closeSync(file)
  }
}

async function* download(cli: Cli, force: boolean, signal: AbortSignal): AsyncGenerator<Buffer> {
  const query = { force: force ? 1 : undefined }
  try {
    yield* cli.engine.stream("/drydock/backup", { method: "POST", query, signal })
  } catch (error) {
    if (!(error instanceof ResponseError && /does not have a leader|deadline exceeded/.test(error.message)))
      throw explainMissingRoute("backups", error)
    throw new CliError(`${error.message}\n'drydock swarm backup --force FILE' saves this manager's state as it is.`)
  }
}

interface Summary {
  header?: BackupHeader
  lacking: ReadonlyArray<string>
  /** The lacking images that services run. */
  inUse: ReadonlyArray<string>
}

async function* summarized(parts: AsyncIterable<BackupPart>, summary: Summary): AsyncGenerator<Uint8Array> {
  for await (const part of parts) {
    if (part.type === "state") summary.header = part.header
    if (part.type === "end") {
      summary.lacking = part.header.Lacking
      summary.inUse = part.header.InUse ?? []
    }
    yield* bytesOf(part)
  }
}

const incomplete = (path: string, images: ReadonlyArray<string>): CliError =>
  new CliError(
    [
      ...images.map(
        (image) =>
          `the backup lacks ${shownLine(image)}, which a service runs: no reachable manager has all its layers`,
      ),
      `The rest is saved in ${path}. Start the managers that are down, or deploy that service again.`,
    ].join("\n"),
  )

function report(cli: Cli, path: string, { header, lacking, inUse }: Summary): void {
  const { Nodes = 0, Services = 0, Images = 0, Format } = header ?? {}
  cli.out(`Backed up ${counted(Nodes, "node")} and ${counted(Services, "service")} to ${path}.\n`)
  cli.out(
    "The backup has the swarm's state, secrets and root key. To save the data in volumes too, use 'drydock backup'.\n",
  )
  if (Images === 0) return

  const images = counted(Images - lacking.length, "shipped image")
  if (Format === stateFormat)
    cli.err(`Warning: it lacks the layers of ${images}. Upgrade this manager to include them.\n`)
  else cli.out(`It includes the layers of ${images}.\n`)
  for (const image of lacking.filter((name) => !inUse.includes(name)))
    cli.err(`Warning: it lacks ${shownLine(image)}: no reachable manager has all its layers.\n`)
}
