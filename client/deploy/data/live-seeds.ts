// Refuses seeds from the folder of a running database: the copy may be inconsistent, and lacks later writes.

import { isDataFolder } from "../../../core/model/data/databases.ts"
import { checkoutOf } from "../../../core/model/in-place.ts"
import { usesOf } from "../../../core/model/mounts.ts"
import type { ServiceSpec } from "../../../core/model/service.ts"
import { realpathSync } from "../../../core/platform/files.ts"
import { shellWord } from "../../../core/shell-word.ts"
import { reportUnless, unreadable } from "../../../core/unexpected.ts"
import * as api from "../../api/index.ts"
import { ifAnswered } from "../../errors.ts"
import type { ContainerSummary } from "../../types.ts"
import type { Deployment } from "../deployment.ts"
import type { Deployer } from "../events.ts"
import { PathError, type PathRefusal } from "../path-error.ts"
import { below, pathRefusal } from "../paths.ts"

type Facts = Pick<Deployment, "loaded" | "present" | "paths" | "contents" | "images">

interface RunningDatabase {
  readonly spec: ServiceSpec
  readonly stop: string
}

/** Refuses to seed a volume from the folder of a database that runs in place, or on an engine of this machine. */
export async function liveSeedRefusals(caller: Deployer, facts: Facts): Promise<ReadonlyArray<PathRefusal>> {
  const { loaded, present = [], paths, contents, images } = facts
  const seeds = paths.filter(({ name, treatment }) => treatment === "seed" && contents.has(name))
  if (seeds.length === 0) return []

  const running: Array<RunningDatabase> = present
    .filter(({ spec, isRunning }) => isRunning && checkoutOf(spec.Labels))
    .map(({ spec }) => ({ spec, stop: "drydock compose stop" }))
  for (const local of [caller, images.builder])
    if (local?.host.startsWith("unix://"))
      running.push(...((await ifAnswered(api.listContainers(local.engine))) ?? []).map(asService))

  return seeds.flatMap((path) => {
    const source = realPathOf(path.source)
    const overlaps = (folder: string): boolean => (below(source, folder) ?? below(folder, source)) !== undefined
    const writer = running.find(({ spec }) =>
      usesOf(spec).some((use) => use.folder && isDataFolder(spec, use) && overlaps(realPathOf(use.folder))),
    )
    if (writer === undefined) return []
    const loss = `has the data of ${writer.spec.Name}, which is running, so a copy would lose writes`
    return pathRefusal(loaded, path, new PathError(loss, `first stop it with '${writer.stop}'`))
  })
}

function asService({ Id, Names, Image, Labels, Mounts }: ContainerSummary): RunningDatabase {
  const service = Labels?.["com.docker.swarm.service.name"]
  const Name = service ?? Names?.[0]?.slice(1) ?? Id
  const binds = (Mounts ?? []).flatMap(({ Source, Destination, RW }) =>
    RW && Source && Destination ? { Source, Target: Destination } : [],
  )
  return {
    spec: { Name, TaskTemplate: { ContainerSpec: { Image, Mounts: binds } } },
    stop: service ? `drydock service scale ${shellWord(service)}=0` : `docker stop ${shellWord(Name)}`,
  }
}

function realPathOf(path: string): string {
  try {
    return realpathSync(path)
  } catch (error) {
    reportUnless("cannot resolve a mounted path", error, ...unreadable, "ENOENT")
    return path
  }
}
