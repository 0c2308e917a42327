import * as Effect from "effect/Effect"
import * as Result from "effect/Result"
import { bool, bytes, type FlagTable, type FlagValues, list, many, text } from "../../cli/args/flag.ts"
import { parseArgs } from "../../cli/args/parse.ts"
import type { Cli } from "../../cli/cli.ts"
import { at } from "../../cli/client/engine-client.ts"
import type { Input } from "../../cli/command.ts"
import { CliError, interrupted } from "../../cli/errors.ts"
import { pullImage } from "../../cli/image/pull.ts"
import { parsePorts } from "../../core/go/ports.ts"
import type { LocalEngine } from "../../sim/machine/api/local-engine.ts"

/** Where a process reads what is typed. */
export interface Keyboard {
  /** Hears every key until the returned function is called. */
  readonly take: (type: (data: string) => void) => () => void
}

const processFlags = {
  interactive: bool("Keep STDIN open even if not attached", { short: "i" }),
  tty: bool("Allocate a pseudo-TTY", { short: "t" }),
  detach: bool("Run in the background", { short: "d" }),
  env: list("Set environment variables", { short: "e" }),
  user: text("Username or UID", { short: "u" }),
  workdir: text("Working directory inside the container", { short: "w" }),
}
const runFlags = {
  ...processFlags,
  name: text("Assign a name to the container"),
  rm: bool("Automatically remove the container when it exits"),
  publish: many("list", "Publish a container's port(s) to the host", parsePorts, { short: "p" }),
  volume: list("Bind mount a volume", { short: "v" }),
  network: text("Connect a container to a network"),
  hostname: text("Container host name", { short: "h" }),
  restart: text("Restart policy to apply when a container exits"),
  memory: { ...bytes("Memory limit"), short: "m" },
}

/** `docker run` and `docker exec` in the page, which talk to a container as it runs; the exit code. */
export function containerCommand(
  args: ReadonlyArray<string>,
  ...to: [cli: Cli, engine: LocalEngine, keyboard: Keyboard]
): Promise<number> {
  const [first, ...rest] = args[0] === "container" ? args.slice(1) : args
  return first === "run" ? run(parsed(rest, runFlags), ...to) : exec(parsed(rest, processFlags), ...to)
}

function parsed<F extends FlagTable>(args: ReadonlyArray<string>, flags: F): Input<F> {
  const found = parseArgs(args, flags, false)
  if (Result.isFailure(found)) throw new CliError(found.failure, 125)
  return found.success as Input<F>
}

type Run = Input<typeof runFlags>
type Exec = Input<typeof processFlags>

async function run({ flags, args }: Run, cli: Cli, engine: LocalEngine, keyboard: Keyboard): Promise<number> {
  const [image, ...Cmd] = args
  if (image === undefined) throw new CliError("'docker run' requires at least 1 argument", 1)
  const bindings = new Map<string, ReadonlyArray<object>>()
  for (const { ip, published = "", target, protocol } of flags.publish.flat()) {
    const port = `${target}/${protocol}`
    bindings.set(port, [...(bindings.get(port) ?? []), { HostIp: ip, HostPort: String(published) }])
  }
  const [policy, retries = "0"] = flags.restart.split(":")
  const body = {
    ...processOf(flags),
    ...{ Image: image, Cmd, OpenStdin: flags.interactive, Hostname: flags.hostname },
    ExposedPorts: Object.fromEntries([...bindings.keys()].map((port) => [port, {}])),
    HostConfig: {
      ...{ AutoRemove: flags.rm, Binds: flags.volume, Memory: flags.memory },
      PortBindings: Object.fromEntries(bindings),
      RestartPolicy: { Name: policy || "no", MaximumRetryCount: Number(retries) },
      NetworkMode: flags.network || "default",
    },
  }
  const create = () =>
    cli.engine.post<{ readonly Id: string }>("/containers/create", {
      body,
      ...(flags.name && { query: { name: flags.name } }),
    })
  const { Id } = await create().catch(async (error: unknown) => {
    if (!/No such image/.test(String(error))) throw error
    cli.err(`Unable to find image '${image}' locally\n`)
    await pullImage(cli, image)
    return create()
  })
  const begin = () => cli.engine.post(at("containers", Id, "/start"))
  if (flags.detach) {
    await begin()
    cli.out(`${Id}\n`)
    return 0
  }
  const ended = Effect.runPromise(engine.nextExit(Id))
  const interrupt = () =>
    void cli.engine.post(at("containers", Id, "/kill"), { query: { signal: "INT" } }).catch(() => {})
  return talk({ id: Id, begin, ended, isOpen: flags.interactive, interrupt }, cli, engine, keyboard)
}

const processOf = ({ tty, env, user, workdir }: FlagValues<typeof processFlags>) => ({
  ...{ Tty: tty, Env: env, User: user, WorkingDir: workdir, AttachStdout: true, AttachStderr: true },
})

async function exec({ flags, args }: Exec, cli: Cli, engine: LocalEngine, keyboard: Keyboard): Promise<number> {
  const [name, ...Cmd] = args
  if (name === undefined || Cmd.length === 0) throw new CliError("'docker exec' requires at least 2 arguments", 1)
  const body = { ...processOf(flags), Cmd, AttachStdin: flags.interactive }
  const { Id } = await cli.engine.post<{ readonly Id: string }>(at("containers", name, "/exec"), { body })
  const start = { Detach: true, Tty: flags.tty, ConsoleSize: [24, cli.columns] }
  const begin = () => cli.engine.post(at("exec", Id, "/start"), { body: start })
  if (flags.detach) {
    await begin()
    return 0
  }
  const begun = begin()
  const ended = begun
    .then(() => Effect.runPromise(engine.execEnded(Id)))
    .then(() => engine.execResult(Id)?.exitCode ?? 0)
  // As with docker, the process goes on without whoever has started it.
  let interrupt = () => {}
  const left = new Promise<number>((resolve) => {
    interrupt = () => resolve(interrupted)
  })
  return talk(
    { id: Id, begin: () => begun, ended: Promise.race([ended, left]), isOpen: flags.interactive, interrupt },
    cli,
    engine,
    keyboard,
  )
}

interface Talk {
  readonly id: string
  readonly begin: () => Promise<unknown>
  readonly ended: Promise<number>
  /** Whether it reads what is typed. */
  readonly isOpen: boolean
  /** What ctrl-C does. */
  readonly interrupt: () => void
}

/** Shows what a process writes, and gives it what is typed, until it ends; its exit code. */
async function talk({ id, begin, ended, isOpen, interrupt }: Talk, cli: Cli, engine: LocalEngine, keyboard: Keyboard) {
  const input = (data: string) => void Effect.runFork(engine.request({ op: "input", id, data, ends: false }))
  const stop = engine.listen(id, ({ data }) => cli.out(Buffer.from(data, "latin1")))
  const release = isOpen ? keyboard.take((data) => input(Buffer.from(data).toString("latin1"))) : () => {}
  const forget = cli.onInterrupt(interrupt)
  try {
    await begin()
    await Effect.runPromise(engine.request({ op: "resize", id, rows: 24, columns: cli.columns }))
    return await ended
  } finally {
    stop()
    release()
    forget()
  }
}
