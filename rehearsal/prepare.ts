import * as Result from "effect/Result"
import type { Caller } from "../client/caller.ts"
import { processEnvironment } from "../client/environment.ts"
import { CliError } from "../client/errors.ts"
import type { ReadObserver } from "../client/files/read.ts"
import { credentialsFor } from "../client/registry-auth.ts"
import { parseImage, type ReadFile } from "../compose/index.ts"
import type { Orchestrator } from "../sim/cluster/failure-detector.ts"
import { type OpenedRehearsal, openRehearsal, openSnapshot, type Sources, swarmNamedIn } from "./open.ts"
import { lookUpImages } from "./registry/look-up.ts"
import { isSnapshotFile, snapshotFrom } from "./snapshot/like.ts"

export interface PrepareFlags {
  readonly like: string
  readonly as: string
  readonly managers: number | undefined
  readonly workers: number | undefined
  readonly registry: ReadonlyArray<string>
  readonly offline: boolean
}

/** A stack with all that the swarm and the registries tell of it. Nothing else in a rehearsal uses the network. */
export async function prepare(
  caller: Pick<Caller, "env" | "err" | "now"> & ReadObserver,
  flags: PrepareFlags,
  sources: Sources,
  readFile: ReadFile,
): Promise<OpenedRehearsal> {
  const as = orchestratorOf(flags.as)
  const swarm = flags.like || swarmNamedIn(sources)
  if (flags.offline && swarm !== undefined && !isSnapshotFile(swarm))
    throw new CliError(
      `--offline asks no swarm: write ${swarm} down with 'drydock snapshot', and give that file to --like`,
    )
  const { like, engine } = swarm === undefined ? {} : await snapshotFrom(caller, swarm)
  const read =
    sources.stack.length === 0 && like
      ? openSnapshot(like, as)
      : openRehearsal(sources, { ...flags, like, as, env: processEnvironment(caller), readFile })
  const images = read.stack.specs.services.flatMap(({ TaskTemplate }) => TaskTemplate.ContainerSpec?.Image ?? [])
  const found = flags.offline
    ? { images: [], assumed: ["all images exist (--offline)"] }
    : await lookUpImages(
        images.filter((image) => !read.madeUpImages.has(image)),
        {
          engine,
          credentials: (image) => credentialsFor(caller, image),
          withheld: withheldFrom(read.named, flags.registry),
        },
      )
  return {
    ...read,
    // What the file says of images counts more.
    images: [...found.images, ...(read.images ?? [])],
    assumed: [...read.assumed, ...found.assumed],
    today: new Date(caller.now()).toISOString().slice(0, 10),
  }
}

/** Why registries do not hear of images in whose names the environment has a part: a stranger's file would send it wherever it likes. */
function withheldFrom(named: OpenedRehearsal["named"], allowed: ReadonlyArray<string>): ReadonlyMap<string, string> {
  return new Map(
    [...named].flatMap(([image, variables]) => {
      const [registry = ""] = Result.getOrUndefined(parseImage(image))?.name?.split("/") ?? []
      const names = variables.map((name) => `$${name}`).join(", ")
      return allowed.includes(registry)
        ? []
        : [[image, `${names} stands in the name: --registry ${registry} asks for it all the same`]]
    }),
  )
}

function orchestratorOf(name: string): Orchestrator | undefined {
  if (name === "" || name === "drydock" || name === "swarm") return name || undefined
  throw new CliError(`--as takes drydock or swarm, not ${name}`)
}
