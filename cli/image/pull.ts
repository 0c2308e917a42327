import { CliError } from "../../client/errors.ts"
import { splitTag } from "../../client/image-names.ts"
import { fullName, pull } from "../../client/pull.ts"
import type { ProgressMessage } from "../../client/stream.ts"
import { humanSize } from "../../core/go/units.ts"
import { shownLine } from "../../core/shown-text.ts"
import { bool, text } from "../args/flag.ts"
import { command as define, exactly } from "../command.ts"
import { drawn } from "../written.ts"

export const command = define({
  usage: "[OPTIONS] NAME[:TAG|@DIGEST]",
  arity: exactly(1),
  flags: {
    "all-tags": bool("Download all tagged images in the repository", { short: "a" }),
    platform: text("Set platform if server is multi-platform capable"),
    quiet: bool("Suppress verbose output", { short: "q" }),
  },
  examples: [["drydock pull nginx:alpine", "Pull an image to a node before its tasks need it"]],
  async run(cli, { flags, args: [name = ""] }) {
    const { imageReferenceError } = await import("../../nodes/manager/controlapi/image-reference.ts")
    const invalid = imageReferenceError(name)
    if (invalid !== undefined) throw new CliError(invalid)
    const digest = name.includes("@")
    const tag = splitTag(name.split("@")[0] ?? "")[1]
    const isBare = !digest && tag === undefined
    if (flags["all-tags"] && !isBare) throw new CliError("tag can't be used with --all-tags/-a")
    const isDefault = isBare && !flags["all-tags"]
    if (isDefault && !flags.quiet) cli.out("Using default tag: latest\n")
    const reference = fullName(isDefault ? `${name}:latest` : name)
    const show = cli.isTerminal ? onTerminal() : plainLine
    await pull(cli, reference, name, {
      platform: flags.platform,
      onProgress: (message) => {
        if (!flags.quiet) cli.out(drawn(show(message)))
      },
    })
    cli.out(`${reference}\n`)
  },
})

const shown = ({ id = "", status = "" }: ProgressMessage): string => shownLine(`${id === "" ? "" : `${id}: `}${status}`)

/** Where nothing can be drawn again, how far it is is left out. */
const plainLine = (message: ProgressMessage): string =>
  (message.progressDetail?.current ?? 0) > 0 || (message.progressDetail?.total ?? 0) > 0 ? "" : `${shown(message)}\n`

/** Each layer keeps its line. */
function onTerminal(): (message: ProgressMessage) => string {
  const rows: string[] = []
  return (message) => {
    const { id = "", progressDetail } = message
    if (id === "" || progressDetail === undefined) {
      rows.length = 0
      return `${shown(message)}\n`
    }
    const isNew = !rows.includes(id)
    if (isNew) rows.push(id)
    const up = rows.length - rows.indexOf(id)
    const text = `${shown(message)} ${message.progress === undefined ? progressBar(progressDetail) : shownLine(message.progress)}`
    return `${isNew ? "\n" : ""}\u001b[${up}A\u001b[2K\r${text}\r\u001b[${up}B`
  }
}

const width = 50

/** A progress bar like those of engines before Docker 29: "[=====>       ]  1.2MB/12MB". Empty without counts. */
export function progressBar({
  current = 0,
  total = 0,
}: {
  readonly current?: number
  readonly total?: number
}): string {
  if (current <= 0 && total <= 0) return ""
  const done = humanSize(current).padStart(8)
  if (total <= 0 || current > total) return done
  const filled = Math.floor((width * current) / total)
  return `[${"=".repeat(filled)}>${" ".repeat(width - filled)}] ${done}/${humanSize(total)}`
}
