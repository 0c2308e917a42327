import type { Cli } from "../../cli/cli.ts"
import { dispatch } from "../../cli/dispatch.ts"
import { engineOf } from "../../client/connection/in-process.ts"
import type { Handler } from "../../client/connection/request.ts"
import { CliError } from "../../client/errors.ts"
import { shownText } from "../../core/shown-text.ts"
import { messageOf } from "../../core/thrown.ts"
import { chdir, home } from "../platform/path.ts"
import type { PageCluster } from "../simulation/page-cluster.ts"
import type { Streams } from "./async-program.ts"
import { commandsOf } from "./commands.ts"

/** What commands need of a cluster, simulated or not. */
export type CommandedCluster = Pick<
  PageCluster,
  "now" | "leader" | "engine" | "scene" | "handler" | "guarded" | "hijack" | "visit"
>

/** For a command that nobody types at. */
export function unattended(write: (text: string) => void): Streams {
  const out: Cli["out"] = (data) => write(Buffer.from(data).toString())
  return {
    out,
    err: out,
    isTerminal: false,
    columns: 200,
    env: {},
    cwd: home,
    stdin: async () => Buffer.alloc(0),
    onInterrupt: () => () => {},
    hasEnded: () => false,
  }
}

/** `docker` and `drydock`: Drydock's own commands, and those that it leaves to Docker's CLI elsewhere. Returns the exit code. */
export async function docker(
  cluster: CommandedCluster,
  args: ReadonlyArray<string>,
  streams: Streams & Pick<Cli, "offer">,
  program = "docker",
): Promise<number> {
  const hostOf = (flag: string): string =>
    /^(?:tcp:\/\/)?([^:/]*)/.exec(flag || (streams.env.DOCKER_HOST ?? ""))?.[1] ?? ""
  const connect = (flag: string, options?: { readonly context?: unknown }): Cli => {
    const context = options?.context || (flag || streams.env.DOCKER_HOST ? "" : streams.env.DOCKER_CONTEXT)
    if (context && context !== "default")
      throw new CliError(
        `context "${context}": context not found. This page has no other contexts: choose a host with -H`,
      )
    const name = hostOf(flag)
    const send: Handler = async (request) => {
      if (streams.hasEnded()) throw new CliError("")
      const handler = await cluster.handler(name)
      if (handler === undefined) throw new CliError(`there is no host ${name}`)
      return handler(request).catch(({ message }: Error) => {
        throw new CliError(`cannot connect: ${message}`)
      })
    }
    const engine = engineOf(cluster.guarded(send, args), (path, options) => cluster.hijack(name, path, options))
    const sleep = (span_ms: number) => new Promise<void>((resolve) => setTimeout(resolve, span_ms))
    return {
      ...streams,
      engine,
      host: `tcp://${name || "manager1"}:2375`,
      hostOption: flag,
      program,
      now: () => cluster.now,
      sleep,
    }
  }
  chdir(streams.cwd)
  try {
    return await dispatch(commandsOf(), args, { out: streams.out, err: streams.err, connect, program })
  } catch (error) {
    streams.err(shownText(`${messageOf(error)}\n`))
    return 1
  }
}
