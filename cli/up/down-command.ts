import { defaultStateFolder } from "../../client/up-folder.ts"
import { bool, text } from "../args/flag.ts"
import { command as declare, noArgs } from "../command.ts"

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
    await down(cli, folder, { volumes: flags.volumes })
  },
})
