import * as Result from "effect/Result"
import { labels } from "../../compose/engine/labels.ts"
import type { Service } from "../../compose/spec/types.ts"
import { parsePorts } from "../../core/go/ports.ts"
import { randomBytes } from "../../core/platform/crypto.ts"
import { resolve } from "../../core/platform/path.ts"
import { bool, type FlagValues, list, text } from "../args/flag.ts"
import type { Cli } from "../cli.ts"
import { at } from "../client/engine-client.ts"
import { atLeast, command as define } from "../command.ts"
import { converse } from "../container/converse.ts"
import { CliError } from "../errors.ts"
import { bringUp } from "./bring-up.ts"
import { type ContainerBody, makeContainer } from "./create-container.ts"
import { hashOf, openProject } from "./open.ts"
import { projectFlags } from "./project.ts"

const flags = {
  build: bool("Build image before starting container"),
  "cap-add": list("Add Linux capabilities"),
  "cap-drop": list("Drop Linux capabilities"),
  detach: bool("Run container in background and print container ID", { short: "d" }),
  entrypoint: text("Override the entrypoint of the image"),
  env: list("Set environment variables", { short: "e" }),
  interactive: bool("Keep STDIN open even if not attached", { short: "i", initial: true }),
  label: list("Add or override a label", { short: "l" }),
  name: text("Assign a name to the container"),
  "no-TTY": bool("Disable pseudo-TTY allocation (default: auto-detected)", { short: "T" }),
  "no-deps": bool("Don't start linked services"),
  publish: list("Publish a container's port(s) to the host", { short: "p" }),
  pull: text('Pull image before running ("always"|"missing"|"never")'),
  quiet: bool("Don't print anything to STDOUT", { short: "q" }),
  "quiet-pull": bool("Pull without printing progress information"),
  "remove-orphans": bool("Remove containers for services not defined in the Compose file"),
  rm: bool("Automatically remove the container when it exits"),
  "service-ports": bool("Run command with all service's ports enabled and mapped to the host", { short: "P" }),
  "use-aliases": bool("Use the service's network useAliases in the network(s) the container connects to"),
  user: text("Run as specified username or uid", { short: "u" }),
  volume: list("Bind mount a volume", { short: "v" }),
  workdir: text("Working directory inside the container", { short: "w" }),
  ...projectFlags,
}

type Flags = FlagValues<typeof flags>

/** "A=b"; a name alone takes what this command has. */
const pairs = (cli: Cli, given: ReadonlyArray<string>): ReadonlyArray<[string, string]> =>
  given.map((pair) => {
    const [name = "", ...value] = pair.split("=")
    return [name, value.length === 0 ? (cli.env[name] ?? "") : value.join("=")]
  })

/** "8080:80", "127.0.0.1:8080:80/udp", "80", ranges of them */
function portsOf(text: string): NonNullable<Service["ports"]> {
  const read = parsePorts(text)
  if (Result.isFailure(read)) throw new CliError(read.failure)
  return read.success.map(({ ip, published, target, protocol }) => ({
    ...{ host_ip: ip, published: String(published ?? ""), target, protocol },
  }))
}

/** A service as it is for one command: without its ports, its name and its restarts. */
function oneOff(cli: Cli, service: Service, command: ReadonlyArray<string>, flags: Flags, tty: boolean): Service {
  const { container_name: _, healthcheck, command: own, entrypoint, ...rest } = service
  const words = flags.entrypoint.match(/"[^"]*"|'[^']*'|\S+/g)?.map((word) => word.replace(/^(["'])(.*)\1$/, "$2"))
  return {
    ...rest,
    ...(healthcheck && { healthcheck }),
    ...(words ? { entrypoint: words, command } : { ...(entrypoint && { entrypoint }), ...(own && { command: own }) }),
    ...(command.length > 0 && { command }),
    ...{ tty, stdin_open: flags.interactive && !flags.detach, restart: "no" },
    environment: new Map([...(service.environment ?? []), ...pairs(cli, flags.env)]),
    labels: new Map([...(service.labels ?? []), ...pairs(cli, flags.label)]),
    ports: [...(flags["service-ports"] ? (service.ports ?? []) : []), ...flags.publish.flatMap(portsOf)],
    cap_add: [...(service.cap_add ?? []), ...flags["cap-add"]],
    cap_drop: [...(service.cap_drop ?? []), ...flags["cap-drop"]],
    ...(flags.user && { user: flags.user }),
    ...(flags.workdir && { working_dir: flags.workdir }),
  }
}

export const command = define({
  usage: "[OPTIONS] SERVICE [COMMAND] [ARGS...]",
  arity: atLeast(1),
  interspersed: false,
  flags,
  examples: [["drydock compose run --rm web sh", "Run a shell in a new container of a service"]],
  async run(cli, { flags, args: [key = "", ...words] }) {
    const opened = await openProject(cli, flags, [key])
    const { project } = opened
    const isTerminal = !flags["no-TTY"] && !flags.detach && cli.isTerminal && cli.console?.isTerminal === true
    const service = oneOff(cli, project.services.get(key) ?? {}, words, flags, isTerminal)
    const shared = { build: flags.build, pull: flags.pull, "remove-orphans": flags["remove-orphans"] }
    await bringUp(
      cli,
      opened,
      { ...shared, "quiet-pull": flags["quiet-pull"] },
      {
        ...{ services: [key], noDependencies: flags["no-deps"], without: key },
      },
    )
    if (opened.progress.isDry) return
    const slug = randomBytes(6).toString("hex")
    const name = flags.name || `${project.name}-${key}-run-${slug}`
    const id = await makeContainer(cli, opened, key, service, {
      name,
      labels: { [labels.oneOff]: "True", [labels.slug]: slug, [labels.configHash]: hashOf(service) },
      more: (body) => withConsole(cli, body, name, flags),
    })
    if (flags.detach) {
      await cli.engine.post(at("containers", id, "/start"))
      return cli.out(`${id}\n`)
    }
    const code = await attached(flags.quiet ? { ...cli, out: () => {} } : cli, id, isTerminal, flags.interactive)
    if (flags.rm) await cli.engine.delete(at("containers", id), { query: { force: 1, v: 1 } })
    if (code !== 0) throw new CliError("", code)
  },
})

function withConsole(cli: Cli, body: ContainerBody, name: string, flags: Flags): object {
  const isInteractive = flags.interactive && !flags.detach
  const endpoints = Object.entries(body.NetworkingConfig.EndpointsConfig)
  const bare = endpoints.map(([network, one]) => [network, flags["use-aliases"] ? one : { ...one, Aliases: [name] }])
  return {
    ...body,
    ...{ AttachStdin: isInteractive, AttachStdout: !flags.detach, AttachStderr: !flags.detach },
    StdinOnce: isInteractive,
    HostConfig: {
      ...body.HostConfig,
      Binds: flags.volume.map((bind) => bind.replace(/^\.[^:]*/, (path) => resolve(cli.cwd, path))),
    },
    NetworkingConfig: { EndpointsConfig: Object.fromEntries(bare) },
  }
}

/** Starts a container with this command's console as its own, and returns its exit code. */
async function attached(cli: Cli, id: string, isTerminal: boolean, isInteractive: boolean): Promise<number> {
  const { engine } = cli
  const query = { stream: 1, stdin: isInteractive ? 1 : undefined, stdout: 1, stderr: 1 }
  const stream = await engine.hijack(at("containers", id, "/attach"), { query })
  const forget = cli.onInterrupt(() => {
    engine.post(at("containers", id, "/kill"), { query: { signal: "SIGINT" } }).catch(() => {})
  })
  try {
    await engine.post(at("containers", id, "/start"))
    await converse(cli, stream, { isTerminal, isInteractive, resize: at("containers", id, "/resize") })
    return (await engine.post<{ readonly StatusCode: number }>(at("containers", id, "/wait"))).StatusCode
  } finally {
    forget()
    stream.destroy()
  }
}
