// Asks before a path of this checkout replaces or hides files that the cluster has.

import { cleanPath } from "../../core/go/path.ts"
import { pathKey } from "../../core/model/data/project-files.ts"
import { usesOf } from "../../core/model/mounts.ts"
import type { ServiceSpec } from "../../core/model/service.ts"
import { scope } from "../../core/model/stack.ts"
import { resolve } from "../../core/platform/path.ts"
import { kindOf } from "./checkout.ts"
import { isWithin, mayBeWritten } from "./mounts.ts"
import { type PathError, some, undecided } from "./path-error.ts"
import type { PathFacts, ProjectPath } from "./paths.ts"

/** The question about a shipped path, if this checkout lacks files that the last release may have had. */
export function incompleteCheckout({
  name,
  source,
  by,
  earlier,
  extent,
  withIgnored,
}: ProjectPath): PathError | undefined {
  if (by === "flag" || earlier?.treatment !== "ship" || extent === undefined) return undefined
  const asItIs = withIgnored ? "all" : "ship"
  const advice = "Complete this checkout, or deploy it as it is"

  const absent = extent.absent.filter((inner) => !earlier.absent.includes(inner))
  if (absent.includes("."))
    return undecided(name, `is empty here, and the last release shipped its files. ${advice}`, [asItIs, "empty"])
  if (absent.length > 0)
    return undecided(name, `lacks ${some(absent)}, which git has not checked out. ${advice}`, [asItIs])

  const lost = earlier.ignored.filter((inner) => kindOf(resolve(source, inner)) === "missing")
  if (lost.length === 0) return undefined
  return undecided(name, `lacks ${some(lost)}, which git ignores and the last release shipped. ${advice}`, [
    "all",
    "ship",
  ])
}

/**
 * The question about a new path that has no files and would replace what a service mounts at the same target. Its files
 * may only be missing from this checkout.
 */
export function emptyReplacement(
  stack: string,
  path: ProjectPath,
  deployed: ReadonlyArray<ServiceSpec>,
  { flagged, remembered, volumes = [] }: PathFacts,
): PathError | undefined {
  if (flagged.has(path.name) || path.earlier || path.wasVolume || !["missing", "empty"].includes(path.kind))
    return undefined
  // Volumes with data are left out here, because the deploy asks separately whether to detach them.
  const withData = [...remembered.values()].flatMap(({ treatment, volume = "" }) =>
    treatment !== "ship" || volumes.includes(volume) ? volume : [],
  )

  for (const { service, mount } of path.binds) {
    const uses = deployed.filter(({ Name }) => Name === scope(stack, service)).flatMap(usesOf)
    const old = uses.find(({ target }) => target === cleanPath(mount.target ?? ""))
    if (old?.kind === "files" || (old?.volume !== undefined && !withData.includes(old.volume)))
      return undecided(path.name, `has no files, and would replace what ${service} has in ${old.target}`, ["empty"])
  }
  return undefined
}

/**
 * The question about a path whose new volume would hide files that containers have written. `written` has the volume
 * names of the shared paths with such files.
 */
export function hiddenWrites(
  stack: string,
  path: ProjectPath,
  all: ReadonlyArray<ProjectPath>,
  written: ReadonlyArray<string>,
): PathError | undefined {
  const isWritten = ({ name }: ProjectPath): boolean => written.includes(scope(stack, pathKey(name)))
  if (path.by !== "rule" || path.earlier !== undefined) return undefined
  if (path.treatment !== "ship" && isWritten(path))
    return undecided(path.name, "has no files here, but the cluster has files that were written to it", [
      "ship",
      "empty",
    ])

  const outer = all.find((other) => isWithin(other, path) && isWritten(other))
  if (outer === undefined || path.wasVolume !== undefined || !mayBeWritten(path, all)) return undefined
  const loss = `would hide what containers have written there through ${outer.name}`
  return undecided(path.name, `is mounted for the first time, and ${loss}. Save that with 'drydock compose cp'`, [
    path.treatment,
  ])
}
