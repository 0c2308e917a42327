import { defaultStateFolder } from "../../client/connection/up-folder.ts"
import { CliError } from "../../client/errors.ts"
import { shellWord } from "../../core/shell-word.ts"
import { bool, text, uint } from "../args/flag.ts"
import type { Cli } from "../cli.ts"
import { command as declare } from "../command.ts"
import type { UpOptions } from "./up.ts"

export const command = declare({
  usage: "[OPTIONS] [-- COMMAND [ARG...]]",
  arity: { min: 0 },
  interspersed: false,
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
    ["drydock up --containers -- pytest", "Give one command a cluster of its own, and remove that afterwards"],
    ["drydock down", "Stop and remove the cluster"],
  ],
  async run(cli, { flags, changed, args, hasDashes }) {
    if (args.length > 0 && !hasDashes)
      throw new CliError("'drydock up' starts a cluster, and takes a command only after --. See 'drydock up --help'")
    // With an unset variable, `up -- $TESTS` would pass without a test, and leave a cluster.
    if (hasDashes && !args[0]) throw new CliError("the command after -- is empty", 125)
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
      // If no size is given, an existing cluster is accepted as it is.
      sized: changed.has("managers") || changed.has("workers") || changed.has("engine"),
    }
    async function start(caller: Cli, chosen: UpOptions): Promise<void> {
      const { readContainerState } = await import("./containers/state.ts")
      if (!flags.containers && !readContainerState(chosen.folder)) return (await import("./up.ts")).up(caller, chosen)

      const { upInContainers } = await import("./containers/up.ts")
      const engine = changed.has("engine") ? flags.engine : ""
      await upInContainers(caller, { ...chosen, engine, baseImage: flags["base-image"] })
    }
    if (args.length === 0) return start(cli, options)

    if (!flags.containers && !flags.engine.startsWith("sim:"))
      throw new CliError(
        "a command needs --containers or --engine sim:, so that its cluster cannot share your volumes",
        125,
      )
    if (flags["state-dir"]) throw new CliError("a command gets a temporary cluster, which has no --state-dir", 125)
    const { runWithCluster } = await import("./temporary/run.ts")
    const exitCode = await runWithCluster(cli, {
      command: args,
      names: (await import("./up.ts")).machinesOf(options).map(({ name }) => name),
      start: (caller, folder) =>
        start(caller, { ...options, folder, where: ` --state-dir ${shellWord(folder.path)}`, isTemporary: true }),
    })
    if (exitCode !== 0) throw new CliError("", exitCode)
  },
})
