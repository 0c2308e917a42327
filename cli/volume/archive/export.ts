import { at } from "../../../client/engine-client.ts"
import { CliError, ConnectionError, ifAnswered } from "../../../client/errors.ts"
import { interruptible } from "../../../client/interruptible.ts"
import { needing } from "../../../client/missing-routes.ts"
import { findVolume, refusePath } from "../../../client/volumes.ts"
import { humanSize } from "../../../core/go/units.ts"
import { nanosToMillis } from "../../../core/instant.ts"
import { shownLine } from "../../../core/shown-text.ts"
import { block } from "../../../core/tar/tar-reader.ts"
import { checksumPrefix, factsIn, prologue_bytes } from "../../../core/tar/volume-archive.ts"
import { duration, text } from "../../args/flag.ts"
import type { Cli } from "../../cli.ts"
import { command as define, exactly } from "../../command.ts"
import { replaceFile } from "../../replace-file.ts"
import { TransferProgress } from "./progress.ts"

export const command = define({
  usage: "[OPTIONS] VOLUME",
  arity: exactly(1),
  flags: {
    "max-pause": duration("Fail rather than pause the volume's containers for longer (default 30s)"),
    node: text("Export the copy on this node, such as a diverged one (default: the volume's home)"),
    output: text("Write to a file, instead of STDOUT", { short: "o" }),
  },
  examples: [
    ["drydock volume export -o data.tar shop_data", "Save the data as it is at one instant, while its service runs"],
    ["drydock volume export shop_data | tar -tv", "List its files"],
  ],
  async run(cli, { flags, changed, args: [name = ""] }) {
    const path = flags.output === "-" ? "" : flags.output
    if (!path && cli.isTerminal)
      throw new CliError("an archive is not written to a terminal: use --output, or redirect it")
    await refusePath(cli, name)
    const { HostFolder, Home } = (await ifAnswered(findVolume(cli, name))) ?? {}
    const maxPauseMs = changed.has("max-pause") ? nanosToMillis(flags["max-pause"] ?? 0) : undefined
    const query = { maxPauseMs }
    const route = flags.node ? `/copies/${encodeURIComponent(flags.node)}/export` : "/export"
    const download = new Download(cli)

    download.progress.show(shownLine(`Taking a snapshot of ${name}`))
    await interruptible(cli, (signal) => {
      const archive = download.read(
        cli.engine.stream(at("drydock/volumes", name, route), { method: "POST", query, signal }),
      )
      return needing("archives", path ? replaceFile(cli, path, archive) : print(cli, archive))
    }).finally(() => download.progress.show(""))

    const { paused_ms, progress } = download
    const pause = paused_ms > 0 ? ` Its containers were paused for ${(paused_ms / 1_000).toFixed(1)} s.` : ""
    cli.err(`${shownLine(`Exported ${name} (${humanSize(progress.bytes, 3)}).${pause}`)}\n`)

    if (HostFolder === undefined) return
    const lack = `the archive lacks the files of ${HostFolder} on ${Home}, because ${name} only marks their node.`
    throw new CliError(shownLine(`${lack} 'drydock backup' saves that folder`))
  },
})

/** The size of an archive's ending: two empty blocks, padding up to a record of 128 blocks, and the checksum. */
const ending_bytes = (2 + 128 + 1) * block

/**
 * Writes an archive to standard output. Tar closes its input when it reads the empty blocks at the end. So these are
 * held back until the export is known to be complete, and a closed pipe is no failure after that.
 */
async function print(cli: Cli, archive: AsyncIterable<Uint8Array>): Promise<void> {
  let ending: Buffer = Buffer.alloc(0)
  for await (const bytes of archive) {
    const pending = Buffer.concat([ending, bytes])
    ending = pending.subarray(-ending_bytes)
    cli.out(pending.subarray(0, -ending_bytes))
    await cli.drained?.()
  }

  const contentEnd = ending.subarray(0, -block).findLastIndex((byte) => byte !== 0) + 1
  cli.out(ending.subarray(0, contentEnd))
  await cli.releaseReader?.()
  cli.out(ending.subarray(contentEnd))
}

const brokenOff = "the export broke off. The log of the volume's node may say why"

class Download {
  readonly progress: TransferProgress
  paused_ms = 0
  #head = ""
  #tail: Buffer = Buffer.alloc(0)

  constructor(cli: Cli) {
    this.progress = new TransferProgress(cli)
  }

  /** Throws unless the archive ends with its checksum, which the manager sends once the node has confirmed it. */
  async *read(response: AsyncIterable<Buffer>): AsyncGenerator<Buffer> {
    try {
      for await (const bytes of response) {
        this.#note(bytes)
        yield bytes
      }
    } catch (error) {
      throw error instanceof ConnectionError && this.#head ? new CliError(`${error.message}: ${brokenOff}`) : error
    }
    if (!this.#tail.toString("latin1").startsWith(checksumPrefix)) throw new CliError(brokenOff)
  }

  #note(bytes: Buffer): void {
    if (this.#head.length < prologue_bytes) {
      this.#head += bytes.toString("latin1", 0, prologue_bytes)
      const { size = 0, paused_ms = 0 } = factsIn(this.#head) ?? {}
      this.progress.total = size
      this.paused_ms = paused_ms
    }
    this.#tail = Buffer.concat([this.#tail, bytes.subarray(-block)]).subarray(-block)
    this.progress.advance(bytes.length)
  }
}
