import { lstatSync, mkdirSync, realpathSync, rmSync, symlinkSync } from "node:fs"
import { join } from "node:path"
import { dockerConfig } from "../../client/connection/context.ts"
import { CliError } from "../../client/errors.ts"
import { messageOf } from "../../core/thrown.ts"
import { bool, text } from "../args/flag.ts"
import { command as declare, noArgs } from "../command.ts"
import { calledAs, pluginNames } from "./names.ts"

export const command = declare({
  usage: "[OPTIONS]",
  arity: noArgs,
  flags: {
    dir: text("Folder of docker's plugins (default ~/.docker/cli-plugins)"),
    remove: bool("Remove the plugins"),
  },
  examples: [
    ["drydock install-plugins", "Add 'docker rehearse' and 'docker drydock' for this user"],
    ["drydock install-plugins --dir /usr/local/lib/docker/cli-plugins", "Add them for all users"],
  ],
  async run(cli, { flags }) {
    const folder = flags.dir || join(dockerConfig(cli.env), "cli-plugins")
    const links = pluginNames.map((name) => join(folder, `docker-${name}`))
    try {
      const target = realpathSync(calledAs())
      const foreign = links.find((link) => lstatSync(link, { throwIfNoEntry: false })?.isSymbolicLink() === false)
      if (foreign !== undefined) throw new Error(`${foreign} is another program: remove it first`)
      mkdirSync(folder, { recursive: true })
      for (const link of links) {
        rmSync(link, { force: true })
        if (!flags.remove) symlinkSync(target, link)
        cli.out(`${flags.remove ? "Removed" : "Installed"} ${link}\n`)
      }
    } catch (error) {
      throw new CliError(messageOf(error))
    }
  },
})
