// Deploys the compose project of `drydock sim FILE`, with placeholders for the images that cannot be built.

import * as Result from "effect/Result"
import { buildKitFeature, isRemote } from "../../client/compose/images/bake.ts"
import type { ProjectToDeploy } from "../../client/deploy/options.ts"
import type { CheckoutBoundary } from "../../client/files/checkout-boundary.ts"
import { imageOf, mapServices } from "../../compose/engine/project.ts"
import type { SourceFile, StackSpecs } from "../../compose/index.ts"
import type { Build, Service } from "../../compose/spec/types.ts"
import { join, resolve } from "../../core/platform/path.ts"
import { builtImage } from "../../rehearsal/snapshot/without-shipments.ts"
import { supplyCluster } from "../../sim/assumptions/supply.ts"
import type { DeployNotes } from "../../sim/cluster/deploy-file.ts"
import type { Simulation } from "../../sim/cluster/simulation.ts"
import type { Cli } from "../cli.ts"
import { ProjectRefused, SimulatedDeploy } from "../library/simulated-deploy.ts"
import { watchBuilds } from "./own-builds.ts"

/** The compose files that the user has named, and their surroundings. */
export interface FileSource {
  readonly files: ReadonlyArray<SourceFile>
  /** The absolute paths of `files`. */
  readonly paths: ReadonlyArray<string>
  readonly directory: string
  readonly env: Readonly<Record<string, string>>
  /** The variables of the shell that look like secrets, and that `env` lacks. */
  readonly withheld: ReadonlyArray<string>
  readonly boundary: CheckoutBoundary
  readonly name: string | undefined
}

/** A stack or project that is loaded, and waits for its cluster. */
export interface Deployable {
  /** The specs of its services, which show what nodes and images it expects. */
  readonly specs: StackSpecs
  /** The made-up values of its variables. */
  readonly madeUp: Readonly<Record<string, string>>
  /** The names of the variables that its files use. */
  readonly variables: ReadonlyArray<string>
  /** Deploys it without waiting for its tasks, until `signal` aborts. */
  deploy(cluster: Simulation, signal: AbortSignal): Promise<DeployNotes>
}

export async function openProject(cli: Cli, source: FileSource): Promise<Deployable> {
  const { directory, paths, env, withheld, name, boundary } = source
  let output = ""
  const run = new SimulatedDeploy({
    directory,
    files: paths,
    name,
    env,
    withheld,
    boundary,
    now: cli.now,
    args: ["--detach", "--quiet"],
    print: (text) => {
      output += Buffer.from(text).toString()
    },
  })
  const { project, answers, specs, madeUp, variables, assumed } = await run.readAssuming()

  if (specs.services.length === 0)
    throw new ProjectRefused(
      `no service selected${project.profiles.length > 0 ? `. Set COMPOSE_PROFILES to some of: ${project.profiles.join(", ")}` : ""}`,
    )

  async function deploy(cluster: Simulation, signal: AbortSignal): Promise<DeployNotes> {
    const supplied = supplyCluster(specs, project.project, (request) => cluster.request(request))
    // For each service whose image cannot be built, the reason.
    const unbuilt = new Map<string, string>()
    for (const [key, { build }] of project.whole.services) {
      const obstacle = build && obstacleTo(build, boundary)
      if (obstacle) unbuilt.set(key, obstacle)
    }

    const buildable = withPlaceholders(project, [...unbuilt.keys()])
    await run.deploy(
      cluster,
      buildable,
      answers,
      watchBuilds(cli, signal, (key, why) => unbuilt.set(key, why)),
    )
    const builds = [...unbuilt].flatMap(([key, why]) =>
      project.project.services.has(key) ? `${key} can be built (here: ${why})` : [],
    )
    // The assumptions already name the variables that are not set.
    const ofFiles = project.warnings.flatMap((warning) => (/ not set\b/.test(warning) ? [] : `Warning: ${warning}`))
    return { assumed: [...supplied, ...assumed, builds], warnings: [...ofFiles, ...warningsIn(output)] }
  }
  return { specs, madeUp, variables, deploy }
}

/** Why the simulation does not even try a build. */
function obstacleTo(build: Build, boundary: CheckoutBoundary): string | undefined {
  const { context = ".", dockerfile = "Dockerfile", dockerfile_inline: inline } = build
  if (isRemote(context)) return "its context would be downloaded"
  const recipe = resolve(context, dockerfile)
  const read = [context, recipe, `${recipe}.dockerignore`, join(context, ".dockerignore")]
  if (read.some((path) => boundary.excludes(path))) return "it needs files that were not read"

  const text = inline ?? new TextDecoder().decode(Result.getOrUndefined(boundary.readFile(recipe)))
  return buildKitFeature(build, text) && "it needs BuildKit"
}

/** The project with a placeholder's image for these services, and for all that use the same image. */
function withPlaceholders(loaded: ProjectToDeploy, keys: ReadonlyArray<string>): ProjectToDeploy {
  const images = new Map(keys.map((key) => [imageOf(loaded.whole, key), builtImage(key)]))
  const replace = (service: Service, key: string): Service => {
    const image = images.get(imageOf(loaded.whole, key))
    if (image === undefined) return service
    const { build: _, pull_policy: __, ...rest } = service
    return { ...rest, image }
  }
  return { ...loaded, project: mapServices(loaded.project, replace), whole: mapServices(loaded.whole, replace) }
}

/** The warnings among what a deploy has printed. The screen shows the rest. */
const warningsIn = (output: string): ReadonlyArray<string> => output.match(/^Warning: .*/gm) ?? []
