import { CliError } from "../../client/errors.ts"
import { shellWord } from "../../core/shell-word.ts"
import { text, uint } from "../args/flag.ts"
import { command as declare, noArgs } from "../command.ts"

export const command = declare({
  usage: "[OPTIONS]",
  arity: noArgs,
  flags: {
    managers: uint("Number of managers, 1 to 7 (default 3)"),
    workers: uint("Number of workers, up to 50 (default 2)"),
    engine: text("Docker engine that all nodes share: unix:///path, or sim: for simulated ones", {
      initial: "unix:///var/run/docker.sock",
    }),
    "state-dir": text("Directory of the cluster's state (default ~/.local/state/drydock/up)"),
  },
  examples: [
    ["drydock up --engine sim:", "Start three managers and two workers without Docker"],
    ["drydock up --managers 1 --workers 1", "Start two nodes on the local Docker engine"],
    ["drydock down", "Stop and remove the cluster"],
  ],
  async run(cli, { flags, changed }) {
    const managers = flags.managers ?? 3
    if (managers < 1 || managers > 7) throw new CliError("--managers must be from 1 to 7", 125)
    const workers = flags.workers ?? 2
    if (workers > 50) throw new CliError("--workers must be at most 50", 125)
    const { up } = await import("./up.ts")
    const { defaultStateFolder, StateFolder } = await import("./state.ts")
    await up(cli, {
      folder: new StateFolder(flags["state-dir"] || defaultStateFolder(cli.env)),
      managers,
      workers,
      engine: flags.engine,
      where: flags["state-dir"] === "" ? "" : ` --state-dir ${shellWord(flags["state-dir"])}`,
      // Without a word of its size, what is there is what is wanted.
      sized: changed.has("managers") || changed.has("workers") || changed.has("engine"),
    })
  },
})
