import * as Effect from "effect/Effect"
import * as HttpEffect from "effect/http/HttpEffect"
import { engineOf } from "../../client/connection/in-process.ts"
import { deploy } from "../../client/deploy/deploy.ts"
import type { DeployContext } from "../../client/deploy/options.ts"
import { BuildKitOffError, CliError } from "../../client/errors.ts"
import { statSync } from "../../core/platform/files.ts"
import { resolve } from "../../core/platform/path.ts"
import { shownText } from "../../core/shown-text.ts"
import { makeApp } from "../../nodes/api/app.ts"
import { checkOptionNames } from "../../sim/cluster/arguments.ts"
import type { Cluster } from "../../sim/cluster/cluster.ts"
import { BlockingRequests } from "../../sim/interactive/blocking-requests.ts"
import { HostGateways } from "../../sim/interactive/host-gateways.ts"
import { logicalDirectory } from "../compose/command.ts"
import { choiceOf } from "../compose/project.ts"
import { command } from "../deploy/command.ts"
import { DeployPrinter } from "../deploy/printer.ts"
import { type DeployFlags, deployOptionsOf, printOptionsOf, readForDeploy } from "../deploy/request.ts"
import { parseCommand } from "../dispatch.ts"
import { isGroup } from "../table.ts"
import { writesText } from "../written.ts"

/** What `deployProject` deploys. */
export interface ProjectOptions {
  /** The project's folder, or its compose file. */
  readonly path: string
  /** The stack's name, if not the project's own. */
  readonly name?: string
  /** Variables for the file, beside those in its `.env`. Those of the test's process are not used. */
  readonly env?: Readonly<Record<string, string>>
  /** Further arguments of the command, such as `["--path", "./data=empty"]` or `["--detach"]`. */
  readonly args?: ReadonlyArray<string>
}

/** A deploy was refused or has failed. The message has what the command has printed. */
export class DeployError extends Error {
  override readonly name = "DeployError"
  /** That of the command: 4 after a rollback. */
  readonly exitCode: number

  constructor(exitCode: number, output: string) {
    super(`drydock deploy exited with ${exitCode}:\n${output}`)
    this.exitCode = exitCode
  }
}

/**
 * Runs `drydock deploy` against a simulated cluster, with its builds, mounts, defaults and rollback. Virtual time
 * passes until the release has converged. Returns what the command prints.
 *
 * @throws DeployError
 */
export async function deployProject(cluster: Cluster, options: ProjectOptions): Promise<string> {
  if (typeof options?.path !== "string") throw new TypeError("deployProject takes a cluster and { path }")
  checkOptionNames("deployProject", options, ["path", "name", "env", "args"])
  const { name, env, args = [] } = options
  if (Array.isArray(options.env)) throw new TypeError('env is an object such as { TAG: "1" }, not a list')
  if (!Array.isArray(options.args ?? [])) throw new TypeError('args is a list such as ["--detach"]')
  if (args.some((arg) => arg.startsWith("--build-on"))) throw new TypeError("a simulated cluster builds its own images")
  const path = resolve(options.path)
  const isFolder = statSync(path).isDirectory()

  const host = cluster.world.mostUpToDateManager()
  if (host === undefined) throw new Error("no manager is up to deploy to")
  const requests = new BlockingRequests(cluster)
  const gateway = new HostGateways(cluster.world, requests).gateway(host)
  const app = Effect.runSync(makeApp({ gateway, simulation: undefined, hosts: [] }))

  let output = ""
  const print = (text: string | Uint8Array): void => {
    output += Buffer.from(text).toString()
  }
  const context: DeployContext = {
    engine: engineOf(HttpEffect.toWebHandler(app)),
    host: "",
    cwd: logicalDirectory({ cwd: isFolder ? path : resolve(path, ".."), env: env ?? {} }),
    // Neither the user's logins nor buildx, which would build on a real engine.
    env: { ...env, DOCKER_CONFIG: "/nonexistent", DOCKER_BUILDKIT: "0" },
    now: () => cluster.now,
    sleep: async (span) => requests.wait(span),
  }

  try {
    const parsed = parseCommand(command, commandPath, args)
    if (parsed.flags.help === true) return await helpText()
    const flags = parsed.flags as DeployFlags
    const style = printOptionsOf(flags)
    const printer = new DeployPrinter({ out: print, err: writesText(print), now: context.now }, style)

    const choice = {
      ...choiceOf(flags),
      ...(!isFolder && { files: [path, ...flags.file] }),
      ...(name && !parsed.changed.has("project-name") && { name }),
    }
    const reader = { ...context, err: printer.output.err, stdin: async () => Buffer.alloc(0) }
    const project = await readForDeploy(reader, choice, { ...style, services: parsed.args, prune: flags.prune })
    await deploy(context, project, { ...deployOptionsOf(flags, parsed.args), ...printer.listener })
    return output
  } catch (error) {
    if (!(error instanceof CliError)) throw error
    const message = messageFor(error)
    throw new DeployError(error.exitCode, message === "" ? output : output + shownText(`${message}\n`))
  }
}

/** The command's advice to set DOCKER_BUILDKIT would not help here. */
function messageFor({ message, cause }: CliError): string {
  if (!(cause instanceof BuildKitOffError)) return message
  const remedy = 'run the command with cluster.command() of "drydock/sim/async"'
  return message.replace(cause.message, new BuildKitOffError(cause.feature, remedy).message)
}

const commandPath = ["drydock", "deploy"]

/** Only the table of commands has the summary for the help. */
async function helpText(): Promise<string> {
  const [{ root }, { commandHelp }] = await Promise.all([import("../commands.ts"), import("../help.ts")])
  const entry = root.commands.deploy
  return entry && !isGroup(entry) ? commandHelp(entry, command, commandPath) : ""
}
