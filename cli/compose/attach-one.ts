import { bool, int, text } from "../args/flag.ts"
import { at } from "../client/engine-client.ts"
import { command as define, exactly } from "../command.ts"
import { converse } from "../container/converse.ts"
import { CliError } from "../errors.ts"
import { openNamed } from "./open.ts"
import { projectFlags } from "./project.ts"
import { containerOf } from "./state.ts"

interface Inspected {
  readonly Config: { readonly Tty: boolean; readonly OpenStdin: boolean }
  readonly State: { readonly Running: boolean; readonly ExitCode: number }
}

/** An engine may close the streams of a container shortly before it says that it has ended. */
const patience_ms = 500
const pause_ms = 50

export const command = define({
  usage: "[OPTIONS] SERVICE",
  arity: exactly(1),
  flags: {
    "detach-keys": text("Override the key sequence for detaching from a container."),
    index: int("index of the container if service has multiple replicas."),
    "no-stdin": bool("Do not attach STDIN"),
    "sig-proxy": bool("Proxy all received signals to the process", { initial: true }),
    ...projectFlags,
  },
  examples: [["drydock compose attach web", "Type at the process of a service, and see what it writes"]],
  async run(cli, { flags, args: [service = ""] }) {
    const { engine } = cli
    const { project } = await openNamed(cli, flags)
    const { Id } = await containerOf(cli, project.name, service, flags.index)
    const look = () => engine.get<Inspected>(at("containers", Id, "/json"))
    const { Config } = await look()
    const isInteractive = !flags["no-stdin"] && Config.OpenStdin
    const query = {
      ...{ stream: 1, stdin: isInteractive ? 1 : undefined, stdout: 1, stderr: 1 },
      detachKeys: flags["detach-keys"] || undefined,
    }
    const stream = await engine.hijack(at("containers", Id, "/attach"), { query })
    const forget = cli.onInterrupt(() => {
      if (!flags["sig-proxy"]) stream.destroy()
      else engine.post(at("containers", Id, "/kill"), { query: { signal: "SIGINT" } }).catch(() => {})
    })
    try {
      await converse(cli, stream, { isTerminal: Config.Tty, isInteractive, resize: at("containers", Id, "/resize") })
    } finally {
      forget()
    }
    let { State } = await look()
    for (let waited = 0; State.Running && waited < patience_ms; waited += pause_ms) {
      await cli.sleep(pause_ms)
      State = (await look()).State
    }
    // Whoever detaches leaves it running.
    if (!State.Running && State.ExitCode !== 0) throw new CliError("", State.ExitCode)
  },
})
