import { CliError } from "../../client/errors.ts"
import { defaultStateFolder } from "../../client/up-folder.ts"
import { shellWord } from "../../core/shell-word.ts"
import { bool, text, uint } from "../args/flag.ts"
import { command as declare, noArgs } from "../command.ts"

export const command = declare({
  usage: "[OPTIONS]",
  arity: noArgs,
  flags: {
    containers: bool("Run each node in a privileged container with its own Docker engine"),
    "base-image": text("With --containers: the image on which the nodes are built (default: Debian 13)"),
    managers: uint("Number of managers, 1 to 7 (default 3)"),
    workers: uint("Number of workers, up to 50 (default 2)"),
    engine: text("Docker engine that runs the nodes or their tasks: unix:///path, or sim: for simulated ones", {
      initial: "unix:///var/run/docker.sock",
    }),
    "state-dir": text("Directory of the cluster's state (default ~/.local/state/drydock/up)"),
  },
  examples: [
    ["drydock up --engine sim:", "Start three managers and two workers without Docker"],
    ["drydock up --managers 1 --workers 1", "Start two nodes on the local Docker engine"],
    ["drydock up --containers --workers 0", "Start three nodes that you can crash and cut off"],
    ["drydock down", "Stop and remove the cluster"],
  ],
  async run(cli, { flags, changed }) {
    const managers = flags.managers ?? 3
    if (managers < 1 || managers > 7) throw new CliError("--managers must be from 1 to 7", 125)
    const workers = flags.workers ?? 2
    if (workers > 50) throw new CliError("--workers must be at most 50", 125)
    if (flags["base-image"] && !flags.containers) throw new CliError("--base-image needs --containers", 125)
    const { StateFolder } = await import("./state.ts")
    const options = {
      folder: new StateFolder(flags["state-dir"] || defaultStateFolder(cli.env)),
      managers,
      workers,
      engine: flags.engine,
      where: flags["state-dir"] === "" ? "" : ` --state-dir ${shellWord(flags["state-dir"])}`,
      // Without a word of its size, what is there is what is wanted.
      sized: changed.has("managers") || changed.has("workers") || changed.has("engine"),
    }
    const { readContainerState } = await import("./containers/state.ts")
    if (!flags.containers && !readContainerState(options.folder)) return (await import("./up.ts")).up(cli, options)

    const { upInContainers } = await import("./containers/up.ts")
    const engine = changed.has("engine") ? flags.engine : ""
    await upInContainers(cli, { ...options, engine, baseImage: flags["base-image"] })
  },
})
