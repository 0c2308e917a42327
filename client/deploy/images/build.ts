import { isDeepStrictEqual } from "node:util"
import { withBases } from "../../../compose/engine/images.ts"
import { imageOf, mapServices } from "../../../compose/engine/project.ts"
import type { Project } from "../../../compose/spec/types.ts"
import { listed } from "../../../core/counted.ts"
import { overlay } from "../../caller.ts"
import { buildImages } from "../../compose/images/build.ts"
import { plainProgress } from "../../compose/progress.ts"
import { CliError, ConnectionError, interrupted } from "../../errors.ts"
import { ContextCopies } from "../context-copies.ts"
import type { ImagePlan } from "../deployment.ts"
import type { BuildOutcome, Deployer } from "../events.ts"
import { platformName } from "./platforms.ts"

/** A failed build, with its exit code, and with advice on how to avoid the build if services name a published image. */
export class BuildFailure extends CliError {
  /** The builder's error, without the advice. */
  override readonly cause: CliError

  /** `built` are the services that were to be built. */
  constructor(cause: CliError, project: Project, built: ReadonlyArray<string>) {
    super([cause.message, pullAdvice(project, built)].filter((text) => text !== "").join("\n"), cause.exitCode)
    this.cause = cause
  }
}

function pullAdvice({ services }: Project, built: ReadonlyArray<string>): string {
  const named = built.filter((key) => services.get(key)?.image !== undefined)
  if (named.length === 0) return ""
  const goal = `To pull the image of ${listed(named)} instead of building it`
  if (named.length === built.length) return `${goal}, deploy with --no-build`
  // Without the names of services, --no-build would be refused for those that name no image.
  return `${goal}, remove its key build, or deploy with: --no-build ${named.join(" ")}`
}

/** The title of a service's image in events. Services with the same build share one. */
export function titleOf({ loaded: { project }, selected }: ImagePlan, key: string): string {
  const buildOf = (name: string) =>
    [...project.services].find(([other, { build }]) => build && imageOf(project, other) === imageOf(project, name))?.[1]
      .build
  const build = buildOf(key)
  if (build === undefined) return `image ${key}`
  return `build ${listed(selected.filter((other) => isDeepStrictEqual(buildOf(other), build)).sort()) || key}`
}

/**
 * Builds the images of these services. It returns a failed build instead of throwing, since a dry run continues after
 * it. An interrupt or a lost connection is thrown. `tagOf` gives an additional tag for a service's image.
 */
export async function build(
  builder: Deployer,
  deployment: ImagePlan,
  keys: ReadonlyArray<string>,
  tagOf: (key: string) => string | undefined,
  isToShip = false,
): Promise<BuildFailure | undefined> {
  const { loaded, images, umasks } = deployment
  const whole = mapServices(loaded.whole, (service, key) => {
    if (service.build === undefined) return service
    // A service that is not deployed may still be built, as the base of another.
    const platform = service.platform ?? platformName(images.platforms.get(key) ?? [...images.platforms.values()][0])
    const tags = [service.build.tags ?? [], tagOf(key) ?? []].flat()
    return { ...service, platform, build: { ...service.build, tags, platforms: [platform] } }
  })
  const write = (text: string | Uint8Array): void => builder.emit({ type: "build-output", text })
  const logged = overlay(builder, { out: write, err: write, confirm: async () => false })
  const progress = plainProgress(write, loaded.env)
  const onBuild = (service: string): void => builder.emit({ type: "build-turn", service })

  const needed = withBases(whole, keys)
  const copies = new ContextCopies(umasks)
  let outcome: BuildOutcome = "cancelled"
  builder.emit({ type: "build-started", titles: new Map(keys.map((key) => [key, titleOf(deployment, key)])) })
  try {
    const converted = mapServices(whole, (service, key) =>
      service.build && needed.includes(key) ? { ...service, build: copies.convert(service.build) } : service,
    )
    const opened = { ...loaded, whole: converted, files: [], envFiles: [], progress }
    const how = { isToRun: true, isUnlabelled: true, isToShip, onBuild }
    await buildImages(logged, opened, keys, how).catch((error: unknown) => {
      if (!(error instanceof CliError) || error.exitCode !== interrupted) outcome = "failed"
      throw error
    })
    outcome = "built"
    return undefined
  } catch (error) {
    if (!(error instanceof CliError) || error instanceof ConnectionError || error.exitCode === interrupted) throw error
    return new BuildFailure(error, loaded.project, keys)
  } finally {
    builder.emit({ type: "build-ended", outcome })
    copies.remove()
  }
}
