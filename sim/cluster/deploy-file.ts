import * as Result from "effect/Result"
import { dependsOnTarget, stackTarget } from "../../client/stack-target.ts"
import { previewLines } from "../../client/wanted-stack.ts"
import {
  decodeEnvFile,
  dotEnvOver,
  droppedText,
  ignoredText,
  type LoadedStack,
  loadProject,
  namespaceLabel,
  type SourceFile,
  type StackSpecs,
  type StackTarget,
  stackOf,
} from "../../compose/index.ts"
import { resolve } from "../../core/platform/path.ts"
import { lossWarnings } from "../../scheduler/data/taken-data.ts"
import {
  type ClusterRequest,
  convertLoaded,
  deploySpecs,
  listOfFiles,
  loadStackFile,
  orThrow,
  type ReadOptions,
  readWhole,
  StackError,
  type StackFiles,
  sourcesOf,
} from "./stack.ts"

/** The options of `drydock stack deploy`. */
export interface DeployOptions extends ReadOptions {
  /** The rules for reading the file: those of `docker stack` (the default), or the Compose Specification. */
  readonly compat?: "swarm" | "spec"
  /** With `compat: "spec"`: the profiles to enable. */
  readonly profiles?: ReadonlyArray<string>
  /** With `compat: "spec"`: files to read instead of the `.env` beside the compose file. */
  readonly envFiles?: ReadonlyArray<string>
  /** Removes the stack's services that are not in the file. */
  readonly prune?: boolean
  /** Deploys changed secrets and configs as new versions. */
  readonly rotate?: boolean
  /** Changes nothing. The result also has the lines of `drydock stack diff`. */
  readonly dryRun?: boolean
}

/** Builds and uploads are asynchronous, so a file that needs them is refused with the line to write instead. */
export function withProjectAdvice<A>(file: StackFiles, stack: string, deploy: () => A): A {
  try {
    return deploy()
  } catch (error) {
    if (error instanceof Error && "path" in file && /\bbuild:/.test(sourcesOf(file).sources[0]?.text ?? "")) {
      const options = `{ path: ${JSON.stringify(file.path)}, name: ${JSON.stringify(stack)} }`
      error.message += `\n\nTo build and deploy it as 'drydock deploy' does:\n  import { deployProject } from "drydock/sim/project"\n  await deployProject(cluster, ${options})`
    }
    throw error
  }
}

/** Deploys as `drydock stack deploy --detach --resolve-image never` does. Returns the warnings that it prints. */
export function deployStack(
  file: StackFiles,
  stack: string,
  ask: ClusterRequest,
  options: DeployOptions = {},
): ReadonlyArray<string> {
  const { compat = "swarm", prune = false, rotate = false, dryRun = false } = options
  if (compat !== "swarm" && compat !== "spec") throw new TypeError('compat is "swarm" or "spec"')
  for (const [name, value] of Object.entries({ prune, rotate, dryRun }))
    if (typeof value !== "boolean") throw new TypeError(`${name} is true or false`)
  for (const name of ["profiles", "envFiles"] as const)
    if (options[name] !== undefined && (compat !== "spec" || !Array.isArray(options[name])))
      throw new TypeError(`${name} is a list, and needs compat: "spec"`)

  const loaded = compat === "spec" ? loadProjectFile(file, options) : loadStackFile(file, options)
  const specs = convertFor(ask, loaded, stack, options)
  const deployed = deploySpecs(specs, ask, { prune, rotate, ...(dryRun && { preview: "steps" }) })
  return [
    ...(ignoredText(loaded.ignored) + droppedText(specs.dropped ?? [])).split("\n").filter((line) => line !== ""),
    ...(specs.notes ?? []),
    ...deployed.Unapplied,
    ...deployed.Warnings,
    ...lossWarnings(deployed),
    ...(dryRun ? deployed.Steps.flatMap(previewLines) : []),
  ]
}

/** Converts a stack for a cluster. Throws StackError for a restriction that the cluster cannot honour. */
export function convertFor(
  ask: ClusterRequest,
  loaded: LoadedStack,
  stack: string,
  options: ReadOptions = {},
): StackSpecs {
  const general = convertLoaded(loaded, stack, options)
  return dependsOnTarget(general) ? convertLoaded(loaded, stack, options, targetOf(stack, ask)) : general
}

function targetOf(stack: string, ask: ClusterRequest): StackTarget {
  const services = ask({ op: "service.list", filters: { label: [`${namespaceLabel}=${stack}`] }, status: false })
  const deployed = services.map(({ Spec }) => Spec)
  return stackTarget(ask({ op: "node.list", filters: {} }), deployed)
}

function loadProjectFile(file: StackFiles, options: DeployOptions): LoadedStack {
  const { sources, directory } = sourcesOf(file)
  const { readFile = readWhole } = options
  const fail = (message: string): never => {
    throw new StackError(message)
  }
  const read = (path: string): SourceFile => ({
    path,
    text: decodeEnvFile(Result.getOrElse(readFile(resolve(path)), fail)),
  })
  const envFiles = options.envFiles ?? [resolve(directory, ".env")].filter((path) => Result.isSuccess(readFile(path)))
  const env = dotEnvOver(options.env ?? {}, envFiles.map(read), fail)
  const profiles = options.profiles ?? (env.COMPOSE_PROFILES ?? "").split(",").map((name) => name.trim())
  const paths = listOfFiles(file).map((one) => ("text" in one ? "-" : resolve(one.path)))
  const input = { files: sources, paths, directory, env, readFile, profiles, name: env.COMPOSE_PROJECT_NAME ?? "" }
  return stackOf(orThrow(loadProject({ ...input, allResources: true, forSwarm: true })))
}
