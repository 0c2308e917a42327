import { BuildKitOffError, CliError } from "../../client/errors.ts"
import { linesOf } from "../../client/tasks/output.ts"
import { statSync } from "../../core/platform/files.ts"
import { resolve } from "../../core/platform/path.ts"
import { shownText } from "../../core/shown-text.ts"
import { checkAssume, supplyCluster, withAssumeHint } from "../../sim/assumptions/supply.ts"
import { assumptionLines } from "../../sim/assumptions/words.ts"
import { checkOptionNames, refuseMore } from "../../sim/cluster/arguments.ts"
import type { Cluster } from "../../sim/cluster/cluster.ts"
import { command } from "../deploy/command.ts"
import { isGroup } from "../table.ts"
import { commandPath, SimulatedDeploy } from "./simulated-deploy.ts"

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
  /**
   * Supplies what the project expects and nobody has given: external objects, variables, files and node labels. The
   * output names them in lines that start with "Assumed:". No hosts are added or resized.
   */
  readonly assume?: boolean
}

/** A deploy was refused or has failed. The message has what the command has printed. */
export class DeployError extends Error {
  override readonly name = "DeployError"
  /** The command's exit code, such as 4 after a rollback. */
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
export async function deployProject(cluster: Cluster, options: ProjectOptions, ...more: []): Promise<string> {
  refuseMore("deployProject takes a cluster and one object of options", more)
  if (typeof options?.path !== "string") throw new TypeError("deployProject takes a cluster and { path }")
  checkOptionNames("deployProject", options, ["path", "name", "env", "args", "assume"])
  const { name, env, args = [], assume = false } = options
  if (Array.isArray(options.env)) throw new TypeError('env is an object such as { TAG: "1" }, not a list')
  if (!Array.isArray(options.args ?? [])) throw new TypeError('args is a list such as ["--detach"]')
  if (args.some((arg) => arg.startsWith("--build-on"))) throw new TypeError("a simulated cluster builds its own images")
  const path = resolve(options.path)
  const isFolder = statSync(path).isDirectory()
  if (cluster.world.mostUpToDateManager() === undefined) throw new Error("no manager is up to deploy to")

  let output = ""
  try {
    const run = new SimulatedDeploy({
      directory: isFolder ? path : resolve(path, ".."),
      files: isFolder ? [] : [path],
      name,
      env: env ?? {},
      args,
      now: () => cluster.now,
      print: (text) => {
        output += Buffer.from(text).toString()
      },
    })
    if (run.flags.help === true) return await helpText()
    checkAssume(assume, run.flags["dry-run"])
    if (!assume) {
      await run.deploy(cluster, await run.read())
      return output
    }

    const { project, answers, specs, assumed } = await run.readAssuming(
      cluster.request({ op: "node.list", filters: {} }),
    )
    const supplied = supplyCluster(specs, project.project, (request) => cluster.request(request))
    output += linesOf(assumptionLines([...supplied, ...assumed]))
    await run.deploy(cluster, project, answers)
    return output
  } catch (error) {
    if (!(error instanceof CliError)) throw error
    const message = assume ? messageFor(error) : withAssumeHint(messageFor(error))
    throw new DeployError(error.exitCode, message === "" ? output : output + shownText(`${message}\n`))
  }
}

/**
 * The message for an error. It replaces the command's advice to set DOCKER_BUILDKIT, which would not help in a test.
 */
function messageFor({ message, cause }: CliError): string {
  if (!(cause instanceof BuildKitOffError)) return message
  const remedy = 'run the command with cluster.command() of "drydock/sim/async"'
  return message.replace(cause.message, new BuildKitOffError(cause.feature, remedy).message)
}

/** The help of `drydock deploy`. It loads the table of commands, which alone has the summary. */
async function helpText(): Promise<string> {
  const [{ root }, { commandHelp }] = await Promise.all([import("../commands.ts"), import("../help.ts")])
  const entry = root.commands.deploy
  return entry && !isGroup(entry) ? commandHelp(entry, command, commandPath) : ""
}
