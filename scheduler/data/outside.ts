// What containers and backups outside the cluster's services would get in place of its data.

import { answersIn, detailsLabel } from "../../core/model/path-details.ts"
import { pathKey } from "../../core/model/project-files.ts"
import { scope, stackNameOf } from "../../core/model/stack.ts"
import type { VolumeRecord } from "../../core/model/volume.ts"
import type { Reader } from "../../core/store/reader.ts"
import type { LiveUser } from "../volumes/binding.ts"
import { anchoredFolder } from "../volumes/host-folders.ts"
import { hostOf } from "../volumes/records.ts"
import type { ShownVolume } from "../volumes/view.ts"

/**
 * The host with the data, if a new volume of that name on this node would be an empty namesake. While the home is lost
 * or lacks the data, a user may be restoring a backup here.
 */
export function homeElsewhere(reader: Reader, name: string, nodeId: string): string | undefined {
  const { Home, Fixed, Missing, NewBy, NotLocal } = reader.get("volumes", name) ?? {}
  if (!Fixed || Home === undefined || Home === nodeId || Missing || NewBy || NotLocal) return undefined
  const state = reader.get("nodes", Home)?.Status.State ?? "down"
  return state === "down" ? undefined : hostOf(reader, Home)
}

/** A project as `compose up` would run it on the engine of one node. */
export interface LocalProject {
  readonly stack: string
  readonly nodeId: string
  /** The volumes that its containers mount, and the anchors of their host folders. They get this node's. */
  readonly mounted: ReadonlyArray<string>
  /** The volumes that a deploy makes of its paths. The containers get the checkout's folders instead. */
  readonly paths: ReadonlyArray<string>
}

/** The project's protected data that its containers would not get. */
export const missedData = (
  { stack, nodeId, mounted, paths }: LocalProject,
  volumes: ReadonlyArray<ShownVolume>,
): ReadonlyArray<ShownVolume> =>
  volumes.filter(({ Name, Origin, Policy, HomeID, IsNew, IsMissing }) => {
    if (Policy === "per-node" || HomeID === undefined || IsNew) return false
    if (mounted.includes(Name)) return HomeID !== nodeId || IsMissing
    return paths.includes(Name) || (Origin?.Stack === stack && Origin.Kind !== "merged")
  })

/** What a record has to note of its services' specs, because the data outlasts them. */
export function notesOf({ ID, Origin }: VolumeRecord, users: ReadonlyArray<LiveUser>): Partial<VolumeRecord> {
  const volume = Origin?.Kind === "path" ? Origin.Path : ID
  // Undefined for a service that has the path without an answer, as after a rollback.
  const answers = users.flatMap(({ service: { Spec } }) =>
    detailsLabel
      .value(Spec.Labels)
      .filter(({ Name = "" }) => scope(stackNameOf(Spec) ?? "", pathKey(Name)) === volume)
      .map(({ Name = "" }) => new Map(answersIn(Spec)).get(Name)),
  )
  const HostFolder = anchoredFolder(users)
  return { ...(answers.length > 0 && { PathAnswer: answers.find(Boolean) }), ...(HostFolder && { HostFolder }) }
}
