// `drydock up -- COMMAND`: a cluster that lives as long as one command.

import { spawn } from "node:child_process"
import { once } from "node:events"
import { constants } from "node:os"
import { isatty } from "node:tty"
import { createSocketFolder } from "../../../client/connection/socket-folder.ts"
import { CliError } from "../../../client/errors.ts"
import { shellWord } from "../../../core/shell-word.ts"
import { messageOf } from "../../../core/thrown.ts"
import type { Cli } from "../../cli.ts"
import { withParts } from "../../written.ts"
import { down } from "../down.ts"
import { onEnd } from "../interrupts.ts"
import { drydockProgram } from "../process.ts"
import { StateFolder } from "../state.ts"
import { AnyManager } from "./any-manager.ts"
import { serveForwardedPorts } from "./forwarded-ports.ts"

interface Options {
  readonly command: ReadonlyArray<string>
  readonly names: ReadonlyArray<string>
  readonly start: (cli: Cli, folder: StateFolder) => Promise<void>
}

/** Runs a command with a temporary cluster, and returns its exit code. Only the command writes to standard output. */
export async function runWithCluster(caller: Cli, { command, names, start }: Options): Promise<number> {
  const path = createSocketFolder()
  if (path === undefined) throw new CliError("cannot create a temporary folder for the nodes' sockets")
  const folder = new StateFolder(path)
  const cli = withParts(caller, { out: () => {} })
  const dismiss = removeAtExit(folder)
  const managers = new AnyManager(folder, names)
  let closePorts = (): void => {}
  try {
    await start(cli, folder)
    await managers.listen()
    // Only plain daemons need their ports forwarded here. For nodes in containers, the relay does that.
    if (folder.read()) closePorts = await serveForwardedPorts(folder, managers.host)
    return await runCommand(cli, command, managers.host)
  } finally {
    // A second ctrl-C must not leave half of the cluster behind.
    const forget = onEnd(cli, () => {})
    closePorts()
    managers.close()
    await down(cli, folder, { volumes: true }).then(
      () => folder.remove(),
      (error: unknown) =>
        cli.err(`cleanup failed, run 'drydock down --volumes --state-dir ${shellWord(path)}': ${messageOf(error)}\n`),
    )
    dismiss()
    forget()
  }
}

/**
 * Starts a guard process that removes the cluster even if this process is killed. The guard waits for its standard
 * input to close. Returns a function that ends the guard.
 */
function removeAtExit({ path }: StateFolder): () => void {
  const { npm_lifecycle_event: _, ...env } = process.env
  const remove = [process.execPath, drydockProgram, "down", "--volumes", "--state-dir", path]
  const script = 'read -r line; exec "$@"'
  const guard = spawn("/bin/sh", ["-c", script, "sh", ...remove], {
    detached: true,
    env,
    stdio: ["pipe", "ignore", "ignore"],
  })
  return () => void guard.kill()
}

async function runCommand(cli: Cli, [program = "", ...args]: ReadonlyArray<string>, host: string): Promise<number> {
  // Drop the variables that would lead a client to another engine, or away from the socket.
  const kept = Object.entries(cli.env).filter(([name]) => !/^DOCKER_(CONTEXT|TLS|TLS_VERIFY|CERT_PATH)$/.test(name))
  const env = { ...Object.fromEntries(kept), DOCKER_HOST: host }
  // Listen first: a signal can come as soon as the command runs.
  const forget = onEnd(cli, (code) => {
    // A terminal sends its ctrl-C to the command too, and a second one would cut its teardown short.
    if (code !== 130 || ![0, 1, 2].some(isatty)) child.kill(code - 128)
  })
  const child = spawn(program, args, { cwd: cli.cwd, env, stdio: "inherit" })
  try {
    await once(child, "exit")
    return child.exitCode ?? 128 + constants.signals[child.signalCode ?? "SIGKILL"]
  } catch (error) {
    const isMissing = Object(error).code === "ENOENT"
    throw new CliError(`cannot run ${program}: ${isMissing ? "not found" : messageOf(error)}`, isMissing ? 127 : 126)
  } finally {
    forget()
  }
}
