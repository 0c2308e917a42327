import { assignments, dockerSettings } from "../../../client/compose/environment.ts"
import { requestOf } from "../../../client/compose/perform.ts"
import { containerOf, inspectContainer } from "../../../client/compose/state.ts"
import { CliError } from "../../../client/errors.ts"
import { bool, int, list, text } from "../../args/flag.ts"
import { atLeast, exactly } from "../../command.ts"
import { attachTo } from "../../container/attach.ts"
import { runOnConsole } from "../../container/converse.ts"
import { runInTaskOnConsole } from "../../container/exec.ts"
import { composeCommand, hidden } from "../command.ts"
import { findDeployed } from "../deployed/find.ts"
import { runningTasks } from "../deployed/tasks.ts"
import { openNamed, openOnEngine } from "../open.ts"

export const exec = composeCommand({
  usage: "[OPTIONS] SERVICE COMMAND [ARGS...]",
  arity: atLeast(0),
  interspersed: false,
  flags: {
    detach: bool("Detached mode: Run command in the background", { short: "d" }),
    env: list("Set environment variables", { short: "e" }),
    index: int("Index of the container if service has multiple replicas"),
    "no-tty": bool("Disable pseudo-TTY allocation. By default 'docker compose exec' allocates a TTY.", { short: "T" }),
    "no-TTY": hidden(bool("The same as --no-tty")),
    interactive: hidden(bool("Keep STDIN open even if not attached", { short: "i", initial: true })),
    tty: hidden(bool("Allocate a pseudo-TTY", { short: "t" })),
    privileged: bool("Give extended privileges to the process"),
    user: text("Run the command as this user", { short: "u" }),
    workdir: text("Path to workdir directory for this command", { short: "w" }),
  },
  examples: [["drydock compose exec web sh", "Open a shell in a service's container"]],
  async run(cli, { flags, args }) {
    const [service = "", ...Cmd] = args
    if (Cmd.length === 0) throw new CliError(`requires at least 2 arg(s), only received ${args.length}`)

    const opened = await openNamed(cli, flags)
    const { project, env, progress } = opened
    const deployed = await findDeployed(cli, opened)
    const id = deployed
      ? (await runningTasks(cli, deployed, service, flags.index))[0].ID
      : (await containerOf(cli, project.name, service, flags.index)).Id
    if (progress.isDry) return

    const request = {
      ...requestOf({
        command: Cmd,
        environment: assignments(flags.env, env),
        user: flags.user,
        working_dir: flags.workdir,
        privileged: flags.privileged,
      }),
      DetachKeys: dockerSettings(cli).detachKeys,
      Tty: !flags["no-tty"] && !flags["no-TTY"] && !flags.detach && cli.isTerminal && cli.console?.isTerminal === true,
    }
    const code = deployed
      ? await runInTaskOnConsole(cli, id, request, flags)
      : await runOnConsole(cli, id, request, { detach: flags.detach, isInteractive: flags.interactive })
    if (code !== 0) throw new CliError("", code)
  },
})

export const attach = composeCommand({
  usage: "[OPTIONS] SERVICE",
  arity: exactly(1),
  flags: {
    "detach-keys": text("Override the key sequence for detaching from a container."),
    index: int("index of the container if service has multiple replicas."),
    "no-stdin": bool("Do not attach STDIN"),
    "sig-proxy": bool("Proxy all received signals to the process", { initial: true }),
  },
  examples: [["drydock compose attach web", "Attach to a service's input and output"]],
  async run(cli, { flags, args: [service = ""] }) {
    const { project } = await openOnEngine(cli, flags)
    const { Id } = await containerOf(cli, project.name, service, flags.index)
    const { Config } = await inspectContainer(cli, Id)
    await attachTo(cli, Id, {
      isTerminal: Config.Tty === true,
      isInteractive: !flags["no-stdin"] && Config.OpenStdin === true,
      keepsSignals: !flags["sig-proxy"],
      detachKeys: flags["detach-keys"],
    })
  },
})
