import * as api from "../../client/api/index.ts"
import { at, type Query } from "../../client/engine-client.ts"
import { CliError, forEach, isNotFound } from "../../client/errors.ts"
import { withComposeHint } from "../../client/tasks/find-target.ts"
import { stoppedReplicaAdvice } from "../../core/model/lifecycle.ts"
import { messageOf } from "../../core/thrown.ts"
import { bool, int, text } from "../args/flag.ts"
import type { Cli } from "../cli.ts"
import { atLeast, command as define } from "../command.ts"
import { attachTo } from "./attach.ts"

/**
 * Runs an action for all names in parallel, and prints the successful names in order. Errors are reported together at
 * the end; ignored ones are printed but do not count as failures.
 */
async function forEachName(
  cli: Cli,
  names: ReadonlyArray<string>,
  act: (name: string) => Promise<unknown>,
  isIgnored: (error: CliError) => boolean = () => false,
): Promise<void> {
  const results = await Promise.allSettled(names.map(act))
  const errors: string[] = []
  results.forEach((result, i) => {
    if (result.status === "fulfilled") cli.out(`${names[i]}\n`)
    else if (!(result.reason instanceof CliError)) throw result.reason
    else if (isIgnored(result.reason)) cli.err(`${result.reason.message}\n`)
    else errors.push(messageOf(result.reason))
  })
  if (errors.length > 0) throw new CliError(errors.join("\n"))
}

/** Options of `container stop` and `container restart`. */
const stopFlags = {
  signal: text("Signal to send to the container", { short: "s" }),
  timeout: { ...int("Seconds to wait before killing the container"), short: "t" },
  time: { ...int("Seconds to wait before killing the container (deprecated: use --timeout)"), hidden: true },
}

interface StopOptions {
  readonly signal: string
  readonly timeout: number | undefined
  readonly time: number | undefined
}

/** Query for the stop options. */
function stopQuery(cli: Cli, { signal, timeout, time }: StopOptions): Query {
  if (time !== undefined) cli.err("Flag --time has been deprecated, use --timeout instead\n")
  if (timeout !== undefined && time !== undefined)
    throw new CliError("conflicting options: cannot specify both --timeout and --time")
  return { signal: signal === "" ? undefined : signal, t: timeout ?? time }
}

export const start = define({
  usage: "[OPTIONS] CONTAINER [CONTAINER...]",
  arity: atLeast(1),
  flags: {
    attach: bool("Attach STDOUT/STDERR and forward signals", { short: "a" }),
    interactive: bool("Attach container's STDIN", { short: "i" }),
  },
  examples: [["drydock start CONTAINER", "Start a stopped container"]],
  async run(cli, { flags, args }) {
    if (flags.attach || flags.interactive) return startAttached(cli, args, flags.interactive)
    const failed: string[] = []
    for (const name of args) {
      try {
        await withComposeHint(cli.engine, name, "start", cli.engine.post(at("containers", name, "/start")))
        cli.out(`${name}\n`)
      } catch (error) {
        if (!(error instanceof CliError)) throw error
        cli.err(`${error.message}\n`)
        failed.push(name)
      }
    }
    if (failed.length > 0) throw new CliError(`Error: failed to start containers: ${failed.join(", ")}`)
  },
})

async function startAttached(
  cli: Cli,
  [name = "", ...others]: ReadonlyArray<string>,
  hasInput: boolean,
): Promise<void> {
  if (others.length > 0) throw new CliError("you cannot start and attach multiple containers at once")
  const { Id, Config } = await api.inspectContainer(cli.engine, name)
  await attachTo(cli, Id, { isTerminal: Config.Tty, isInteractive: hasInput && Config.OpenStdin, starts: true })
}

export const stop = define({
  usage: "[OPTIONS] CONTAINER [CONTAINER...]",
  arity: atLeast(1),
  flags: stopFlags,
  examples: [["drydock stop --timeout 2 CONTAINER", "Stop a container, and kill it after two seconds"]],
  async run(cli, { flags, args }) {
    const query = stopQuery(cli, flags)
    await forEachName(cli, args, async (name) => {
      const service = await serviceWithData(cli, name)
      await withComposeHint(cli.engine, name, "stop", cli.engine.post(at("containers", name, "/stop"), { query }))
      if (service)
        cli.err(`Warning: ${name} belongs to the service ${service}, and ${stoppedReplicaAdvice(service)}.\n`)
    })
  },
})

/** The service of a container that has mounts. Errors are left to the stop, which reports them in Docker's words. */
async function serviceWithData(cli: Cli, name: string): Promise<string | undefined> {
  try {
    const { Config, Mounts } = await api.inspectContainer(cli.engine, name)
    return Mounts?.length ? Config.Labels?.["com.docker.swarm.service.name"] : undefined
  } catch (error) {
    if (error instanceof CliError) return undefined
    throw error
  }
}

export const restart = define({
  usage: "[OPTIONS] CONTAINER [CONTAINER...]",
  arity: atLeast(1),
  flags: stopFlags,
  examples: [["drydock restart CONTAINER", "Restart a container"]],
  async run(cli, { flags, args }) {
    const query = stopQuery(cli, flags)
    // Containers are restarted one after another, as docker does it. Stop, kill and rm go to all at once.
    await forEach(args, async (name) => {
      await withComposeHint(cli.engine, name, "restart", cli.engine.post(at("containers", name, "/restart"), { query }))
      cli.out(`${name}\n`)
    })
  },
})

export const kill = define({
  usage: "[OPTIONS] CONTAINER [CONTAINER...]",
  arity: atLeast(1),
  flags: { signal: text("Signal to send to the container", { short: "s" }) },
  examples: [
    ["drydock kill CONTAINER", "Kill a container; if it belongs to a service, its task is replaced"],
    ["drydock kill --signal HUP CONTAINER", "Send a signal other than KILL"],
  ],
  run: (cli, { flags, args }) => {
    const query = { signal: flags.signal === "" ? undefined : flags.signal }
    return forEachName(cli, args, (name) => cli.engine.post(at("containers", name, "/kill"), { query }))
  },
})

export const wait = define({
  usage: "CONTAINER [CONTAINER...]",
  arity: atLeast(1),
  flags: {},
  examples: [["drydock wait CONTAINER", "Wait until a container stops, then print its exit code"]],
  run: (cli, { args }) =>
    forEach(args, async (name) => {
      const ended = await api.waitForContainer(cli.engine, name)
      const why = ended.Error?.Message ?? ""
      if (why !== "") throw new CliError(why)
      cli.out(`${ended.StatusCode ?? 0}\n`)
    }),
})

export const rm = define({
  usage: "[OPTIONS] CONTAINER [CONTAINER...]",
  arity: atLeast(1),
  flags: {
    force: bool("Force the removal of a running container (uses SIGKILL)", { short: "f" }),
    link: bool("Remove the specified link", { short: "l" }),
    volumes: bool("Remove anonymous volumes associated with the container", { short: "v" }),
  },
  examples: [["drydock rm --force CONTAINER", "Remove a running container"]],
  async run(cli, { flags, args }) {
    const query = {
      v: flags.volumes ? 1 : undefined,
      link: flags.link ? 1 : undefined,
      force: flags.force ? 1 : undefined,
    }
    const remove = async (name: string) => {
      const bare = name.replace(/^\/+|\/+$/g, "")
      if (bare === "") throw new CliError("container name cannot be empty")
      await cli.engine.delete(at("containers", bare), { query })
    }
    await forEachName(cli, args, remove, (error) => flags.force && isNotFound(error))
  },
})
