import { existsSync, realpathSync } from "node:fs"
import { join } from "node:path"
import { defaultStateFolder, hasCluster, temporarySocket, upFolderOf } from "../../client/connection/up-folder.ts"
import { CliError } from "../../client/errors.ts"
import { shellWord } from "../../core/shell-word.ts"
import { bool, text } from "../args/flag.ts"
import type { Cli } from "../cli.ts"
import { command as declare, noArgs } from "../command.ts"
import { requireYes } from "../confirm.ts"

export const command = declare({
  usage: "[OPTIONS]",
  arity: noArgs,
  flags: {
    volumes: bool("Also remove the containers' volumes"),
    "state-dir": text("Directory of the cluster's state (default ~/.local/state/drydock/up)"),
  },
  examples: [["drydock down", "Stop the cluster and remove its containers"]],
  async run(cli, { flags }) {
    const { down } = await import("./down.ts")
    const { StateFolder } = await import("./state.ts")
    const folder = new StateFolder(flags["state-dir"] || defaultStateFolder(cli.env))
    if (!flags["state-dir"]) await checkChoice(cli, folder.path)
    await down(cli, folder, { volumes: flags.volumes })
  },
})

/**
 * Asks or refuses if DOCKER_HOST names another cluster than the one to remove. Unlike other commands, `down`
 * does not follow DOCKER_HOST.
 */
async function checkChoice(cli: Cli, folder: string): Promise<void> {
  const named = upFolderOf((cli.hostOption || cli.env.DOCKER_HOST)?.split(",")[0] ?? "")
  const exists = hasCluster(folder)
  if (named === undefined || (exists && realpathSync(named) === realpathSync(folder))) return

  // A test's teardown must not remove the cluster of whoever runs the test.
  if (exists && existsSync(join(named, `${temporarySocket}.sock`)))
    throw new CliError(
      `nothing was removed: DOCKER_HOST names a cluster that ends with its command. To remove the default cluster: drydock down --state-dir ${shellWord(folder)}`,
    )
  const warning = `Warning: this is about the default cluster, but DOCKER_HOST names another. To remove that one: drydock down --state-dir ${shellWord(named)}`
  if (exists) await requireYes(cli, warning)
  else cli.err(`${warning}\n`)
}
