import { labels } from "../../compose/engine/labels.ts"
import { planDown } from "../../compose/engine/plan.ts"
import { imageOf } from "../../compose/engine/project.ts"
import { orphansOf } from "../../compose/engine/state.ts"
import { taggedImage } from "../../core/image-name.ts"
import type { Caller } from "../caller.ts"
import { execute } from "./execute.ts"
import type { OpenProject } from "./open.ts"
import { warn } from "./report.ts"
import { builtImages, readImages, readState } from "./state.ts"

export interface DownOptions {
  /** The services to remove. Empty means the whole project. */
  readonly services: ReadonlyArray<string>
  /** The value of `--rmi`, which selects the images to remove. Empty means none. */
  readonly rmi: "" | "local" | "all"
  readonly volumes: boolean
  readonly withOrphans: boolean
  readonly timeout: number | undefined
}

/** Stops and removes a project's containers and networks. */
export async function takeDown(
  caller: Caller,
  opened: OpenProject,
  { services: named, rmi, volumes, withOrphans, timeout }: DownOptions,
): Promise<void> {
  const { project, whole } = opened
  const { name, services } = project
  if (named.length > 0 && !named.some((key) => services.has(key)))
    return warn(caller, [`none of the services ${named.join(", ")} is running in project "${name}"`])
  const state = await readState(caller, project)
  // Without a compose file, all containers count as orphans. The project is then rebuilt from its containers, except
  // those of `run`, so a service that has only those would be left behind.
  const orphans = opened.files.length === 0 && named.length === 0 ? state.containers : orphansOf(whole, state)
  const plan = planDown(project, state, {
    services: named,
    volumes,
    ...(withOrphans && { orphans }),
    images: rmi === "" ? [] : await imagesToRemove(caller, opened, rmi, withOrphans && named.length === 0),
  })
  if (plan.length === 0 && services.size === 0)
    warn(caller, [`Warning: No resource found to remove for project ${JSON.stringify(name)}.`])
  await execute(caller, opened, plan, { timeout })
}

/** Removes all containers and networks of a project, also those of orphans and of inactive profiles. Volumes stay. */
export async function takeDownAll(caller: Caller, opened: OpenProject): Promise<void> {
  const state = await readState(caller, opened.whole)
  await execute(
    caller,
    opened,
    planDown(opened.whole, state, { services: [], orphans: state.containers, volumes: false }),
  )
}

/**
 * The images that `--rmi` removes: those built for the project's services, optionally for its orphans, and with "all"
 * also the pulled ones.
 */
async function imagesToRemove(
  caller: Caller,
  { project }: OpenProject,
  which: string,
  withOrphans: boolean,
): Promise<ReadonlyArray<string>> {
  const [present, built] = await Promise.all([readImages(caller, project), builtImages(caller, project.name, false)])
  const named = [...project.services].flatMap(([key, { image }]) =>
    which === "all" || image === undefined ? [imageOf(project, key)] : [],
  )
  const used = [...present.keys()].map(taggedImage)
  const labelled = built
    .filter(({ Labels }) => withOrphans || project.services.has(Labels?.[labels.service] ?? ""))
    .flatMap(({ RepoTags }) => RepoTags?.find((tag) => used.includes(tag)) ?? RepoTags?.[0] ?? [])
  return [
    ...new Set(
      [...named.filter((image) => present.has(image)), ...labelled].map((image) =>
        image.includes("@") ? image : taggedImage(image),
      ),
    ),
  ]
}
