// Opens the file of `drydock sim FILE`, which may be a stranger's, as a stack or as a project.

import * as Result from "effect/Result"
import { defaultFiles, readText } from "../../client/compose/read-project.ts"
import { processEnvironment } from "../../client/environment.ts"
import { CliError } from "../../client/errors.ts"
import { CheckoutBoundary, realPathOf } from "../../client/files/checkout-boundary.ts"
import { ignoredText, renderErrors, type SourceFile, type StackSpecs } from "../../compose/index.ts"
import { parse } from "../../compose/parse.ts"
import { homeVariable } from "../../core/client-path.ts"
import { existsSync, statSync } from "../../core/platform/files.ts"
import { basename, dirname, join, relative, resolve } from "../../core/platform/path.ts"
import { chooseTarget, withCause } from "../../rehearsal/stack/target.ts"
import { AssumedCheckout } from "../../sim/assumptions/checkout.ts"
import { withKnowableConstraints } from "../../sim/assumptions/constraints.ts"
import { shownPath } from "../../sim/assumptions/files.ts"
import { supplyCluster } from "../../sim/assumptions/supply.ts"
import { statement } from "../../sim/assumptions/words.ts"
import { convertFor } from "../../sim/cluster/deploy-file.ts"
import { type ClusterRequest, convertLoaded, deploySpecs, StackError } from "../../sim/cluster/stack.ts"
import type { Cli } from "../cli.ts"
import { ProjectRefused } from "../library/simulated-deploy.ts"
import { type Deployable, type FileSource, openProject } from "./own-project.ts"

export interface OwnFileOptions {
  /** A compose file, or the folder of a project. */
  readonly path: string
  /** The user's working directory. */
  readonly cwd: string
  readonly name: string | undefined
  /** The option that says that the file is a stack, if there is one. */
  readonly stackOption: "--as swarm" | "--like" | undefined
}

/** A file that is ready to be deployed. */
export interface OwnFile extends Deployable {
  /** A line that says how the file is read, and why. */
  readonly title: string
  /**
   * Lines that name the files that were not read, because they are outside the checkout. Only complete after the
   * deploy.
   */
  unread(): ReadonlyArray<string>
}

/** Loads the file with stand-ins for what it lacks. Throws CliError if it is invalid. */
export async function openOwnFile(cli: Cli, { path, cwd, name, stackOption }: OwnFileOptions): Promise<OwnFile> {
  const paths = filesAt(cli, resolve(cwd, path), path)
  const directory = dirname(paths[0] ?? path)
  const boundary = new CheckoutBoundary(directory, cli.env[homeVariable])
  const unread = (): ReadonlyArray<string> =>
    statement(
      [...boundary.outside].map((outside) => shownPath(directory, outside)),
      `was not read, because it is not part of ${boundary.root}`,
      `were not read, because they are not part of ${boundary.root}`,
    )

  const files = paths.map((file): SourceFile => {
    const shown = relative(cwd, file).startsWith("..") ? file : relative(cwd, file)
    if (boundary.excludes(file))
      throw new CliError(
        `${shown} leads to ${realPathOf(file)}, which is not part of ${boundary.root}. To run it, name that path`,
      )
    return { path: shown, text: readText(file, shown) }
  })
  // A file that uses $PWD expects to be deployed from its checkout.
  const env = { ...processEnvironment(cli), PWD: boundary.has(cwd) ? cwd : directory }
  const source: FileSource = { files, paths, directory, env, boundary, name }

  const roots = files.flatMap((file) => Result.getOrUndefined(parse(file))?.root ?? [])
  const { runners, why } = chooseTarget(files, roots, stackOption === "--as swarm" ? "swarm" : undefined, stackOption)
  let firstError: Error | undefined
  for (const runner of runners) {
    try {
      const opened = runner === "stack" ? openStack(cli, source) : await openProject(cli, source)
      const reason = firstError ? `${runner === "stack" ? "docker compose" : "docker stack deploy"} refuses it` : why
      const kind = runner === "stack" ? "stack" : "compose project"
      return {
        ...opened,
        unread,
        title: `${files[0]?.path} runs as the ${kind} ${opened.specs.namespace}, because ${reason}`,
      }
    } catch (error) {
      if (!(error instanceof CliError || error instanceof StackError)) throw error
      firstError ??= error
      if (error instanceof ProjectRefused) break
    }
  }
  throw new CliError([withCause(firstError?.message ?? "", files), ...unread()].join("\n"))
}

/** The file itself, or those that docker compose finds in a folder. */
function filesAt(cli: Cli, path: string, shown: string): ReadonlyArray<string> {
  if (!existsSync(path) || !statSync(path).isDirectory()) return [path]
  const reader = { cwd: path, env: { COMPOSE_DISABLE_ENV_FILE: "1" }, err: cli.err, now: cli.now, stdin: cli.stdin }
  const found = defaultFiles(reader).filter((file) => file === join(path, basename(file)))
  if (found.length === 0) throw new CliError(`${shown} has no compose.yaml or docker-compose.yml: name the file`)
  return found
}

function openStack(cli: Cli, source: FileSource): Deployable {
  const checkout = new AssumedCheckout({ ...source, readFile: source.boundary.readFile })
  const loaded = Result.getOrThrowWith(checkout.loadStack(), (errors) => new CliError(renderErrors(errors, "deploy")))
  const namespace = source.name ?? stackNameFor(source)
  const { specs, assumed } = withKnowableConstraints(convertLoaded(loaded, namespace, checkout))
  return {
    specs,
    madeUp: checkout.madeUp,
    deploy(cluster) {
      const ask: ClusterRequest = (request) => cluster.request(request)
      cli.err(ignoredText(loaded.ignored))
      const supplied = supplyCluster(specs, loaded.config, ask)
      const converted: StackSpecs = withKnowableConstraints(convertFor(ask, loaded, namespace, checkout)).specs
      for (const note of converted.notes ?? []) cli.err(`Note: ${note}\n`)
      deploySpecs(converted, ask)
      return Promise.resolve([...supplied, assumed, ...checkout.assumed])
    },
  }
}

/**
 * The longest generated stack name. It leaves room for the names of services, which may have 63 characters together
 * with it.
 */
const stackName_max = 16

/** The file's name, or that of its folder if the file has a usual one such as docker-stack.yml. */
function stackNameFor({ paths: [path = ""], directory }: FileSource): string {
  const plain = (name: string): string =>
    (name.toLowerCase().match(/[a-z\d]+/g) ?? [])
      .filter((word) => !/^(docker|compose|stack|swarm|ya?ml)$/.test(word))
      .join("-")
  const name = plain(basename(path)) || plain(basename(directory)) || "stack"
  return name.slice(0, stackName_max).replace(/-$/, "")
}
