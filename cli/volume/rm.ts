import * as api from "../../client/api/index.ts"
import { at } from "../../client/engine-client.ts"
import { CliError, forEach, ifAnswered, isNotFound } from "../../client/errors.ts"
import { findVolume } from "../../client/volumes.ts"
import { shownLine } from "../../core/shown-text.ts"
import { messageOf } from "../../core/thrown.ts"
import { bool } from "../args/flag.ts"
import type { Cli } from "../cli.ts"
import { atLeast, command as define } from "../command.ts"

export const command = define({
  usage: "[OPTIONS] VOLUME [VOLUME...]",
  arity: atLeast(1),
  flags: { force: bool("Force the removal of one or more volumes", { short: "f" }) },
  examples: [["drydock volume rm data", "Remove an unused volume"]],
  run: (cli, { flags, args }) =>
    forEach(args, async (name) => {
      try {
        await cli.engine.delete(at("volumes", name), { query: { force: flags.force ? 1 : undefined } })
      } catch (error) {
        const node = isNotFound(error) && (await ifAnswered(otherNodeWith(cli, name)))
        if (!node) throw error
        const advice = `${name} is on ${node}. To remove it, run this command on that node`
        throw new CliError(`${messageOf(error)}\n${shownLine(advice)}`)
      }
      cli.out(`${name}\n`)
    }),
})

/**
 * Returns the other node that has a volume, but only if the volume is unused and has no copies. A user who means to
 * remove a copy must not be sent to the data itself.
 */
async function otherNodeWith(cli: Cli, name: string): Promise<string | undefined> {
  const volume = await findVolume(cli, name)
  if (!volume || volume.IsMissing || volume.Services.length > 0 || volume.Copies.length > 0) return undefined
  return volume.HomeID === (await api.getInfo(cli.engine)).Swarm?.NodeID ? undefined : volume.Home
}
