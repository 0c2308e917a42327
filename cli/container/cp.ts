import { CliError } from "../../client/errors.ts"
import { copyArchiveInto, copyFrom, copyInto, parsePlace } from "../../client/files/copy.ts"
import { withComposeHint } from "../../client/tasks/find-target.ts"
import { humanSize } from "../../core/go/units.ts"
import { bool } from "../args/flag.ts"
import { command as define, exactly } from "../command.ts"

export const command = define({
  usage: "[OPTIONS] CONTAINER:SRC_PATH DEST_PATH|-\n        drydock cp [OPTIONS] SRC_PATH|- CONTAINER:DEST_PATH",
  arity: exactly(2),
  flags: {
    archive: bool("Archive mode (copy all uid/gid information)", { short: "a" }),
    "follow-link": bool("Always follow symbol link in SRC_PATH", { short: "L" }),
    quiet: bool("Suppress progress output during copy, which is the default without a terminal", { short: "q" }),
  },
  examples: [["drydock cp CONTAINER:/var/log/app.log .", "Copy a file out of a container on this host"]],
  async run(cli, { flags, changed, args: [source = "", target = ""] }) {
    if (source === "") throw new CliError("source can not be empty")
    if (target === "") throw new CliError("destination can not be empty")
    const from = parsePlace(source)
    const to = parsePlace(target)
    let size = 0
    const options = {
      from: from.path,
      to: to.path,
      followLink: flags["follow-link"],
      keepOwners: flags.archive,
      sendOwners: true,
      onBytes: (count: number) => {
        size += count
      },
    }
    if (from.owner && to.owner) throw new CliError("copying between containers is not supported")
    const withHint = <A>(copy: Promise<A>) => withComposeHint(cli.engine, from.owner || to.owner || "", "cp", copy)
    if (from.owner) await withHint(copyFrom(cli, from.owner, options))
    else if (!to.owner) throw new CliError("must specify at least one container source")
    else if (source !== "-") await withHint(copyInto(cli, to.owner, options))
    else {
      const archive = await cli.stdin()
      size = archive.length
      await withHint(copyArchiveInto(cli, to.owner, { ...options, archive }))
    }
    const isQuiet = changed.has("quiet") ? flags.quiet : !cli.isTerminal
    if (!isQuiet && target !== "-") cli.err(`Successfully copied ${humanSize(size, 3)} to ${target}\n`)
  },
})
