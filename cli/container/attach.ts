import { dockerSettings } from "../../client/compose/environment.ts"
import { inspectContainer, unless } from "../../client/compose/state.ts"
import { at } from "../../client/engine-client.ts"
import { CliError } from "../../client/errors.ts"
import { objectsOf, subscribe } from "../../client/stream.ts"
import type { Cli } from "../cli.ts"
import { converse } from "./converse.ts"

export interface AttachOptions {
  readonly isTerminal: boolean
  readonly isInteractive: boolean
  /** If set, signals end this command, and are not passed on to the container. */
  readonly keepsSignals?: boolean
  readonly detachKeys?: string
  /** Whether to start the container. That happens after attaching, so that no output is missed. */
  readonly starts?: boolean
  /** Whether the engine removes the container at its end. The command then waits for that. */
  readonly autoRemove?: boolean
}

/**
 * How long a container may still appear to run after its streams have closed, before the user is taken to have
 * detached. An engine may close them shortly before it reports the exit.
 */
const timeout_ms = 2000
const pause_ms = 50

/**
 * Connects a container's process to this command's console and signals. Throws CliError with its exit code, unless that
 * is 0.
 */
export async function attachTo(cli: Cli, id: string, options: AttachOptions): Promise<void> {
  const { engine } = cli
  const { isTerminal, isInteractive, starts, autoRemove } = options
  const query = {
    stream: 1,
    stdin: isInteractive ? 1 : undefined,
    stdout: 1,
    stderr: 1,
    detachKeys: options.detachKeys || dockerSettings(cli).detachKeys,
  }
  const stream = await engine.hijack(at("containers", id, "/attach"), { query })
  const left = new AbortController()
  let forget = (): void => {}
  try {
    const condition = autoRemove ? "removed" : starts ? "next-exit" : "not-running"
    const exit = await subscribe(engine, at("containers", id, "/wait"), {
      method: "POST",
      query: { condition },
      signal: left.signal,
    })
    const started = starts ? engine.post(at("containers", id, "/start")) : Promise.resolve()
    if (!options.keepsSignals) forget = forwardSignals(cli, id, started)
    await started
    await converse(cli, stream, { isTerminal, isInteractive, resize: at("containers", id, "/resize") })
    // The container keeps running after the detach keys, and for `attach` also after the end of the input.
    if (isInteractive && (isTerminal || !starts) && (await goesOn(cli, id))) return
    for await (const { StatusCode } of objectsOf<{ readonly StatusCode: number }>(exit))
      if (StatusCode !== 0) throw new CliError("", StatusCode)
  } finally {
    forget()
    left.abort()
    stream.destroy()
  }
}

async function goesOn(cli: Cli, id: string): Promise<boolean> {
  for (let waited = 0; waited < timeout_ms; waited += pause_ms) {
    if ((await unless([404], inspectContainer(cli, id)))?.State.Status !== "running") return false
    await cli.sleep(pause_ms)
  }
  return true
}

/** Passes this command's signals on to a container, until the returned function is called. */
function forwardSignals(cli: Cli, id: string, started: Promise<void>): () => void {
  const send = (signal: string) =>
    void started.then(() => cli.engine.post(at("containers", id, "/kill"), { query: { signal } })).catch(() => {})
  const forgetSignals = cli.signals?.on(["SIGINT", "SIGTERM", "SIGHUP", "SIGQUIT", "SIGUSR1", "SIGUSR2"], send)
  const forgetInterrupt = cli.onInterrupt(() => forgetSignals ?? send("SIGINT"))
  return () => {
    forgetSignals?.()
    forgetInterrupt()
  }
}
