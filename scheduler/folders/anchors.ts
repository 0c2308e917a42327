// Anchors of host folders. A host folder is in no volume, so no move copies it. Its anchor only records its node.

import { anchorTarget, usesOf } from "../../core/model/mounts.ts"
import type { VolumeRecord } from "../../core/model/volume.ts"
import { shellWord } from "../../core/shell-word.ts"
import type { Reader } from "../../core/store/reader.ts"
import { type LiveUser, liveUsers } from "../volumes/users.ts"

export interface HostFolder {
  readonly path: string
  /** The name of the folder's anchor: an empty volume that stands for it. */
  readonly anchor: string
}

/**
 * The host folder that an anchor stands for, found in the specs of the anchor's users. An export of the anchor does not
 * contain the folder.
 */
export const anchoredFolder = (users: ReadonlyArray<LiveUser>): string | undefined =>
  users.flatMap(({ service, claim }) =>
    usesOf(service.Spec).flatMap(({ kind, volume = "" }) =>
      kind === "host" && anchorTarget(volume) === claim.mount.Target ? volume : [],
    ),
  )[0]

/** The host folders whose anchors are among these volumes. */
export function hostFoldersOf(reader: Reader, volumes: ReadonlyArray<VolumeRecord>): ReadonlyArray<HostFolder> {
  return volumes.flatMap((record) => {
    const path = anchoredFolder(liveUsers(reader, record))
    return path === undefined ? [] : { path, anchor: record.ID }
  })
}

/** Why a group stays on its node, and how to move it. Undefined if no host folder holds it. */
export function hostFolderAdvice(folders: ReadonlyArray<HostFolder>, target = "NODE"): string | undefined {
  const [first] = folders
  if (first === undefined) return undefined
  const paths = folders.map(({ path }) => path).join(", ")
  const remedy = `First stop its services with 'drydock compose stop'. Then copy the files yourself, run 'drydock volume move ${shellWord(first.anchor)} ${shellWord(target)}', and start them again`
  return `it belongs with ${paths} on its node, which no move copies. ${remedy}`
}
