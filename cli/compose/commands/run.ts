import * as Result from "effect/Result"
import { bringUp, checkPullFlag } from "../../../client/compose/bring-up.ts"
import { makeContainer } from "../../../client/compose/create-container.ts"
import { assignments, withValues } from "../../../client/compose/environment.ts"
import { execute } from "../../../client/compose/execute.ts"
import type { OpenProject } from "../../../client/compose/open.ts"
import { undrawn } from "../../../client/compose/progress.ts"
import { readEnvFile } from "../../../client/compose/read-project.ts"
import { at } from "../../../client/engine-client.ts"
import { CliError } from "../../../client/errors.ts"
import { labels } from "../../../compose/engine/labels.ts"
import { planDependencies } from "../../../compose/engine/plan.ts"
import { scopedName } from "../../../compose/engine/project.ts"
import { parseDotEnv } from "../../../compose/spec/dotenv.ts"
import type { Mount, Service } from "../../../compose/spec/types.ts"
import { parseVolume } from "../../../compose/stack/volumes.ts"
import { cleanPath } from "../../../core/go/path.ts"
import { parsePorts } from "../../../core/go/ports.ts"
import { splitWords } from "../../../core/go/words.ts"
import { randomBytes } from "../../../core/platform/crypto.ts"
import { resolve } from "../../../core/platform/path.ts"
import { bool, list, text } from "../../args/flag.ts"
import type { Cli } from "../../cli.ts"
import { atLeast, type Input } from "../../command.ts"
import { attachTo } from "../../container/attach.ts"
import { composeCommand, hidden, orphansFlag } from "../command.ts"
import { refuseFlags } from "../deployed/checks.ts"
import { type Deployed, findDeployed, refuseMissedData } from "../deployed/find.ts"
import { runDeployed } from "../deployed/run.ts"
import { openProject } from "../open.ts"

const flags = {
  build: bool("Build image before starting container"),
  "cap-add": list("Add Linux capabilities"),
  "cap-drop": list("Drop Linux capabilities"),
  detach: bool("Run container in background and print container ID", { short: "d" }),
  entrypoint: text("Override the entrypoint of the image"),
  env: list("Set environment variables", { short: "e" }),
  "env-from-file": list("Set environment variables from file"),
  interactive: bool("Keep STDIN open even if not attached", { short: "i", initial: true }),
  label: list("Add or override a label", { short: "l" }),
  name: text("Assign a name to the container"),
  "no-TTY": bool("Disable pseudo-TTY allocation (default: auto-detected)", { short: "T" }),
  "no-deps": bool("Don't start linked services"),
  publish: list("Publish a container's port(s) to the host", { short: "p" }),
  pull: text('Pull image before running ("always"|"missing"|"never")'),
  quiet: bool("Print nothing but the command's own output", { short: "q" }),
  "quiet-build": bool("Suppress progress output from the build process"),
  "quiet-pull": bool("Pull without printing progress information"),
  ...orphansFlag,
  rm: bool("Automatically remove the container when it exits"),
  "service-ports": bool("Run command with all service's ports enabled and mapped to the host", { short: "P" }),
  "use-aliases": bool("Use the service's network useAliases in the network(s) the container connects to"),
  user: text("Run as specified username or uid", { short: "u" }),
  volume: list("Bind mount a volume", { short: "v" }),
  labels: hidden(list("The same as --label")),
  volumes: hidden(list("The same as --volume")),
  "no-tty": hidden(bool("The same as --no-TTY")),
  tty: hidden(bool("Allocate a pseudo-TTY", { short: "t" })),
  workdir: text("Working directory inside the container", { short: "w" }),
}

type RunInput = Input<typeof flags>

const orFail = <A>(read: Result.Result<A, string>): A => Result.getOrThrowWith(read, (message) => new CliError(message))

/** The variables of `-e` and `--env-from-file`. `-e` takes precedence, and then the first file. */
function environmentOf(cli: Cli, { env }: OpenProject, { flags }: RunInput): ReadonlyMap<string, string> {
  let found = new Map(Object.entries(withValues(assignments(flags.env, env))))
  for (const path of flags["env-from-file"])
    found = new Map([
      ...orFail(parseDotEnv(readEnvFile(cli, resolve(cli.cwd, path), path), (name) => found.get(name))),
      ...found,
    ])
  return found
}

/** Parses a mount such as "./src:/src:ro" or "data:/data". */
function mountOf(cli: Cli, spec: string): Mount {
  const { type = "volume", source, target = "", read_only = false, bind, volume } = orFail(parseVolume(spec))
  const selinux = /:(?:[^:]*,)?([zZ])(?:,[^:]*)?$/.exec(spec)?.[1]
  return {
    type,
    target,
    read_only,
    bind: { ...bind, create_host_path: true, ...(selinux && { selinux }) },
    ...(source && { source: type === "bind" ? bindSource(cli, source) : source }),
    ...(volume && { volume }),
  }
}

function hasTerminal(cli: Cli, { flags, changed }: RunInput): boolean {
  if (changed.has("tty") && changed.has("no-TTY")) throw new CliError("--tty and --no-TTY can't be used together")
  const canType = !flags.interactive || cli.console?.isTerminal === true
  const wish = changed.has("tty")
    ? flags.tty
    : changed.has("no-TTY") || flags["no-tty"]
      ? !flags["no-TTY"] && !flags["no-tty"]
      : undefined
  if (wish && !canType) throw new CliError("the input device is not a TTY")
  return wish ?? (cli.isTerminal && canType)
}

/** Parses ports such as "8080:80", "127.0.0.1:8080:80/udp", "80", or ranges of them. */
function portsOf(text: string): NonNullable<Service["ports"]> {
  return orFail(parsePorts(text)).map(({ ip, published, target, protocol }) => ({
    host_ip: ip,
    published: String(published ?? ""),
    target,
    protocol,
  }))
}

/**
 * A service's settings for a one-off command: with the command's options, and without its container name and restart
 * policy. Its ports are dropped too, unless --service-ports is given.
 */
function oneOff(cli: Cli, opened: OpenProject, input: RunInput): Service {
  const {
    flags,
    changed,
    args: [key = "", ...command],
  } = input
  const { container_name: _name, restart: _restart, deploy, ...service } = opened.project.services.get(key) ?? {}
  const { restart_policy: _policy, ...limits } = deploy ?? {}
  if (flags["service-ports"] && flags.publish.length > 0)
    throw new CliError("--service-ports and --publish are incompatible")
  const ownLabels = [...flags.label, ...flags.labels]
  if (ownLabels.some((label) => !label.includes("="))) throw new CliError("label must be set as KEY=VALUE")
  const capabilities = (own: ReadonlyArray<string> = [], more: ReadonlyArray<string>, less: ReadonlyArray<string>) => [
    ...own.filter((name) => !less.includes(name)),
    ...more,
  ]
  return {
    ...service,
    ...(changed.has("entrypoint") && { entrypoint: orFail(splitWords(flags.entrypoint)), command }),
    ...(command.length > 0 && { command }),
    tty: hasTerminal(cli, input),
    stdin_open: flags.interactive,
    deploy: limits,
    environment: new Map([...(service.environment ?? []), ...environmentOf(cli, opened, input)]),
    labels: new Map([...(service.labels ?? []), ...Object.entries(withValues(assignments(ownLabels, {})))]),
    ports: flags["service-ports"] ? (service.ports ?? []) : flags.publish.flatMap(portsOf),
    volumes: [...(service.volumes ?? []), ...[...flags.volume, ...flags.volumes].map((spec) => mountOf(cli, spec))],
    cap_add: capabilities(service.cap_add, flags["cap-add"], flags["cap-drop"]),
    cap_drop: capabilities(service.cap_drop, flags["cap-drop"], flags["cap-add"]),
    ...(flags.user && { user: flags.user }),
    ...(flags.workdir && { working_dir: flags.workdir }),
  }
}

const overrides = ["entrypoint", "env", "env-from-file", "label", "labels", "name", "user", "workdir"]

function runOnCluster(cli: Cli, deployed: Deployed, input: RunInput): Promise<void> {
  const { flags, changed, args } = input
  const [key = "", ...command] = args
  refuseFlags(changed, ["cap-add", "cap-drop", "publish", "service-ports", "use-aliases"])
  if (changed.has("volume") || changed.has("volumes"))
    throw new CliError(
      "--volume does not work on a deployed project. Copy the files with 'drydock compose cp', or add the mount to the compose file. " +
        "With 'drydock deploy --in-place', such a mount writes to this folder. To save a volume's files, use 'drydock volume export'",
    )
  checkPullFlag(flags.pull)
  if (flags.detach && flags.rm) throw new CliError("--detach cannot be combined with --rm on a deployed project")

  return runDeployed(cli, deployed, key, {
    ...flags,
    quiet: flags.quiet || flags["quiet-build"],
    command,
    hasOverrides:
      command.length > 0 ||
      overrides.some((flag) => changed.has(flag)) ||
      (changed.has("interactive") && flags.interactive),
    entrypoint: changed.has("entrypoint") ? orFail(splitWords(flags.entrypoint)) : undefined,
    environment: environmentOf(cli, deployed.opened, input),
    labels: withValues(assignments([...flags.label, ...flags.labels], {})),
    tty: hasTerminal(cli, input),
    interactive: flags.interactive && cli.console !== undefined,
    noDependencies: flags["no-deps"],
  })
}

export const run = composeCommand({
  usage: "[OPTIONS] SERVICE [COMMAND] [ARGS...]",
  arity: atLeast(1),
  interspersed: false,
  flags,
  examples: [["drydock compose run --rm web sh", "Run a shell in a new container of a service"]],
  async run(cli, input) {
    const {
      flags,
      args: [key = ""],
    } = input
    const opened = await openProject(cli, flags.quiet ? { ...flags, progress: "quiet" } : flags, [key])
    const service = oneOff(cli, opened, input)
    const deployed = await findDeployed(cli, opened, { starts: true })
    if (deployed) return runOnCluster(cli, deployed, input)
    await refuseMissedData(cli, opened)

    const created = await bringUp(cli, opened, flags, {
      services: [key],
      noDependencies: flags["no-deps"],
      without: key,
      quietBuild: flags["quiet-build"],
    })
    const { project, progress, images } = created
    await execute(cli, { ...created, progress: undrawn(progress, true) }, planDependencies(project, key))
    if (progress.isDry) return
    const slug = randomBytes(32).toString("hex")
    const id = await makeContainer(cli, created, key, service, {
      name: flags.name || scopedName(project, key, "run", slug.slice(0, 12)),
      images,
      labels: { [labels.oneOff]: "True", [labels.slug]: slug },
      oneOff: { noAliases: !flags["use-aliases"], autoRemove: flags.rm },
    })
    if (!flags.detach)
      return attachTo(cli, id, {
        isTerminal: service.tty === true,
        isInteractive: flags.interactive,
        starts: true,
        autoRemove: flags.rm,
      })
    await cli.engine.post(at("containers", id, "/start"))
    cli.out(`${id}\n`)
  },
})

/**
 * Resolves the source of a bind mount. A path that begins with a slash is the engine's, and gets no drive on Windows.
 */
const bindSource = ({ cwd }: Cli, source: string): string =>
  source.startsWith("/") ? cleanPath(source) : resolve(cwd, source)
