// Decides what becomes of a project's mounted paths when nobody can be asked.

import { kindOf } from "../../client/deploy/checkout.ts"
import { contentsOf, needsUpload } from "../../client/deploy/contents.ts"
import type { Bind, DeployableProject } from "../../client/deploy/load.ts"
import { type Answer, type PathRefusal, pathFlag } from "../../client/deploy/path-error.ts"
import { type Answers, decidePaths, mapPaths, pathName } from "../../client/deploy/paths.ts"
import { umasksOf } from "../../client/deploy/umask.ts"
import { mapServices } from "../../compose/engine/project.ts"
import { looksLikeFile } from "./files.ts"
import { statement } from "./words.ts"

/** A project whose mounted paths can all be deployed. */
export interface AssumedMounts {
  readonly project: DeployableProject
  /** The values of `--path` that the project needs, without the user's own. */
  readonly answers: Answers
  readonly assumed: ReadonlyArray<string>
}

/**
 * Leaves out the mounts of missing files, so that the image's own stay in place, and answers the questions about the
 * others. `given`: the user's answers. `isExcluded`: whether a path that exists must not be read.
 */
export function assumeMounts(
  loaded: DeployableProject,
  given: Answers,
  isExcluded: (path: string) => boolean = () => false,
): AssumedMounts {
  const nameOf = (source: string): string => pathName(loaded.directory, source)
  // A deploy makes an empty volume of a missing folder that is written to.
  const isLacking = ({ source, mount }: Bind): boolean =>
    kindOf(source) === "missing" && !given.has(nameOf(source)) && (mount.read_only || looksLikeFile(mount.target))
  const absent = loaded.binds.filter((bind) => bind.isOfProject && (isExcluded(bind.source) || isLacking(bind)))
  const project = withoutBinds(loaded, absent)

  // Refused paths are first answered with "ship". Those that are still refused are data or too large, and become
  // "empty".
  const answers = new Map<string, Answer>()
  for (const answer of ["ship", "empty"] as const)
    for (const { source = "" } of pathRefusals(project, new Map([...answers, ...given])))
      if (!given.has(nameOf(source))) answers.set(nameOf(source), answer)

  const names = [...new Set(absent.map(({ source }) => nameOf(source)))]
  const flags = [...answers].map(([name, answer]) => pathFlag(name, answer)).join(" ")
  const assumed = [...statement(names, "need not be mounted"), ...(flags ? [`you deploy with ${flags}`] : [])]
  return { project, answers, assumed }
}

function withoutBinds(loaded: DeployableProject, absent: ReadonlyArray<Bind>): DeployableProject {
  const absentBefore = (key: string, end: number): number =>
    absent.filter(({ service, index }) => service === key && index < end).length
  const project = mapServices(loaded.project, (service, key) => {
    const volumes = service.volumes?.filter(
      (_, at) => !absent.some((bind) => bind.service === key && bind.index === at),
    )
    return volumes ? { ...service, volumes } : service
  })
  const binds = loaded.binds
    .filter((bind) => !absent.includes(bind))
    .map((bind) => ({ ...bind, index: bind.index - absentBefore(bind.service, bind.index) }))
  return { ...loaded, project, binds }
}

/** Why a first deploy with these answers would refuse paths. */
function pathRefusals(loaded: DeployableProject, flagged: Answers): ReadonlyArray<PathRefusal> {
  const refusals: Array<PathRefusal> = []
  const paths = decidePaths(loaded, { flagged, remembered: new Map() }, refusals)
  const uploads = paths.filter((path) => needsUpload(loaded, path))
  mapPaths(loaded, uploads, refusals, (path) => contentsOf(loaded, path, paths, umasksOf(loaded.directory, [])))
  return refusals
}
