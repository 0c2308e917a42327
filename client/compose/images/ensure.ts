import { mustBuild, mustPull } from "../../../compose/engine/images.ts"
import { type EngineProject, imageOf } from "../../../compose/engine/project.ts"
import type { ProjectState } from "../../../compose/engine/state.ts"
import { taggedImage } from "../../../core/image-name.ts"
import type { Caller } from "../../caller.ts"
import type { OpenProject } from "../open.ts"
import { isSimulated, readImages } from "../state.ts"
import type { BuildOptions } from "./bake.ts"
import { buildImages } from "./build.ts"
import { mountPulls, type Pull, pullImages } from "./registry.ts"

/**
 * Pulls and builds what the services' policies ask for, each image once; without `build`, nothing is built. Returns the
 * images that the engine has afterwards.
 */
export async function ensureImages(
  caller: Caller,
  opened: OpenProject,
  build: BuildOptions | undefined,
): Promise<ProjectState["images"]> {
  const { project } = opened
  let images = await readImages(caller, project)
  const buildable = new Set(
    [...project.services].flatMap(([key, service]) =>
      build && service.build ? [taggedImage(imageOf(project, key))] : [],
    ),
  )
  const canBuild = ({ image }: Pull) => buildable.has(taggedImage(image))
  let pulls = neededPulls(project, images, canBuild)
  // A simulated registry has every image, and none of them has the project's sources.
  if (pulls.some(canBuild) && (await isSimulated(caller))) pulls = pulls.filter((pull) => !canBuild(pull))
  const failures = await pullImages(caller, opened, pulls, { quiet: false, canBuild })
  for (const [pull, error] of failures) if (!canBuild(pull)) throw error
  if (pulls.length > 0) images = await readImages(caller, project)
  const built = [...project.services].flatMap(([key, service]) =>
    mustBuild(service, images.get(imageOf(project, key))) ? [key] : [],
  )
  if (build === undefined || built.length === 0) return images
  await buildImages(caller, opened, built, { ...build, isToRun: true })
  return readImages(caller, project)
}

function neededPulls(
  project: EngineProject,
  images: ProjectState["images"],
  canBuild: (pull: Pull) => boolean,
): ReadonlyArray<Pull> {
  const all = [...project.services].flatMap(([key, service]) => {
    const own = { id: key, image: imageOf(project, key), platform: service.platform }
    const mounted = mountPulls(key, service).filter(({ image }) => !images.has(image))
    // If an image can be built, only the service that builds it decides whether it is pulled.
    const isPulled = mustPull(service, images.get(own.image)) && (service.build !== undefined || !canBuild(own))
    return [...(isPulled ? [own] : []), ...mounted.filter((pull) => !canBuild(pull))]
  })
  return [
    ...new Map(all.toReversed().map((pull: Pull) => [`${taggedImage(pull.image)} ${pull.platform}`, pull])).values(),
  ].reverse()
}
