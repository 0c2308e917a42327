import { open } from "node:fs/promises"
import { resolve } from "node:path"
import { Readable } from "node:stream"
import { CliError } from "../../../client/errors.ts"
import { nodeReference } from "../../../client/node-reference.ts"
import { importArchive } from "../../../client/volumes.ts"
import { shellWord } from "../../../core/shell-word.ts"
import { messageOf } from "../../../core/thrown.ts"
import { text } from "../../args/flag.ts"
import type { Cli } from "../../cli.ts"
import { command as define, exactly } from "../../command.ts"
import { openTar } from "./plain-tar.ts"
import { TransferProgress } from "./progress.ts"

/**
 * The command that packs a folder. Without the variable and the option, a Mac's tar adds "._" files and Apple's
 * attributes.
 */
const packCommand = (folder: string): string => `COPYFILE_DISABLE=1 tar --no-xattrs -cf - -C ${shellWord(folder)} .`

export const command = define({
  usage: "[OPTIONS] VOLUME",
  arity: exactly(1),
  flags: {
    input: text("Read from a tar or tar.gz archive, instead of STDIN", { short: "i" }),
    node: text("The node that gets the data; default: its home, or a node that its services can use"),
  },
  examples: [
    [
      "drydock volume import -i data.tar shop_data",
      "Restart its services on the archive's files, and keep the old ones",
    ],
    [`${packCommand("uploads")} | drydock volume import shop_uploads`, "Fill a volume before its service is deployed"],
  ],
  async run(cli, { flags, args: [name = ""] }) {
    const path = flags.input === "-" ? "" : flags.input
    if (!path && cli.console?.isTerminal) throw new CliError("name an archive with --input, or redirect one to STDIN")
    const node = flags.node ? await nodeReference(cli.engine, flags.node) : undefined
    const progress = new TransferProgress(cli)
    const source = path
      ? await openFile(cli, path, progress)
      : (cli.console?.open(false) ?? Readable.from([await cli.stdin()]))

    async function* counted(): AsyncGenerator<Uint8Array> {
      for await (const bytes of source) {
        progress.advance(bytes.length)
        yield bytes
      }
      progress.show("Waiting for the node")
    }
    const imported = openTar(counted()).then((tar) =>
      importArchive(cli, name, Readable.from(tar, { objectMode: false }), node),
    )
    const report = await imported.finally(() => {
      progress.show("")
      if (path) source.destroy()
      else cli.console?.close()
    })
    cli.out(report)
  },
})

async function openFile(cli: Cli, path: string, progress: TransferProgress): Promise<Readable> {
  const file = await open(resolve(cli.cwd, path)).catch((error: unknown) => {
    throw new CliError(`cannot read ${path}: ${messageOf(error)}`)
  })
  const stats = await file.stat()
  if (stats.isDirectory()) {
    await file.close()
    throw new CliError(`${path} is a folder. To import its files: ${packCommand(path)} | drydock volume import VOLUME`)
  }
  progress.total = stats.size
  return file.createReadStream()
}
