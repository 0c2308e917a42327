// Opens the file of `drydock sim FILE`, which may be a stranger's, as a stack or as a project.

import { devNull, homedir } from "node:os"
import * as Result from "effect/Result"
import { defaultFiles, readText } from "../../client/compose/read-project.ts"
import { withoutGit } from "../../client/deploy/checkout.ts"
import { processEnvironment } from "../../client/environment.ts"
import { CliError } from "../../client/errors.ts"
import { CheckoutBoundary, isOfGit, realPathOf } from "../../client/files/checkout-boundary.ts"
import { droppedText, renderErrors, type SourceFile } from "../../compose/index.ts"
import type { Runner } from "../../compose/keys/key.ts"
import { missingBaseError } from "../../compose/override.ts"
import { parseAnyDialect } from "../../compose/parse.ts"
import { homeVariable } from "../../core/client-path.ts"
import { existsSync, statSync } from "../../core/platform/files.ts"
import { basename, dirname, join, relative, resolve } from "../../core/platform/path.ts"
import { looksSecret } from "../../core/redaction/looks-secret.ts"
import { shellWord } from "../../core/shell-word.ts"
import { chooseRunners, withCause } from "../../rehearsal/stack/target.ts"
import { AssumedCheckout } from "../../sim/assumptions/checkout.ts"
import { shownPath } from "../../sim/assumptions/files.ts"
import { withKnowableConstraints } from "../../sim/assumptions/knowable.ts"
import { statement } from "../../sim/assumptions/words.ts"
import { deployLoaded } from "../../sim/cluster/deploy-file.ts"
import { noteIgnoredNames } from "../../sim/cluster/ignored-names.ts"
import { convertLoaded, StackError } from "../../sim/cluster/stack.ts"
import type { Cli } from "../cli.ts"
import { ProjectRefused } from "../library/simulated-deploy.ts"
import { silentlyIgnored } from "../stack/ignored-keys.ts"
import { type Deployable, type FileSource, openProject } from "./own-project.ts"

export interface OwnFileOptions {
  /** A compose file or the folder of a project, followed by any override files. */
  readonly paths: ReadonlyArray<string>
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
  /** A line with the command that rehearses the file. */
  readonly nextStep: string
  /** Lines that say which variables of the shell it got, and which variables and files it did not. Only complete after the deploy. */
  boundaryNotes(): ReadonlyArray<string>
}

/** Loads the file with stand-ins for what it lacks. Throws CliError if it is invalid. */
export async function openOwnFile(cli: Cli, options: OwnFileOptions): Promise<OwnFile> {
  const file = await withoutGit(() => open(cli, options))
  return { ...file, deploy: (cluster, signal) => withoutGit(() => file.deploy(cluster, signal)) }
}

async function open(cli: Cli, { paths: given, cwd, name, stackOption }: OwnFileOptions): Promise<OwnFile> {
  const paths = given.flatMap((path) => filesAt(cli, resolve(cwd, path), path))
  const directory = dirname(paths[0] ?? cwd)
  const boundary = new CheckoutBoundary(paths, cli.env[homeVariable] || homedir())
  const unread = (): ReadonlyArray<string> => unreadLines(boundary, directory)

  const files = paths.map((file): SourceFile => {
    const shown = relative(cwd, file).startsWith("..") ? file : relative(cwd, file)
    if (boundary.excludes(file))
      throw new CliError(
        `${shown} leads to ${realPathOf(file)}, which is not part of ${boundary.root}. To run it, name that path`,
      )
    return { path: shown, text: readText(file, shown) }
  })
  const { PWD: _, ...shell } = processEnvironment(cli)
  const withheld = Object.entries(shell).flatMap(([name, value]) => (looksSecret({ name, value }) ? name : []))
  const taken = Object.fromEntries(Object.entries(shell).filter(([name]) => !withheld.includes(name)))
  // A file that uses $PWD expects to be deployed from its checkout.
  const env = { ...taken, PWD: boundary.has(cwd) ? cwd : directory }
  const source: FileSource = { files, paths, directory, env, withheld, boundary, name }

  const roots = files.flatMap((file) => parseAnyDialect(file)?.root ?? [])
  const { runners, why } = chooseRunners(files, roots, stackOption === "--as swarm" ? "swarm" : undefined, stackOption)
  let firstError: Error | undefined
  for (const runner of runners) {
    try {
      const opened = runner === "stack" ? openStack(source) : await openProject(cli, source)
      const reason = firstError ? `${runner === "stack" ? "docker compose" : "docker stack deploy"} refuses it` : why
      const kind = runner === "stack" ? "stack" : "compose project"
      return {
        ...opened,
        deploy(cluster, signal) {
          confinePackages(boundary)
          return opened.deploy(cluster, signal)
        },
        boundaryNotes: () => [...variableLines(opened.variables, Object.keys(taken), withheld), ...unread()],
        title: `${files[0]?.path} runs as the ${kind} ${opened.specs.namespace}, because ${reason}`,
        nextStep: `To see what updates and failed nodes do to it: ${rehearsalOf(files, runner, stackOption)}`,
      }
    } catch (error) {
      if (!(error instanceof CliError || error instanceof StackError)) throw error
      firstError ??= error
      if (error instanceof ProjectRefused) break
    }
  }

  const withoutBase = missingBaseError(
    files,
    (path) => (existsSync(resolve(cwd, path)) ? boundary.readFile(resolve(cwd, path)) : Result.fail("missing")),
    (all) => `drydock sim ${all.map(shellWord).join(" ")}`,
  )
  throw new CliError(withoutBase ?? [withCause(firstError?.message ?? "", files), ...unread()].join("\n"))
}

/** The command that rehearses the files as they are read here. */
function rehearsalOf(files: ReadonlyArray<SourceFile>, runner: Runner, option: OwnFileOptions["stackOption"]): string {
  const paths = files.map(({ path }) => (files.length > 1 ? `-f ${shellWord(path)}` : shellWord(path)))
  const target = runner !== "stack" ? "deploy" : option === "--as swarm" ? "swarm" : "drydock"
  return ["drydock rehearse --as", target, ...paths].join(" ")
}

/**
 * Leaves simulated builds only the packages that are installed in the file's checkout. They look below the working
 * directory and in npm's cache, which has the private packages of the user's other projects.
 */
function confinePackages({ root, isHome }: CheckoutBoundary): void {
  process.env.npm_config_cache = devNull
  if (isHome) process.env.DRYDOCK_HOST_PACKAGES = "0"
  else process.chdir(root)
}

/** The line that names the files outside the boundary, if the file has asked for any. */
function unreadLines({ outside, root, isHome }: CheckoutBoundary, directory: string): ReadonlyArray<string> {
  const shown = (paths: ReadonlyArray<string>) => paths.map((path) => shownPath(directory, path))
  const ofGit = isHome ? [] : [...outside].filter((path) => isOfGit(relative(root, realPathOf(path))))
  const names = shown([...outside].filter((path) => !ofGit.includes(path)))
  const atHome = `not read, because ${root} holds your private files. Move the file to a folder of its own`
  const forToken = "not read, because git's settings can hold a token"
  return isHome
    ? statement(names, `was ${atHome}`, `were ${atHome}`)
    : [
        ...statement(
          names,
          `was not read, because it is not part of ${root}`,
          `were not read, because they are not part of ${root}`,
        ),
        ...statement(shown(ofGit), `was ${forToken}`, `were ${forToken}`),
      ]
}

/** The lines that say which of the used variables come from the shell, and which of the shell's were withheld. */
function variableLines(
  used: ReadonlyArray<string>,
  taken: ReadonlyArray<string>,
  withheld: ReadonlyArray<string>,
): ReadonlyArray<string> {
  const usedOf = (names: ReadonlyArray<string>): ReadonlyArray<string> =>
    used.filter((name) => names.includes(name)).map((name) => `$${name}`)
  return [
    ...statement(usedOf(taken), "was taken from your environment", "were taken from your environment"),
    ...statement(
      usedOf(withheld),
      "was not taken from your environment, because it looks like a secret. Only .env can set it",
      "were not taken from your environment, because they look like secrets. Only .env can set them",
    ),
  ]
}

/** The file itself, or those that docker compose finds in a folder. */
function filesAt(cli: Cli, path: string, shown: string): ReadonlyArray<string> {
  if (!existsSync(path) || !statSync(path).isDirectory()) return [path]
  const reader = { cwd: path, env: { COMPOSE_DISABLE_ENV_FILE: "1" }, err: cli.err, now: cli.now, stdin: cli.stdin }
  const found = defaultFiles(reader).filter((file) => file === join(path, basename(file)))
  if (found.length === 0) throw new CliError(`${shown} has no compose.yaml or docker-compose.yml: name the file`)
  return found
}

function openStack(source: FileSource): Deployable {
  const checkout = new AssumedCheckout({ ...source, readFile: source.boundary.readFile })
  const loaded = Result.getOrThrowWith(checkout.loadStack(), (errors) => new CliError(renderErrors(errors, "deploy")))
  const namespace = source.name ?? stackNameFor(source)
  return {
    specs: withKnowableConstraints(convertLoaded(loaded, namespace, checkout)).specs,
    madeUp: checkout.madeUp,
    variables: checkout.variables,
    async deploy(cluster) {
      noteIgnoredNames(cluster, loaded)
      const { assumed, warnings } = deployLoaded({ loaded, checkout }, namespace, (request) => cluster.request(request))
      const silent = droppedText(silentlyIgnored(loaded)).match(/.+/g) ?? []
      return { assumed, warnings: [...warnings, ...silent] }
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
