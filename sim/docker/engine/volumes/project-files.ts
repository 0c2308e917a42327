import type { Folder } from "../../../../core/files/entry.ts"
import type { Instant } from "../../../../core/instant.ts"
import type { Mount } from "../../../../core/model/container-spec.ts"
import type { MountTimes } from "../../../../core/model/data/file-times.ts"
import { sharedPathOf, type TaskVolume } from "../../../../core/model/data/kept-volumes.ts"
import { filesFolder, filesImageOf } from "../../../../core/model/data/project-files.ts"
import { useOf } from "../../../../core/model/mounts.ts"
import { complete } from "../../../../core/work.ts"
import type { ContainerRequest, EngineReply } from "../../../../nodes/engine/engine.ts"
import {
  commitRenewal,
  enterCopy,
  giveToUser,
  isDisposableCopy,
} from "../../../../nodes/engine/project-files/copies.ts"
import { applyRelease } from "../../../../nodes/engine/project-files/merge.ts"
import {
  copyLabel,
  copyMounts,
  isOfProject,
  namedMounts,
  reportedVolume,
  withMounts,
} from "../../../../nodes/engine/project-files/mounts.ts"
import { retime } from "../../../../nodes/engine/project-files/retime.ts"
import { checkCopy, mayLearnMore } from "../../../../nodes/engine/project-files/writes.ts"
import type { Disks } from "../../files/disks.ts"
import { SystemError } from "../../files/error.ts"
import { userOf } from "../../files/users.ts"
import type { SimulatedContainer } from "../containers/container.ts"
import type { ContainerLifecycle } from "../containers/container-lifecycle.ts"
import type { Containers } from "../containers/containers.ts"
import type { ImageStore } from "../images/image-store.ts"
import type { Outbox } from "../outbox.ts"
import { SimulatedFiles } from "./volume-files.ts"

export interface FileStores {
  readonly containers: Containers
  readonly images: ImageStore
  readonly disks: Disks
  readonly outbox: Outbox
  readonly now: () => Instant
  readonly wallOffset?: (() => number) | undefined
  readonly lifecycle: Pick<ContainerLifecycle, "volumes" | "volumeMarks" | "removeVolume">
}

/** A reply, an error, or nothing yet. */
type Outcome = EngineReply | string | undefined

/** The volume that holds the files of a release while they are applied. No user's volume can have this name. */
const releaseVolume = ".release"

const mountsOf = ({ Request }: SimulatedContainer): ReadonlyArray<Mount> => Request.spec.ContainerSpec?.Mounts ?? []

/** A container's volumes, each with its mount. */
const volumesOf = (container: SimulatedContainer): ReadonlyArray<readonly [Mount, string]> =>
  mountsOf(container)
    .filter(({ Type = "volume" }) => Type === "volume")
    .map((mount, index) => [mount, container.Volumes[index] ?? ""])

/** Prepares the volumes that hold a project's files, and those that it keeps without naming them. */
export class ProjectFiles {
  readonly files: SimulatedFiles
  readonly #engine: FileStores
  /** The copies of paths whose writes are reported, each with its files and its written places when it was last compared. */
  readonly #watched = new Map<string, { readonly files?: Folder; readonly places: number }>()

  constructor(engine: FileStores) {
    this.#engine = engine
    this.files = new SimulatedFiles(engine.disks, engine.lifecycle, () => engine.now() + (engine.wallOffset?.() ?? 0))
  }

  /** Creates a task's container, and fills its new volumes. */
  create(request: ContainerRequest, create: (request: ContainerRequest) => Outcome): Outcome {
    const { containers, images, disks, lifecycle } = this.#engine
    const { Image = "", User } = request.spec.ContainerSpec ?? {}
    const settings = images.find(Image)?.Settings
    const named = namedMounts(request, Object.keys(settings?.Volumes ?? {}), this.files)
    const fresh = named.filter((mount) => filesImageOf(mount) && !lifecycle.volumes.has(mount.Source ?? ""))
    const lacking = fresh.map(filesImageOf).find((image = "") => images.find(image) === undefined)
    if (lacking !== undefined) return `No such image: ${lacking}`

    const reply = create(request.kept || named.length > 0 ? withMounts(request, named) : request)
    const container = typeof reply === "object" && reply.op === "create" && containers.get(reply.containerId)
    if (!container) return reply
    const error = this.renew(container.Id, "create")
    if (error !== undefined) return error

    // Looking up a user unpacks the image, which most tasks never need.
    const userName = request.kept && (User || settings?.User)
    const user = userName && userOf({ find: (path) => disks.container(container).get(path) }, userName)
    for (const [mount, volume] of volumesOf(container)) {
      const content = fresh.includes(mount) && !sharedPathOf(mount) && this.#filesOf(filesImageOf(mount) ?? "")
      if (content) disks.volume(volume).set("", content)
      if (user && isOfProject(mount, request.kept))
        complete(giveToUser(this.files, mount, volume, { uid: user.uid, gid: user.gid }, request.kept?.ownerUid))
    }
    return { op: "create", containerId: container.Id, ...this.observe(container) }
  }

  /** Gives a container's writable paths the files of its release. Returns the error if that fails. */
  renew(containerId: string, moment: "create" | "start"): string | undefined {
    const { containers, disks, outbox } = this.#engine
    const container = containers.get(containerId)
    for (const copy of container ? copyMounts(mountsOf(container), container.Request.labels) : []) {
      try {
        if (!enterCopy(this.files, copy, moment)) continue
        const content = this.#filesOf(copy.image)
        if (content === undefined) return `No such image: ${copy.image}`
        disks.volume(releaseVolume).set("", content)
        const renewal = complete(applyRelease(this.files, copy.volume, releaseVolume, copy.image))
        commitRenewal(this.files, copy, renewal)
        if (renewal.note !== undefined)
          outbox.emit({ type: "volume", containerId, volume: { Name: copy.volume, SetAside: renewal.note } })
      } catch (error) {
        if (error instanceof SystemError) return `cannot prepare the project's files: ${error.message}`
        throw error
      } finally {
        disks.removeVolume(releaseVolume)
      }
    }
    return undefined
  }

  retime(containerId: string, mounts: ReadonlyArray<MountTimes>): void {
    const container = this.#engine.containers.get(containerId)
    for (const [mount, volume] of container ? volumesOf(container) : []) {
      const times = mounts.find(({ target }) => target === useOf(mount).target)?.times
      try {
        if (times) complete(retime(this.files, volume, times))
      } catch (error) {
        // As on a real node, a full disk does not stop the task here.
        if (!(error instanceof SystemError)) throw error
      }
    }
  }

  /**
   * Returns a container's volumes that no spec names. From now on, the first write to each of their paths is reported.
   */
  observe(container: SimulatedContainer): { readonly volumes?: ReadonlyArray<TaskVolume> } {
    const volumes = volumesOf(container).flatMap(([mount, name]) => reportedVolume(mount, name, this.files))
    for (const volume of volumes)
      if (volume.Path && mayLearnMore(volume)) this.#watched.set(volume.Name, { places: volume.Places?.length ?? 0 })
    return volumes.length > 0 ? { volumes } : {}
  }

  reportWrites(): void {
    const { disks, outbox, lifecycle } = this.#engine
    for (const [Name, before] of this.#watched) {
      const present = lifecycle.volumes.has(Name) ? disks.volume(Name).snapshot() : undefined
      if (present && present === before.files) continue
      const writes = present && complete(checkCopy(this.files, Name))
      const places = writes?.Places?.length ?? 0
      if (present && mayLearnMore(writes)) this.#watched.set(Name, { files: present, places })
      else this.#watched.delete(Name)
      if (writes && places > before.places) outbox.emitBeforeExits({ type: "volume", volume: { Name, ...writes } })
    }
  }

  /** Removes the unwritten copies that a removed container was the last to mount. */
  sweep({ Volumes }: SimulatedContainer): void {
    const { containers, lifecycle } = this.#engine
    for (const name of Volumes) {
      if (lifecycle.volumes.get(name)?.Labels[copyLabel] === undefined) continue
      const isUsed = containers.list().some((other) => other.Volumes.includes(name))
      if (!isUsed && complete(isDisposableCopy(this.files, name))) lifecycle.removeVolume(name)
    }
  }

  #filesOf(name: string): Folder | undefined {
    const image = this.#engine.images.find(name)
    const content = image && this.#engine.disks.imageFiles(image.Id).entries.get(filesFolder)
    return content?.type === "folder" ? content : undefined
  }
}
