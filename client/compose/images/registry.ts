import { mountSources } from "../../../compose/engine/project.ts"
import type { Service } from "../../../compose/spec/types.ts"
import type { Caller } from "../../caller.ts"
import { CliError, interrupted } from "../../errors.ts"
import { pullImage } from "../../registry/pull.ts"
import { pushImage } from "../../registry/push.ts"
import { limiter } from "../execute.ts"
import type { OpenProject } from "../open.ts"
import type { Progress } from "../progress.ts"

export interface Pull {
  /** The name under which the pull's progress is reported. */
  readonly id: string
  readonly image: string
  readonly platform?: string | undefined
}

/** The images that a service mounts. */
export const mountPulls = (key: string, service: Service): ReadonlyArray<Pull> =>
  mountSources(service, "image").map((image, index) => ({ id: `${key}:volume ${index}`, image }))

/** Pulls images in parallel, and reports their progress. Returns the pulls that failed, with their errors. */
export async function pullImages(
  caller: Caller,
  { progress, env }: OpenProject,
  pulls: ReadonlyArray<Pull>,
  { quiet, canBuild }: { readonly quiet: boolean; readonly canBuild: (pull: Pull) => boolean },
): Promise<ReadonlyMap<Pull, CliError>> {
  const tell = quiet ? () => {} : progress.tell
  const failures = new Map<Pull, CliError>()
  await eachImage(progress, pulls, async (pull) => {
    const { id, image, platform = env.DOCKER_DEFAULT_PLATFORM } = pull
    tell({ id, text: "Pulling" })
    const error = await failureOf(progress, () => pullImage(caller, image, platform))
    if (error === undefined) return tell({ id, text: "Pulled", end: "done" })
    failures.set(pull, error)
    tell({
      id,
      status: error.message,
      ...(canBuild(pull) ? { text: "Warning", end: "warned" } : { text: "Error", end: "failed" }),
    })
  })
  return failures
}

/** Pushes the images of those services that build and name one, with all their tags. */
export async function pushImages(
  caller: Caller,
  { whole, progress }: OpenProject,
  keys: ReadonlyArray<string>,
  { quiet = false, ignoreFailures = false } = {},
): Promise<void> {
  const tell = quiet ? () => {} : progress.tell
  await eachImage(progress, keys, async (id) => {
    const { build, image } = whole.services.get(id) ?? {}
    if (build === undefined || image === undefined) return tell({ id, text: "Skipped", end: "done" })
    tell({ id, text: "Pushing" })
    const error = await failureOf(progress, async () => {
      for (const tag of new Set([image, ...(build.tags ?? [])])) await pushImage(caller, tag)
    })
    if (error !== undefined && !ignoreFailures) throw error
    tell(error ? { id, text: "Error", status: error.message, end: "failed" } : { id, text: "Pushed", end: "done" })
  })
}

/** Runs `act` for each item, as many at a time as `--parallel` allows. After an error, no further one begins. */
async function eachImage<A>(
  { parallel, during }: Progress,
  all: ReadonlyArray<A>,
  act: (one: A) => Promise<void>,
): Promise<void> {
  const limited = limiter(parallel)
  const errors: Array<unknown> = []
  await during(
    Promise.all(
      all.map((one) =>
        limited(async () => errors.length > 0 || act(one).catch((error: unknown) => errors.push(error))),
      ),
    ),
  )
  if (errors.length > 0) throw errors[0]
}

/** Runs `act`, and returns the engine's error, if any. An interruption is thrown. */
async function failureOf({ isDry }: Progress, act: () => Promise<void>): Promise<CliError | undefined> {
  try {
    if (!isDry) await act()
    return undefined
  } catch (error) {
    if (error instanceof CliError && error.exitCode !== interrupted) return error
    throw error
  }
}
