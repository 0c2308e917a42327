// What a manager knows of a stack's data.

import { hasKeepLabel } from "../../core/model/data/kept-volumes.ts"
import { usesOf } from "../../core/model/mounts.ts"
import type { ServiceSpec } from "../../core/model/service.ts"
import { isTerminal } from "../../core/model/task.ts"
import type { VolumeRecord } from "../../core/model/volume.ts"
import type { Reader } from "../../core/store/reader.ts"
import { collect, each, type Work } from "../../core/work.ts"
import type { NodeAttributes } from "../placement/constraint.ts"
import { dataOfPath } from "../volumes/project-files/mounts.ts"
import { type ClusterVolumes, type ShownVolume, showVolume, unrecordedVolumes } from "../volumes/view.ts"

type DeclaresVolume = (spec: ServiceSpec, target: string) => boolean

/** What is known of the data of a stack's services. */
export interface DataFacts {
  readonly volumes: ReadonlyArray<ShownVolume>
  readonly unrecorded: NonNullable<ClusterVolumes["Unrecorded"]>
  readonly nodes: ReadonlyArray<NodeAttributes>
  /** The services whose every task was rejected by its node, and which have therefore written nothing. */
  readonly neverRan?: ReadonlyArray<string>
  /**
   * Tests of whether a spec's image declares a volume at a target, which the spec itself does not show. If absent,
   * every image is assumed to declare all anonymous volumes that are recorded for its service.
   */
  readonly declares?: { readonly before: DeclaresVolume; readonly after: DeclaresVolume }
}

export function* dataFactsOf(reader: Reader, stack: string): Work<DataFacts> {
  // The previous release's specs are included, because an automatic rollback compares its target with that release.
  const releases = reader.find("releases", "stack", stack).toSorted((a, b) => a.Release.Number - b.Release.Number)
  const released = releases.at(-2)?.Services ?? []
  const specs = [...reader.find("services", "stack", stack).map(({ Spec }) => Spec), ...released]
  return yield* factsAbout(reader, specs, stack)
}

export function* factsAbout(reader: Reader, specs: ReadonlyArray<ServiceSpec>, stack?: string): Work<DataFacts> {
  const records = new Set<VolumeRecord | undefined>()
  yield* each(specs, (spec) => {
    for (const record of reader.find("volumes", "service", spec.Name)) records.add(record)
    for (const record of reader.find("volumes", "origin", spec.Name)) records.add(record)
    for (const { kind, volume = "" } of usesOf(spec)) if (kind === "path") records.add(dataOfPath(reader, volume))
  })

  const volumes: Array<ShownVolume> = []
  yield* each([...records], (record) => record && volumes.push(showVolume(reader, record)))
  return {
    volumes,
    unrecorded: stack === undefined ? [] : unrecordedVolumes(reader, stack),
    nodes: volumes.length > 0 ? yield* collect(reader.all("nodes")) : [],
  }
}

/**
 * Whether a spec's image declares a volume at `target`, judged from the records of anonymous volumes. This suits a
 * rollback: its images have run before, so one that never had that volume does not declare it.
 */
export function hasMounted(reader: Reader, { Name, Labels, TaskTemplate }: ServiceSpec, target: string): boolean {
  const images = reader
    .find("volumes", "origin", Name)
    .flatMap(({ Origin }) => (Origin?.Kind === "anonymous" && Origin.Target === target ? (Origin.Images ?? []) : []))
  // Without the keep label, tasks do not report their volumes, so the image is assumed to declare this one.
  return !hasKeepLabel(Labels) || images.includes(TaskTemplate.ContainerSpec?.Image ?? "")
}

/**
 * The `declares` tests for a rollback from the present specs. The volumes of running tasks count for `before`, since a
 * task of an earlier release may still run if its successor cannot start.
 */
export const declaredSoFar = (reader: Reader): NonNullable<DataFacts["declares"]> => ({
  before: (spec, target) => hasMounted(reader, spec, target) || isMountedNow(reader, spec, target),
  after: (spec, target) => hasMounted(reader, spec, target),
})

const isMountedNow = (reader: Reader, { Name }: ServiceSpec, target: string): boolean =>
  reader
    .find("services", "name", Name)
    .flatMap(({ ID }) => reader.find("tasks", "service", ID))
    .some(({ Status }) => !isTerminal(Status.State) && Status.Volumes?.some(({ Target }) => Target === target))
