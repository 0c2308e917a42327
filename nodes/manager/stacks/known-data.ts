// What a manager knows of a stack's data.

import { collect, each, type Work } from "../../../core/files/work.ts"
import { fromRfc3339 } from "../../../core/instant.ts"
import { hasKeepLabel } from "../../../core/model/kept-volumes.ts"
import { usesOf } from "../../../core/model/mounts.ts"
import type { ReleaseRecord } from "../../../core/model/stack.ts"
import type { VolumeRecord } from "../../../core/model/volume.ts"
import type { Reader } from "../../../core/store/reader.ts"
import { dataOfPath } from "../../../scheduler/volumes/kept/mounts.ts"
import { type ShownVolume, showVolume, unrecordedVolumes } from "../../../scheduler/volumes/view.ts"
import { releasesOf } from "./records.ts"
import type { DataFacts } from "./state.ts"

export function* dataFactsOf(reader: Reader, stack: string): Work<DataFacts> {
  const records = new Set<VolumeRecord | undefined>()
  // An automatic rollback compares its target with the release before the failed one.
  const released = releasesOf(reader, stack).at(-2)?.Services ?? []
  const specs = [...reader.find("services", "stack", stack).map(({ Spec }) => Spec), ...released]
  yield* each(specs, (spec) => {
    for (const record of reader.find("volumes", "service", spec.Name)) records.add(record)
    for (const record of reader.find("volumes", "origin", spec.Name)) records.add(record)
    for (const { kind, volume = "" } of usesOf(spec)) if (kind === "path") records.add(dataOfPath(reader, volume))
  })

  const volumes: Array<ShownVolume> = []
  yield* each([...records], (record) => record && volumes.push(showVolume(reader, record)))
  return {
    volumes,
    unrecorded: unrecordedVolumes(reader, stack),
    nodes: volumes.length > 0 ? yield* collect(reader.all("nodes")) : [],
  }
}

/** The anonymous volumes at targets where none was recorded until this release was replaced. */
export function anonymousSince(reader: Reader, { Stack, Release, Services }: ReleaseRecord): ReadonlyArray<string> {
  const successor = releasesOf(reader, Stack).find((record) => record.Release.Number > Release.Number)
  if (successor === undefined) return []
  const isLater = ({ CreatedAt }: VolumeRecord): boolean => fromRfc3339(CreatedAt) > fromRfc3339(successor.CreatedAt)
  const targetOf = ({ Origin }: VolumeRecord) => (Origin?.Kind === "anonymous" ? Origin.Target : undefined)

  // Without the label, the release's volumes were not recorded.
  return Services.filter(({ Labels }) => hasKeepLabel(Labels)).flatMap(({ Name }) => {
    const records = reader.find("volumes", "origin", Name)
    const known = records.filter((record) => !isLater(record)).map(targetOf)
    return records.filter((record) => !known.includes(targetOf(record))).map(({ ID }) => ID)
  })
}
