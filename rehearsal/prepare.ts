import * as Result from "effect/Result"
import type { Caller } from "../client/caller.ts"
import { processEnvironment } from "../client/environment.ts"
import { CliError } from "../client/errors.ts"
import type { ReadObserver } from "../client/files/read.ts"
import { credentialsFor } from "../client/registry/registry-auth.ts"
import { parseImage, type ReadFile } from "../compose/index.ts"
import { type OpenedRehearsal, openRehearsal, openSnapshot } from "./open.ts"
import { lookUpImages } from "./registry/look-up.ts"
import { isSnapshotFile, snapshotFrom } from "./snapshot/like.ts"
import { type Sources, swarmNamedIn } from "./sources.ts"
import { knownOf } from "./stack/known-images.ts"
import type { AskedTarget } from "./stack/target.ts"

export interface PrepareFlags {
  readonly like: string
  readonly as: string
  readonly managers: number | undefined
  readonly workers: number | undefined
  readonly registry: ReadonlyArray<string>
  readonly offline: boolean
}

/** Loads a stack, and queries the swarm and the registries. Nothing else in a rehearsal uses the network. */
export async function prepare(
  caller: Pick<Caller, "env" | "err" | "now"> & ReadObserver,
  flags: PrepareFlags,
  sources: Sources,
  readFile: ReadFile,
  newer?: OpenedRehearsal,
): Promise<OpenedRehearsal> {
  const as = targetOf(flags.as)
  const swarm = flags.like || swarmNamedIn(sources)
  if (flags.offline && swarm !== undefined && !isSnapshotFile(swarm))
    throw new CliError(`--offline cannot query ${swarm}. Save it with 'drydock snapshot', and pass that file to --like`)
  const { like, engine, lists } = swarm === undefined ? {} : await snapshotFrom(caller, swarm)
  const read =
    sources.stack.length === 0 && like
      ? openSnapshot(like, as)
      : openRehearsal(sources, { ...flags, like, lists, as, newer, env: processEnvironment(caller), readFile })
  const names = read.stack.specs.services.flatMap(({ TaskTemplate }) => TaskTemplate.ContainerSpec?.Image ?? [])
  const found = flags.offline
    ? { images: [], assumed: ["all images exist (--offline)"] }
    : await lookUpImages(
        names.filter((image) => !read.madeUpImages.has(image)),
        {
          engine,
          credentials: (image) => credentialsFor(caller, image),
          withheld: withheldFrom(read.named, flags.registry),
        },
      )
  // An image that no registry has is not missing under compose, because it may have been built on that host.
  const mayBeLocal = (Image: string): boolean => read.as === "compose" && knownOf({ Image }).hasCheck === undefined
  const images = found.images.filter(({ exists, repository }) => exists !== false || !mayBeLocal(repository))
  return {
    ...read,
    // The file's settings for images come last, so that they override what the registries returned.
    images: [...images, ...(read.images ?? [])],
    assumed: [...read.assumed, ...found.assumed],
    today: new Date(caller.now()).toISOString().slice(0, 10),
  }
}

/**
 * The images that are not looked up, with the reason. Their names contain variables, and a stranger's file could send
 * the values to any registry. Images of the `allowed` registries are looked up all the same.
 */
function withheldFrom(named: OpenedRehearsal["named"], allowed: ReadonlyArray<string>): ReadonlyMap<string, string> {
  return new Map(
    [...named].flatMap(([image, variables]) => {
      const [registry = ""] = Result.getOrUndefined(parseImage(image))?.name?.split("/") ?? []
      const names = variables.map((name) => `$${name}`).join(", ")
      return allowed.includes(registry)
        ? []
        : [[image, `not looked up, because the name contains ${names}: --registry ${registry} allows it`]]
    }),
  )
}

function targetOf(name: string): AskedTarget | undefined {
  if (name === "" || name === "drydock" || name === "swarm" || name === "compose" || name === "deploy")
    return name || undefined
  throw new CliError(`--as takes swarm, drydock, deploy or compose, not ${name}`)
}
