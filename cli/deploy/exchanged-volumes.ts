import { type DeployableProject, refusalAt } from "../../client/deploy/load.ts"
import { type PathRefusal, undecided } from "../../client/deploy/path-error.ts"
import { rememberedPaths } from "../../client/deploy/path-labels.ts"
import { type Answers, pathName } from "../../client/deploy/paths.ts"
import { mayHaveRun, type PresentService } from "../../client/deploy/present.ts"
import { cleanPath } from "../../core/go/path.ts"
import type { Mount } from "../../core/model/container-spec.ts"
import { mountsOf, useOf } from "../../core/model/mounts.ts"
import type { ServiceSpec } from "../../core/model/service.ts"
import { descope } from "../../core/model/stack.ts"
import { resolve } from "../../core/platform/path.ts"

interface Facts {
  readonly loaded: DeployableProject
  readonly present: ReadonlyArray<PresentService>
  readonly flagged: Answers
}

const placeOf = ({ Source, VolumeOptions }: Mount): string =>
  Source ? cleanPath(`${Source}/${VolumeOptions?.Subpath ?? ""}`) : "a mount without a name"

/**
 * Asks before a service gets other data in the place where it writes, even if the old volume stays in use or has no
 * home: two swapped volumes, a network volume, another subpath or another folder of the node.
 */
export function exchangedVolumes(wanted: ReadonlyArray<ServiceSpec>, facts: Facts): ReadonlyArray<PathRefusal> {
  const { loaded, present, flagged } = facts
  const nameOf = (path: string): string => pathName(loaded.directory, resolve(loaded.directory, path))

  return present.filter(mayHaveRun).flatMap(({ spec }) => {
    const service = descope(loaded.project.name, spec.Name)
    const next = wanted.filter(({ Name }) => Name === spec.Name).flatMap(mountsOf)
    const paths = [...rememberedPaths(loaded, [spec])]
    const binds = loaded.binds.filter((bind) => bind.service === service && bind.isOfProject)

    return mountsOf(spec).flatMap((mount) => {
      const target = cleanPath(mount.Target ?? "")
      const successor = next.find(({ Target = "" }) => cleanPath(Target) === target)
      if (!mount.Source || mount.ReadOnly || useOf(mount).kind === "anchor" || useOf(mount).isDisposable) return []
      if (successor === undefined || placeOf(successor) === placeOf(mount) || target.endsWith(".sock")) return []

      // What becomes of a path of the project has been decided already.
      const name = paths.find(([, { volume }]) => volume === mount.Source)?.[0] ?? mount.Source
      const bind = binds.find((bind) => cleanPath(bind.mount.target ?? "") === target)
      if (bind && (nameOf(bind.source) === nameOf(name) || flagged.has(nameOf(bind.source)))) return []
      if ((flagged.get(name) ?? flagged.get(nameOf(name))) === "detach") return []

      const change = `${service} would get ${placeOf(successor)} in ${target}, instead of its data in ${placeOf(mount)}`
      const { message, hint, question } = undecided(name, change, ["detach"])
      return { ...refusalAt(loaded, ["services", service, "volumes"], message, hint), question }
    })
  })
}
