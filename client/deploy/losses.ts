// Asks before a deploy takes files or data away from a service.

import { cleanPath } from "../../core/go/path.ts"
import type { Mount } from "../../core/model/container-spec.ts"
import { sharedPathOf } from "../../core/model/kept-volumes.ts"
import { mountsOf } from "../../core/model/mounts.ts"
import { filesImageOf, pathKey } from "../../core/model/project-files.ts"
import type { ServiceSpec } from "../../core/model/service.ts"
import { descope, scope } from "../../core/model/stack.ts"
import { resolve } from "../../core/platform/path.ts"
import { kindOf } from "./checkout.ts"
import { type DeployableProject, refusalAt } from "./load.ts"
import { isWithin, mayBeWritten } from "./mounts.ts"
import { type PathError, type PathRefusal, some, undecided } from "./path-error.ts"
import { type PathFacts, type ProjectPath, pathName } from "./paths.ts"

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

/** Refuses to detach the volume of a path, or to put an empty one in the place of any content, without an answer. */
export function lostMounts(
  loaded: DeployableProject,
  paths: ReadonlyArray<ProjectPath>,
  deployed: ServiceSpec,
  facts: PathFacts,
): ReadonlyArray<PathRefusal> {
  const { project, directory } = loaded
  const service = descope(project.name, deployed.Name)
  const binds = loaded.binds
    .filter((bind) => bind.isOfProject && bind.service === service)
    .map(({ source, mount }) => ({ name: pathName(directory, source), target: cleanPath(mount.target ?? "") }))
  const outer = paths.filter((path) => binds.some(({ name }) => name === path.name))
  const inner = paths.filter((path) => outer.some((folder) => isWithin(folder, path)))
  const stillMounted = [
    ...[...binds, ...inner].map(({ name }) => scope(project.name, pathKey(name))),
    ...(project.services.get(service)?.volumes ?? []).flatMap(
      ({ source = "" }) => project.volumes.get(source)?.name ?? [],
    ),
  ]

  const questionAbout = (mount: Mount): PathError | undefined => {
    const { Source = sharedPathOf(mount) ?? "", Target = "" } = mount
    const successor = binds.find(({ target }) => target === cleanPath(Target))?.name
    if (stillMounted.includes(Source) || facts.flagged.has(successor ?? "")) return undefined

    const [name = "", earlier] = [...facts.remembered].find(([, { volume }]) => volume === Source) ?? []
    if (facts.flagged.get(name) === "detach") return undefined
    if (earlier && (earlier.treatment !== "ship" || facts.volumes?.includes(Source))) {
      const change = successor ? `is replaced by ${successor}` : "is no longer mounted"
      const loss = `${service} would lose the data in the volume ${Source}`
      return undecided(name, `${change}, so ${loss}. To keep it, mount ${name} again`, ["detach"])
    }

    const path = paths.find((path) => path.name === successor)
    if (!path || path.earlier || path.wasVolume || !["missing", "empty"].includes(path.kind)) return undefined
    if (!Source && !filesImageOf(mount)) return undefined
    return undecided(path.name, `has no files, and would replace what ${service} has in ${Target}`, ["empty"])
  }

  return mountsOf(deployed)
    .flatMap((mount) => questionAbout(mount) ?? [])
    .map(({ message, hint, question }) => ({
      ...refusalAt(loaded, ["services", service, "volumes"], `${question?.path} ${message}`, hint),
      question,
    }))
}

/** The question about a path whose new volume would hide written files. `written`: the shared paths that have some. */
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
