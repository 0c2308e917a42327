// Compares the mounts of services before and after a change, and finds the data that they would no longer see.

import { cleanPath } from "../../core/go/path.ts"
import { dataFoldersOf } from "../../core/model/data/project-files.ts"
import { hasTriggers } from "../../core/model/labels/values/triggers.ts"
import { imageVolume, type MountUse, mountsOf, useOf, usesOf } from "../../core/model/mounts.ts"
import type { ServiceSpec } from "../../core/model/service.ts"
import { isEqualSpec } from "../spec-equality.ts"
import { claimsOfSpec } from "../volumes/claims.ts"
import { type DataFinding, type Stake, type TakenData, takesData } from "./finding.ts"
import { isOpenToAll } from "./holdings.ts"
import type { DataFacts } from "./known-data.ts"

type Specs = ReadonlyArray<ServiceSpec>

/** A mount with what the cluster knows of its data. */
interface Place extends MountUse {
  /** The names of the volumes, or the folder, behind the mount. An anonymous mount has one volume for each replica. */
  readonly names: ReadonlyArray<string>
  /**
   * What is known of the mount's data. "protected": the cluster keeps it with its services, or should. "known": a task
   * has used or written it.
   */
  readonly data: "protected" | "known" | "unknown"
}

interface Context extends DataFacts {
  /** The volumes that stand for folders of the project. */
  readonly folders: ReadonlyArray<string>
  /** The volumes that some service writes to after the change. */
  readonly written: ReadonlyArray<string | undefined>
}

/**
 * Finds the data that a change takes from services. `after`: all of the stack's services after the change, including
 * those that it leaves alone.
 */
export function takenData(before: Specs, after: Specs, facts: DataFacts): ReadonlyArray<TakenData> {
  const written = after.flatMap(usesOf).flatMap(({ isWritable, volume }) => (isWritable ? volume : []))
  const context = { ...facts, folders: before.flatMap(dataFoldersOf), written }
  const byName = new Map(after.map((spec) => [spec.Name, spec]))
  return before.flatMap((spec) => {
    const next = byName.get(spec.Name)
    return next ? takenFrom(spec, next, context) : []
  })
}

function takenFrom(before: ServiceSpec, after: ServiceSpec, context: Context): ReadonlyArray<TakenData> {
  const { declares } = context
  const becomesJob = hasTriggers(after) && !hasTriggers(before)
  if (declares === undefined && !becomesJob && isEqualSpec(mountsOf(before), mountsOf(after))) return []

  // The volumes that the image declares are in no spec, so only their records show them.
  const declared = anonymousOf(before, context)
    .filter(({ Target }) => !usesOf(before).some(({ target }) => target === Target))
    .filter(({ Target }) => declares?.before(before, Target) ?? true)
  const hasSameImage = before.TaskTemplate.ContainerSpec?.Image === after.TaskTemplate.ContainerSpec?.Image
  const stillDeclared = declared.filter(({ Target }) => hasSameImage || (declares?.after(after, Target) ?? true))
  const had = placesOf(before, declared, context)
  const has = new Map(placesOf(after, stillDeclared, context))
  // A service that becomes a job loses its anonymous volumes, because each run gets new ones.
  for (const [target, { kind, data }] of has)
    if (becomesJob && kind === "anonymous" && data === "protected") has.delete(target)

  return [...new Set([...had.keys(), ...has.keys()])].flatMap((Target) => {
    const [earlier, next] = [had.get(Target), has.get(Target)]
    // A system path such as /dev/null has no data that could be lost. But mounting one in place of a volume does hide
    // that volume's data.
    const old = earlier && isOpenToAll(earlier) ? undefined : earlier
    if (describe(old) === describe(next) || (!old && next && isOpenToAll(next))) return []
    const isStranded = old !== undefined && strands(old, [...has.values()], context)
    const Stake = isStranded ? "data" : whatIsLost(old, next, !context.neverRan?.includes(before.Name))
    if (Stake === undefined) return []

    const common = { Service: before.Name, Target, Stake }
    const finding: TakenData = next
      ? { Kind: "swaps", ...common, With: describe(next) ?? "a mount without a name" }
      : { Kind: "loses", ...common }
    if (!old?.names.length) return finding

    // An anonymous volume is not lost if the new mount refers to it by its name.
    const taken = old.names.filter((name) => old.kind !== "anonymous" || name !== describe(next))
    return taken.map((Volume) => ({ ...finding, Volume }))
  })
}

/** Whether `coveredData` could find something, so that it is worth getting the service's next image. */
export function mayCoverData(before: ServiceSpec, after: ServiceSpec, hasNewImage: boolean, facts: DataFacts): boolean {
  if (facts.neverRan?.includes(before.Name)) return false
  const mounted = usesOf(after).map(({ target }) => target)
  const places = [...placesOf(before, [], facts).values()]
  return places.some(holdsData) && (hasNewImage || places.some(({ target }) => !mounted.includes(target)))
}

/**
 * Finds the data that a service would no longer see because its next image declares a volume where nothing is mounted,
 * so that it gets a new, empty one. A dropped mount elsewhere, such as a log folder, is not reported.
 *
 * @param declared - The volumes that the next image declares.
 */
export function coveredData(
  before: ServiceSpec,
  after: ServiceSpec,
  declared: ReadonlyArray<string>,
  facts: DataFacts,
): ReadonlyArray<TakenData> {
  if (facts.neverRan?.includes(before.Name)) return []
  const had = placesOf(before, [], facts)
  const has = placesOf(
    after,
    declared.map((path) => ({ Target: `/${path}` })),
    facts,
  )
  const isNewVolume = ({ kind, target, isDisposable }: Place): boolean => {
    if (kind !== "anonymous" || isDisposable || usesOf(after).some((use) => use.target === target)) return false
    return had.has(target) ? had.get(target)?.kind !== "anonymous" : facts.declares?.before(before, target) === false
  }

  return [...new Set([...had.keys(), ...has.keys()])].flatMap((Target): ReadonlyArray<TakenData> => {
    const [old, next] = [placeAround(Target, had), placeAround(Target, has)]
    if (!old || !next || !holdsData(old) || !isNewVolume(next)) return []
    const With = "a new, empty volume of its image"
    return old.names.map((Volume) => ({ Kind: "swaps", Service: before.Name, Target, Stake: "data", Volume, With }))
  })
}

/** The innermost mount that has this path. */
const placeAround = (path: string, places: ReadonlyMap<string, Place>): Place | undefined =>
  [...places.values()]
    .filter(({ target }) => `${path}/`.startsWith(`${target}/`))
    .sort((a, b) => b.target.length - a.target.length)[0]

/**
 * Whether a change would leave behind known data of the mount `old`. A project folder counts for each service that
 * mounts it.
 */
function strands(old: Place, next: ReadonlyArray<Place>, { folders, written }: Context): boolean {
  const { kind, volume, data, isWritable } = old
  if (kind === "anonymous") return data === "protected"
  if (volume === undefined || next.some((place) => place.volume === volume)) return false
  if (kind === "path") return data !== "unknown"
  if (folders.includes(volume)) return true
  return kind === "named" && data === "protected" && isWritable && !written.includes(volume)
}

/** What is at stake in a mount that changes without leaving data behind. Undefined if the change does not matter. */
function whatIsLost(old: Place | undefined, next: Place | undefined, hasRun: boolean): Stake | undefined {
  if (old?.kind === "anchor" || next?.kind === "anchor") return undefined
  if (old && next && hasRun && holdsData(old)) return "data"
  // A new volume may cover files that the cluster knows nothing of.
  if (mayBeWritten(old) || (next?.isWritable && next.mount.Source)) return "possible data"
  if (old === undefined || next === undefined) return (old ?? next)?.isWritable ? "files" : undefined

  const areShared = old.kind === "path" && next.kind === "path"
  return areShared || old.mount.Source || next.mount.Source ? "files" : undefined
}

const holdsData = (place: Place): boolean => mayBeWritten(place) && isMeantForData(place) && !isOpenToAll(place)

/**
 * Whether a mount is of a kind that holds data: not anonymous, disposable or a socket. A deploy changes other mounts
 * without asking, since the user has written that edit.
 */
const isMeantForData = ({ kind, isDisposable, target }: Place): boolean =>
  kind !== "anonymous" && !isDisposable && !target.endsWith(".sock")

/**
 * Whether a mount is writable and may have been written to. Nodes report writes to mounts without a source. Those with
 * a source always count, because their contents are unknown.
 */
const mayBeWritten = (place: Place | undefined): boolean =>
  place?.isWritable === true && (Boolean(place.mount.Source) || place.data !== "unknown")

/**
 * Describes a mount, so that two mounts get the same text if they show the same data. Undefined for a mount that
 * belongs to the task alone, such as a tmpfs.
 */
function describe(place: Place | undefined): string | undefined {
  if (place?.kind === "anonymous") return "an anonymous volume"
  if (place?.volume === undefined) return undefined
  const name = place.kind === "path" ? place.names[0] : place.volume
  return cleanPath(`${name}/${place.mount.VolumeOptions?.Subpath ?? ""}`)
}

/** A service's mounts and the volumes of its image, by target. A mount of the spec covers a volume of the image. */
function placesOf(
  spec: ServiceSpec,
  declared: ReadonlyArray<{ readonly Target: string }>,
  facts: DataFacts,
): ReadonlyMap<string, Place> {
  const uses = [...declared.map(({ Target }) => useOf(imageVolume(Target), spec)), ...usesOf(spec)]
  return new Map(uses.map((use) => [use.target, { ...use, ...dataAt(use, spec, facts) }]))
}

function dataAt(use: MountUse, spec: ServiceSpec, facts: DataFacts): Pick<Place, "names" | "data"> {
  if (use.kind === "anonymous") {
    const own = anonymousOf(spec, facts).filter(({ Target }) => Target === use.target)
    if (own.length === 0) return { names: [], data: "unknown" }
    return {
      names: own.map(({ Name }) => Name),
      data: own.some(({ isProtected }) => isProtected) ? "protected" : "known",
    }
  }
  if (use.volume === undefined) return { names: [], data: "unknown" }

  const name = claimsOfSpec(spec).find(({ mount }) => mount === use.mount)?.name ?? use.volume
  const record =
    facts.volumes.find(({ Name }) => Name === name) ??
    facts.volumes.find(({ Origin }) => use.kind === "path" && Origin?.Kind === "path" && Origin.Path === name)
  if (record === undefined) return { names: [use.volume], data: "unknown" }
  const names = [use.kind === "path" ? record.Name : use.volume]
  return { names, data: record.Home && record.Policy !== "per-node" ? "protected" : "known" }
}

function anonymousOf(spec: ServiceSpec, { volumes, unrecorded }: DataFacts) {
  const all = [
    ...volumes.map(({ Name, Origin, Policy }) => ({ Name, Origin, isProtected: Policy !== "per-node" })),
    ...unrecorded.map(({ Name, Origin }) => ({ Name, Origin, isProtected: true })),
  ]
  return all.flatMap(({ Name, Origin, isProtected }) =>
    Origin?.Kind === "anonymous" && Origin.Service === spec.Name ? { Name, Target: Origin.Target, isProtected } : [],
  )
}

/** Describes in a sentence which data a service would no longer see. `service` is its name as the user knows it. */
export function describeTaken(finding: TakenData, service = finding.Service): string {
  const kept = finding.Volume ? `, which stays in ${finding.Volume}` : ""
  return `${service} would no longer see its present data in ${finding.Target}${kept}`
}

/** The warnings about lost data for `stack deploy`, which asks no questions, as in Docker. */
export const lossWarnings = ({
  Findings = [],
}: {
  readonly Findings?: ReadonlyArray<DataFinding>
}): ReadonlyArray<string> =>
  Findings.filter(takesData).flatMap((finding) => (finding.Stake === "data" ? describeTaken(finding) : []))
