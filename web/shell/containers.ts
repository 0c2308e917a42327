import * as Effect from "effect/Effect"
import { bool, bytes, type FlagValues, list, many, text } from "../../cli/args/flag.ts"
import type { Cli } from "../../cli/cli.ts"
import { at } from "../../cli/client/engine-client.ts"
import type { Input } from "../../cli/command.ts"
import { interrupted } from "../../cli/errors.ts"
import { pullImage } from "../../cli/image/pull.ts"
import { parsePorts } from "../../core/go/ports.ts"
import type { LocalEngine } from "../../sim/machine/api/local-engine.ts"
import { parsed } from "./arguments.ts"
import type { Keyboard } from "./async-program.ts"

/** `keyboard`: undefined where standard input is a pipe or a file. */
interface Client {
  readonly cli: Cli
  readonly engine: LocalEngine
  readonly keyboard: Keyboard | undefined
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
  entrypoint: text("Overwrite the default ENTRYPOINT of the image"),
  init: bool("Run an init inside the container"),
  memory: { ...bytes("Memory limit"), short: "m" },
}

/** `docker run`, `create` and `exec` in the page, which talk to a container as it runs; the exit code. */
export function containerCommand(
  verb: "run" | "create" | "exec",
  words: ReadonlyArray<string>,
  client: Client,
): Promise<number> {
  if (verb === "exec")
    return exec(parsed("docker exec [OPTIONS] CONTAINER COMMAND [ARG...]", words, processFlags), client)
  return run(parsed(`docker ${verb} [OPTIONS] IMAGE [COMMAND] [ARG...]`, words, runFlags), client, verb === "run")
}

async function run({ flags, args }: Input<typeof runFlags>, client: Client, starts: boolean): Promise<number> {
  const { cli, engine } = client
  const [image = "", ...Cmd] = args
  const bindings = new Map<string, ReadonlyArray<object>>()
  for (const { ip, published = "", target, protocol } of flags.publish.flat()) {
    const port = `${target}/${protocol}`
    bindings.set(port, [...(bindings.get(port) ?? []), { HostIp: ip, HostPort: String(published) }])
  }
  const [policy, retries = "0"] = flags.restart.split(":")
  const body = {
    ...processOf(flags),
    ...{ Image: image, Cmd, OpenStdin: flags.interactive, Hostname: flags.hostname },
    ...(flags.entrypoint && { Entrypoint: [flags.entrypoint] }),
    ExposedPorts: Object.fromEntries([...bindings.keys()].map((port) => [port, {}])),
    HostConfig: {
      ...{ AutoRemove: flags.rm, Binds: flags.volume, Memory: flags.memory },
      ...(flags.init && { Init: true }),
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
  if (flags.detach || !starts) {
    if (starts) await begin()
    cli.out(`${Id}\n`)
    return 0
  }
  const ended = Effect.runPromise(engine.nextExit(Id))
  const interrupt = () =>
    void cli.engine.post(at("containers", Id, "/kill"), { query: { signal: "INT" } }).catch(() => {})
  return talk({ id: Id, begin, ended, flags, interrupt }, client)
}

const processOf = ({ tty, env, user, workdir }: FlagValues<typeof processFlags>) => ({
  ...{ Tty: tty, Env: env, User: user, WorkingDir: workdir, AttachStdout: true, AttachStderr: true },
})

async function exec({ flags, args }: Input<typeof processFlags>, client: Client): Promise<number> {
  const { cli, engine } = client
  const [name = "", ...Cmd] = args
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
  return talk({ id: Id, begin: () => begun, ended: Promise.race([ended, left]), flags, interrupt }, client)
}

interface Talk {
  readonly id: string
  readonly begin: () => Promise<unknown>
  readonly ended: Promise<number>
  readonly flags: FlagValues<typeof processFlags>
  /** What ctrl-C does. */
  readonly interrupt: () => void
}

/** Shows what a process writes, and gives it what is typed, until it ends; its exit code. */
async function talk({ id, begin, ended, flags, interrupt }: Talk, { cli, engine, keyboard }: Client): Promise<number> {
  const input = (data: Buffer, ends: boolean) =>
    void Effect.runFork(engine.request({ op: "input", id, data: data.toString("latin1"), ends }))
  const stop = engine.listen(id, ({ stream, data }) =>
    cli[stream === "stderr" ? "err" : "out"](Buffer.from(data, "latin1")),
  )
  const forget = cli.onInterrupt(interrupt)
  let release = () => {}
  try {
    await begin()
    await Effect.runPromise(engine.request({ op: "resize", id, rows: 24, columns: cli.columns }))
    if (flags.interactive && flags.tty && keyboard) release = keyboard((keys) => input(Buffer.from(keys), false))
    else if (flags.interactive) void cli.stdin().then((data) => input(data, true))
    return await ended
  } finally {
    stop()
    release()
    forget()
  }
}
