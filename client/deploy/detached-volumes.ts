// A forgotten -f or an unset variable can take a volume away from a database, so the deploy asks first.

import { cleanPath } from "../../core/go/path.ts"
import { mountsOf, useOf } from "../../core/model/mounts.ts"
import type { ServiceSpec } from "../../core/model/service.ts"
import { descope } from "../../core/model/stack.ts"
import type { ClusterVolumes, ShownVolume } from "../../scheduler/volumes/view.ts"
import { type DeployableProject, refusalAt } from "./load.ts"
import { type PathRefusal, undecided } from "./path-error.ts"
import { rememberedPaths } from "./path-labels.ts"
import { type Answers, pathName } from "./paths.ts"

interface Facts {
  readonly loaded: DeployableProject
  readonly deployed: ReadonlyArray<ServiceSpec>
  readonly volumes: ReadonlyArray<ShownVolume>
  readonly unrecorded: ClusterVolumes["Unrecorded"]
  readonly flagged: Answers
}

/** Questions about the named and anonymous volumes that would lose their last writer. Paths have their own. */
export function detachedVolumes(wanted: ReadonlyArray<ServiceSpec>, facts: Facts): ReadonlyArray<PathRefusal> {
  const { loaded, deployed, volumes, unrecorded = [], flagged } = facts
  const staying = deployed.filter(({ Name }) => !wanted.some((spec) => spec.Name === Name))
  const exempt = [
    ...[...wanted, ...staying].flatMap(mountsOf).flatMap(({ Source, ReadOnly }) => (ReadOnly ? [] : Source)),
    ...[...rememberedPaths(loaded, deployed).values()].map(({ volume }) => volume),
    // The flag reads a volume's name as a path.
    ...[...flagged].flatMap(([name, answer]) => (answer === "detach" ? name.replace(/^\.\//, "") : [])),
  ]
  const guarded = volumes.filter(({ Home, Policy }) => Home && Policy !== "per-node")
  const atRisk = [...guarded, ...unrecorded].filter(({ Name }) => !exempt.includes(Name))

  return wanted.flatMap((spec) => {
    const service = descope(loaded.project.name, spec.Name)
    const before = deployed.find(({ Name }) => Name === spec.Name)
    const answered = loaded.binds
      .filter((bind) => bind.service === service && flagged.has(pathName(loaded.directory, bind.source)))
      .map(({ mount }) => cleanPath(mount.target ?? ""))

    return atRisk.flatMap((volume) => {
      const target = before && lostTarget(volume, before, spec)
      if (target === undefined || answered.includes(target)) return []
      const advice = unrecorded.includes(volume)
        ? "To keep it, first deploy once without the new mount"
        : `To keep it, mount a volume with 'name: ${volume.Name}' there`
      const loss = `${service} would lose its data in ${target}. ${advice}`
      const { message, hint, question } = undecided(volume.Name, loss, ["detach"])
      return { ...refusalAt(loaded, ["services", service, "volumes"], message, hint), question }
    })
  })
}

/** Where the service has written to the volume, if its new spec does not mount it. */
function lostTarget(
  { Name, Origin }: Pick<ShownVolume, "Name" | "Origin">,
  before: ServiceSpec,
  after: ServiceSpec,
): string | undefined {
  if (mountsOf(after).some(({ Source }) => Source === Name)) return undefined
  const named = mountsOf(before).find(
    (mount) => mount.Source === Name && !mount.ReadOnly && useOf(mount).kind !== "anchor",
  )
  if (named) return cleanPath(named.Target ?? "")

  if (Origin?.Kind !== "anonymous" || Origin.Service !== before.Name) return undefined
  const covers = (spec: ServiceSpec): boolean =>
    mountsOf(spec).some((mount) => cleanPath(mount.Target ?? "") === Origin.Target && useOf(mount).kind !== "anonymous")
  return covers(after) && !covers(before) ? Origin.Target : undefined
}
