// The steps with which a real or a simulated engine prepares a project's files for a container.

import type { Mount } from "../../../core/model/container-spec.ts"
import { sharedPathOf } from "../../../core/model/data/kept-volumes.ts"
import type { Work } from "../../../core/work.ts"
import { changeManifest, readManifest } from "./manifest.ts"
import type { Renewal } from "./merge.ts"
import type { CopyMount } from "./mounts.ts"
import { changeOwner, dataOf, type Owner, type VolumeFiles } from "./volume-files.ts"
import { checkCopy } from "./writes.ts"

/**
 * Notes a container in the manifest of its copy, and returns whether the copy needs the files of its image now. A new
 * copy gets them when the container is created. A copy that holds data gets them only at the container's start, when
 * the old task has stopped.
 */
export function enterCopy(files: VolumeFiles, mount: CopyMount, moment: "create" | "start"): boolean {
  const { volume, image, service, isData, isFile } = mount
  const manifest = readManifest(files, volume)
  // A copy that a restore has filled counts as written before it has any image.
  const holdsData = isData || manifest.written !== undefined
  const isNew = manifest.image === undefined && (!holdsData || files.list(dataOf(volume)).length === 0)
  // A service that only restarts must not revert the files that another service has brought.
  const isNews = moment === "start" && manifest.services.get(service) !== image
  const needsFiles = isNew || (isNews && manifest.image !== image)

  changeManifest(files, volume, {
    mountPoints: [...new Set([...manifest.mountPoints, ...mount.mountPoints])],
    ...(isFile && { isFile }),
    ...(isData && !isNew && { written: manifest.written ?? "." }),
    ...(isNews && !needsFiles && { services: new Map(manifest.services).set(service, image) }),
  })
  return needsFiles
}

/** Writes the result of a renewal to the manifest. Call it once the renewal's files are on disk. */
export function commitRenewal(files: VolumeFiles, mount: CopyMount, { entries, bases }: Renewal): void {
  const { volume, image, service, isData } = mount
  const { services, written = isData ? "." : undefined } = readManifest(files, volume)
  const fields = { image, entries, bases, renewing: undefined, services: new Map(services).set(service, image) }
  changeManifest(files, volume, { ...fields, ...(written && { written }) })
}

/** Whether a copy that no container mounts has nothing but the project's files. */
export function* isDisposableCopy(files: VolumeFiles, volume: string): Work<boolean> {
  return readManifest(files, volume).image !== undefined && (yield* checkCopy(files, volume)) === undefined
}

/**
 * Makes a container's user the owner of a project's files. On the user's machine, a container that does not run as root
 * usually has the ID that owns the project. So its user is given the container's private copies, a shared copy that no
 * writer owns yet, and an empty data folder. A container that really has that ID (`ownerUid`) takes precedence over all
 * others.
 */
export function* giveToUser(files: VolumeFiles, mount: Mount, volume: string, user: Owner, ownerUid = 0): Work<void> {
  if (user.uid === 0) return
  if (sharedPathOf(mount) === undefined) {
    const isEmptyData = !mount.ReadOnly && files.list(dataOf(volume)).length === 0
    if (!mount.Source || isEmptyData) yield* changeOwner(files, volume, [0], user)
    return
  }

  const { owners, entries } = readManifest(files, volume)
  const last = owners.at(-1)
  const isOwner = user.uid === ownerUid
  if (last && (isOwner ? last.uid === user.uid : last.isWriter || last.uid === ownerUid || mount.ReadOnly)) return
  // What another user has created, or owns in the checkout, stays that user's.
  const isShipped = (name: string): boolean => last === undefined || entries.get(name)?.uid === 0
  // The manifest is changed first, because the new owner would otherwise look like a container's write.
  changeManifest(files, volume, { owners: [...owners, { ...user, isWriter: false }] })
  yield* changeOwner(files, volume, [0, ...owners.map(({ uid }) => uid)], user, isShipped)
  changeManifest(files, volume, { owners: [...owners, { ...user, isWriter: !mount.ReadOnly }] })
}
