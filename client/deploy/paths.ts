// Decides what becomes of each path that a project mounts from its own folder.

import { pathKey } from "../../core/model/data/project-files.ts"
import { scope } from "../../core/model/stack.ts"
import { realpathSync } from "../../core/platform/files.ts"
import { type ClientPath, isAbsolute, relative } from "../../core/platform/path.ts"
import type { ShownVolume } from "../../scheduler/volumes/view.ts"
import { kindOf, type PathKind, trackedIn } from "./checkout.ts"
import { isIgnoredWhole } from "./ignored.ts"
import { type Bind, type DeployableProject, refusalAt } from "./load.ts"
import { type Answer, PathError, type PathRefusal, pathFlag, undecided } from "./path-error.ts"

/** What a path can become: a copy with each release, a volume that starts empty, or a volume that starts as a copy. */
export const treatments = ["ship", "empty", "seed"] as const
export type Treatment = (typeof treatments)[number]

export interface ProjectPath {
  /** The path relative to the project's folder, such as "./data". */
  readonly name: string
  readonly source: ClientPath
  readonly binds: ReadonlyArray<Bind>
  readonly kind: PathKind
  readonly treatment: Treatment
  /** Who chose the treatment: the user now, the user earlier, or the rule. */
  readonly by: "flag" | "memory" | "rule"
  /** Whether the files that git ignores are shipped too. */
  readonly withIgnored: boolean
  /**
   * The volume STACK_PATHKEY, if the path was a volume or a writable copy. It may hold data, so a shipped path has to
   * keep mounting it.
   */
  readonly wasVolume: string | undefined
  readonly earlier: EarlierPath | undefined
  /** How the shipped folder differs from its repository. It is known once its files have been read. */
  readonly extent?: Extent | undefined
}

/** How a shipped folder differs from what its repository has. */
export interface Extent {
  /** Ignored files that are shipped. */
  readonly ignored: ReadonlyArray<string>
  /** What is not checked out; "." if the folder is empty. */
  readonly absent: ReadonlyArray<string>
}

/** How a path is deployed now, as the labels and mounts of the deployed services show. */
export interface EarlierPath extends Extent {
  readonly treatment: Treatment
  /** Who chose the treatment. It is "unknown" for release 0.5.0, which did not distinguish a guess from an answer. */
  readonly by: "user" | "rule" | "unknown"
  readonly withIgnored: boolean
  readonly image: string | undefined
  readonly volume: string | undefined
  /** Where each service that names the path mounts it. */
  readonly targets?: ReadonlyMap<string, ReadonlyArray<string>>
}

/** The user's answers, by the name of the path. */
export type Answers = ReadonlyMap<string, Answer>

export interface PathFacts {
  readonly flagged: Answers
  readonly remembered: ReadonlyMap<string, EarlierPath>
  /** The answers of the last deploy. After a rollback, the services no longer have them. */
  readonly lastAnswers?: Readonly<Record<string, string>>
  /** The cluster's volumes with data, including those that a removed stack has left. */
  readonly volumes?: ReadonlyArray<string>
  /** Those of `volumes` that a container has created, so that a seed would not fill them. */
  readonly created?: ReadonlyArray<string>
  /** The records of the volumes, by which a removed stack finds its data again. */
  readonly kept?: ReadonlyArray<ShownVolume>
}

type FoundPath = Omit<ProjectPath, "treatment" | "by" | "withIgnored">

/** A path relative to a folder, with slashes. Undefined if it is not within that folder. */
export function below(folder: ClientPath, path: ClientPath): string | undefined {
  const rest = relative(folder, path).replaceAll("\\", "/")
  return /^\.\.(\/|$)/.test(rest) || isAbsolute(rest) ? undefined : rest
}

export function pathName(directory: ClientPath, source: ClientPath): string {
  const inner = below(directory, source)
  if (inner === undefined) return relative(directory, source).replaceAll("\\", "/")
  return inner === "" ? "." : `./${inner}`
}

export function pathRefusal(
  loaded: DeployableProject,
  { name, binds }: Pick<ProjectPath, "name" | "binds">,
  { message, hint, question }: PathError,
): PathRefusal {
  const { service = "", index = 0, source = "" } = binds[0] ?? {}
  return { ...refusalAt(loaded, ["services", service, "volumes", index], `${name} ${message}`, hint), source, question }
}

/** Maps paths, and turns each failure into a refusal at the place where the path is mounted. */
export function mapPaths<P extends Pick<ProjectPath, "name" | "binds">, A>(
  loaded: DeployableProject,
  paths: ReadonlyArray<P>,
  refusals: Array<PathRefusal>,
  act: (path: P) => A,
): ReadonlyArray<A> {
  return paths.flatMap((path) => {
    try {
      return [act(path)]
    } catch (error) {
      if (!(error instanceof Error)) throw error
      const reason =
        error instanceof PathError
          ? error
          : new PathError(`cannot be read: ${error.message}`, `if it is data, pass ${pathFlag(path.name, "empty")}`)
      refusals.push(pathRefusal(loaded, path, reason))
      return []
    }
  })
}

export function decidePaths(
  loaded: DeployableProject,
  { flagged, remembered, lastAnswers = {}, volumes = [], created = [], kept = [] }: PathFacts,
  refusals: Array<PathRefusal>,
): ReadonlyArray<ProjectPath> {
  const own = loaded.binds.filter(({ isOfProject }) => isOfProject)
  const found = [...new Set(own.map(({ source }) => source))].sort().map((source): FoundPath => {
    const name = pathName(loaded.directory, source)
    const earlier = remembered.get(name)
    const wasVolume = earlier
      ? earlier.volume
      : volumes.find((volume) => volume === scope(loaded.project.name, pathKey(name)))
    const binds = own.filter((bind) => bind.source === source)
    // A path that nothing writes to any more can leave its written copy behind.
    const isDetached = flagged.get(name) === "detach" && binds.every(({ mount }) => mount.read_only)
    return { name, source, binds, kind: kindOf(source), earlier, wasVolume: isDetached ? undefined : wasVolume }
  })

  const decided = mapPaths(loaded, found, refusals, (path): ProjectPath => {
    if (path.kind === "special")
      throw new PathError("is a socket, pipe or device", "write the absolute path that it has on the nodes")
    const answer = flagged.get(path.name)
    if (answer && answer !== "detach")
      return { ...path, treatment: answer === "all" ? "ship" : answer, withIgnored: answer === "all", by: "flag" }
    const { earlier } = path
    if (earlier && isChosen(earlier, path.kind))
      return { ...path, treatment: earlier.treatment, withIgnored: earlier.withIgnored, by: "memory" }

    const volume = scope(loaded.project.name, pathKey(path.name))
    const data = kept.find(({ Name, Origin }) => (Origin?.Kind === "path" ? Origin.Path : Name) === volume)
    const undone = byUndoneAnswer(path, lastAnswers[path.name] ?? keptAnswer(path, data), created.includes(volume))
    if (undone) return undone

    const isWritable = own.some(({ source, mount }) => !mount.read_only && below(source, path.source) !== undefined)
    // The folder was a volume, so local files that git does not track are no reason to ask.
    const wasData = !earlier && data?.Name === volume && isWritable && path.kind === "folder"
    const treatment =
      wasData && trackedIn(path.source).length === 0 ? "empty" : byRule(path, isWritable, loaded.directory)
    return { ...path, treatment, withIgnored: false, by: "rule" }
  })
  return mapPaths(loaded, decided, refusals, (path) => checkNesting(path, decided))
}

/**
 * The answer that a path's data was deployed with. An answer to ship is dropped if this checkout lacks the files, so
 * that they are not removed unasked.
 */
function keptAnswer({ kind }: FoundPath, data: ShownVolume | undefined): string | undefined {
  const ships = data?.PathAnswer === "ship" || data?.PathAnswer === "all"
  return ships && (kind === "missing" || kind === "empty") ? undefined : data?.PathAnswer
}

/** Decides a path by the answer given for a release that was rolled back or removed. Undefined if none applies. */
function byUndoneAnswer(path: FoundPath, answer: string | undefined, hasVolume: boolean): ProjectPath | undefined {
  // The answer may be the very mistake that was rolled back, so it never overrules the release that runs.
  if (path.earlier) return undefined

  const withIgnored = answer === "all"
  const treatment = withIgnored ? "ship" : treatments.find((word) => word === answer)
  if (treatment === undefined) return undefined

  // If the undone release has seeded the volume, it keeps its content and is not seeded again.
  const isSeeded = treatment === "seed" && hasVolume
  return { ...path, treatment: isSeeded ? "empty" : treatment, withIgnored, by: "memory" }
}

/**
 * Whether the user chose a path's earlier treatment. One of unknown origin counts as the user's, unless the rule gives
 * the same.
 */
function isChosen({ by, treatment }: EarlierPath, kind: PathKind): boolean {
  if (by !== "unknown") return by === "user"
  return treatment !== "empty" || kind === "file" || kind === "folder"
}

function byRule(path: FoundPath, isWritable: boolean, directory: ClientPath): Treatment {
  const { name, source, kind, binds, earlier } = path
  const isOutside = (): boolean => below(realpathSync(directory), realpathSync(source)) === undefined
  if (earlier?.treatment === "empty") {
    if (kind === "file")
      throw undecided(name, "is a file, and was deployed as a folder", ["ship"], { shipsWhole: true })
    // A data folder stays a volume, also after tests or `docker compose up` have filled it on the user's machine.
    if (kind !== "folder" || trackedIn(source).length === 0) return "empty"
  }

  if (kind === "missing" || kind === "empty") {
    // A path that was shipped before stays shipped. This checkout may be incomplete, so the user is asked when the
    // files are collected.
    if (earlier) return "ship"
    if (binds.some(({ mount }) => !mount.read_only)) return "empty"
    if (kind === "empty") return "ship"
    throw new PathError("does not exist, and is mounted read-only", "create it, or remove the mount")
  }

  const question = (reason: string): PathError =>
    undecided(name, reason, treatments, { shipsWhole: kind === "file" || isIgnoredWhole(source, directory) })
  if (isOutside()) throw question("is outside the project's folder")
  if (!isWritable || trackedIn(source).length > 0) return "ship"
  const writer = binds.find(({ mount }) => !mount.read_only)
  const use = writer ? `${writer.service} can write to it at ${writer.mount.target}` : "a service can write to it"
  throw question(`may be source code or data: ${use}, and git does not track it`)
}

/**
 * Refuses a path inside one that becomes a volume. On one host, a service sees what another writes to an inner folder,
 * and two volumes would silently lose that.
 */
function checkNesting(path: ProjectPath, all: ReadonlyArray<ProjectPath>): ProjectPath {
  const outer = all.find(({ treatment, source }) => treatment !== "ship" && below(source, path.source))
  if (outer === undefined || path.by !== "rule" || path.earlier?.treatment === "empty") return path
  const apart = `If they need not see each other's files, pass ${pathFlag(path.name, path.treatment)}`
  throw new PathError(
    `is within ${outer.name}, which becomes a volume`,
    `mount one named volume in both places, the inner one with volume.subpath. ${apart}`,
  )
}
