// The volumes of a project's paths, before and after a release.

import { Readable } from "node:stream"
import { filesFolder } from "../../../core/model/data/project-files.ts"
import { pack, unpack } from "../../../core/tar/tar.ts"
import type { ShownVolume } from "../../../scheduler/volumes/view.ts"
import { linesOf } from "../../tasks/output.ts"
import { importArchive, volumesIfKnown } from "../../volumes.ts"
import type { PlannedPaths } from "../deployment.ts"
import type { Deployer } from "../events.ts"

/**
 * Imports the new seeds of volumes whose data is lost. This happens before the release, because no task creates such a
 * volume.
 */
export async function importNewSeeds(caller: Deployer, { contents, lostVolumes }: PlannedPaths): Promise<void> {
  for (const [path, { tar }] of contents) {
    const volume = lostVolumes.get(path)
    if (volume === undefined) continue
    const archive = pack(unpack(tar).map(([name, entry]) => [`.${name.slice(filesFolder.length)}`, entry]))
    caller.emit({ type: "seeded", volume, report: await importArchive(caller, volume, Readable.from([archive])) })
  }
}

const noteOf = ({ Origin }: ShownVolume): string | undefined => (Origin?.Kind === "path" ? Origin.Note : undefined)

/** Names the written files that a release has replaced. `before` are the cluster's volumes when the command began. */
export async function warnOfSetAside(
  caller: Deployer,
  stack: string,
  before: ReadonlyArray<ShownVolume>,
): Promise<void> {
  for (const volume of (await volumesIfKnown(caller))?.Volumes ?? []) {
    const note = noteOf(volume)
    if (note && volume.Stack === stack && !before.map(noteOf).includes(note))
      caller.err(linesOf([`Warning: volume ${volume.Name} on ${volume.Home}: ${note}`]))
  }
}
