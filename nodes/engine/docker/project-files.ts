import * as Effect from "effect/Effect"
import * as Semaphore from "effect/Semaphore"
import { cleanPath } from "../../../core/go/path.ts"
import type { Mount } from "../../../core/model/container-spec.ts"
import type { MountTimes } from "../../../core/model/data/file-times.ts"
import { isRandomName, sharedPathOf, type TaskVolume } from "../../../core/model/data/kept-volumes.ts"
import { filesImageOf, type UpcomingFiles } from "../../../core/model/data/project-files.ts"
import { orReport } from "../../../core/or-report.ts"
import type { ContainerRequest, EngineEvent } from "../engine.ts"
import { commitRenewal, enterCopy, giveToUser, isDisposableCopy } from "../project-files/copies.ts"
import { readManifest } from "../project-files/manifest.ts"
import { readRelease, takeRelease } from "../project-files/merge.ts"
import {
  type CopyMount,
  copiesOf,
  copyLabel,
  copyMounts,
  isOfProject,
  namedMounts,
  reportedVolume,
  withMounts,
} from "../project-files/mounts.ts"
import { retime } from "../project-files/retime.ts"
import type { OpenDisk, VolumeDisk } from "../project-files/volume-disk.ts"
import type { ContainerInspect } from "./api-types.ts"
import type { DockerClient } from "./client.ts"
import { containerUser } from "./container-user.ts"
import { EngineError } from "./error.ts"
import { mountSubpath, refuseLinks, volumeAt } from "./single-files.ts"
import { Spares } from "./spares.ts"
import { VolumePopulator, volumeNames } from "./volume-populator.ts"

export interface ProjectFilesOptions {
  readonly docker: DockerClient
  readonly nodeId: string
  readonly emit: (event: EngineEvent) => void
  readonly disk?: OpenDisk | undefined
  readonly warn?: (message: string) => void
}

interface Created {
  readonly containerId: string
  readonly volumes?: ReadonlyArray<TaskVolume>
}

type Create = (request: ContainerRequest) => Effect.Effect<string, EngineError>

interface ImageInspect {
  readonly Config?: { readonly User?: string; readonly Volumes?: Readonly<Record<string, unknown>> | null } | null
}

const onDisk = <A>(act: () => A | Promise<A>): Effect.Effect<A, EngineError> =>
  Effect.tryPromise({
    try: async () => act(),
    catch: (error) => new EngineError({ message: `cannot prepare the project's files: ${String(error)}`, status: 500 }),
  })

/** Whether the managers keep one of a container's anonymous volumes as data. That volume must outlast the container. */
export const hasAdoptedVolume = (
  open: OpenDisk | undefined,
  { Mounts }: Pick<ContainerInspect, "Mounts">,
): Effect.Effect<boolean, EngineError> =>
  onDisk(async () => {
    const names = Mounts?.flatMap(({ Name = "" }) => (isRandomName(Name) ? Name : [])) ?? []
    const disk = names.length > 0 ? await open?.() : undefined
    return names.some((name) => disk?.isMarked(name))
  })

/** Prepares the volumes that hold a project's files, and the anonymous volumes that a project keeps between tasks. */
export class ProjectFiles {
  readonly #options: ProjectFilesOptions
  readonly #populator: VolumePopulator
  /**
   * Held while volumes are filled or swept, so that no task sees a half-filled volume and no sweep removes a helper container in
   * use.
   */
  readonly #lock = Semaphore.makeUnsafe(1)
  /** The containers that were never started, by ID. `beforeStart` may still have to renew their files. */
  readonly #unstarted = new Map<string, ContainerInspect>()
  /**
   * Whether a sweep is needed. False once a sweep has found nothing, so that a node without such files makes no further
   * requests.
   */
  #mayHaveCopies = true
  readonly #spares = new Spares()
  /** Whether a sweep is pending. Deleting many files takes long, so it waits until the next container has started. */
  #isSweepDue = false

  constructor(options: ProjectFilesOptions) {
    this.#options = options
    this.#populator = new VolumePopulator(options.docker, options.nodeId)
  }

  /** Unpacks the files for a task's replacement while the task still runs. That is the slow part of the preparation. */
  unpack(taskId: string, { Image: image, Path }: UpcomingFiles): Effect.Effect<void> {
    const steps = Effect.gen({ self: this }, function* () {
      const disk = yield* this.#disk
      const isShared = disk !== undefined && Path !== undefined
      if (this.#spares.of(image).some((spare) => isShared || spare.taskId === taskId)) return
      const hasCopy = () =>
        isShared && copiesOf(disk.files, Path).some((name) => readManifest(disk.files, name).image === image)
      if (yield* onDisk(hasCopy)) return

      const { Source: volume = "" } = yield* this.#populator.fill(image)
      const entries = isShared ? yield* onDisk(() => disk.run(readRelease(disk.files, volume))) : undefined
      // The files are flushed now, so that the flush after the renewal need not write them all.
      if (isShared) yield* onDisk(() => disk.flush())
      yield* this.#populator.release
      this.#spares.add({ taskId, image, volume, entries })
    })
    return this.#filling(steps).pipe(orReport("cannot unpack a project's files ahead of an update"))
  }

  /** Prepares the request's volumes, and creates its container. */
  with(request: ContainerRequest, create: Create): Effect.Effect<Created, EngineError> {
    const hasFiles = request.spec.ContainerSpec?.Mounts?.some(filesImageOf)
    const plain = Effect.suspend(() => Effect.map(create(request), (containerId) => ({ containerId })))
    if (request.volumesFrom !== undefined) return Effect.andThen(this.beforeStart(request.volumesFrom), plain)
    if (hasFiles) return this.#filling(this.#create(request, create, this.#populator.release))
    return request.kept ? this.#create(request, create, Effect.void) : plain
  }

  /** Gives the container's writable paths the files of its release. */
  beforeStart(containerId: string): Effect.Effect<void, EngineError> {
    return Effect.gen({ self: this }, function* () {
      const container = this.#unstarted.get(containerId)
      if (container === undefined) return
      yield* refuseLinks(this.#options.docker, container)
      const copies = copyMounts(container.HostConfig.Mounts ?? [], container.Config.Labels)
      const disk = copies.length > 0 ? yield* this.#disk : undefined
      if (disk) yield* this.#filling(Effect.forEach(copies, (copy) => this.#renew(disk, copy, containerId)))
      this.forget(containerId)
    })
  }

  retime(containerId: string, mounts: ReadonlyArray<MountTimes>): Effect.Effect<void> {
    const steps = Effect.gen({ self: this }, function* () {
      const disk = yield* this.#disk
      if (disk === undefined) return
      const container = yield* this.#options.docker.call<ContainerInspect>({ path: `/containers/${containerId}/json` })
      for (const { target, times } of mounts) {
        const volume = volumeAt(container, target)
        if (volume) yield* onDisk(() => disk.run(retime(disk.files, volume, times)))
      }
    })
    return this.#lock.withPermit(steps).pipe(orReport("cannot set the times of a project's files"))
  }

  get afterStart(): Effect.Effect<void> {
    return Effect.suspend(() => (this.#isSweepDue ? this.sweep : Effect.void))
  }

  forget(containerId: string): void {
    this.#unstarted.delete(containerId)
  }

  /**
   * Lists a container's volumes that its spec does not name, and starts to watch its copies of project paths for
   * writes.
   */
  observe(container: ContainerInspect): Effect.Effect<Pick<Created, "volumes">, EngineError> {
    const asked = container.HostConfig.Mounts ?? []
    return onDisk(async () => {
      if (container.State.Status === "created") this.#unstarted.set(container.Id, container)
      const copies = copyMounts(asked, container.Config.Labels)
      const disk = copies.length > 0 ? await this.#options.disk?.() : undefined
      for (const { volume: Name } of copies)
        await disk?.watch(Name, (writes) => this.#options.emit({ type: "volume", volume: { Name, ...writes } }))

      const volumes = (container.Mounts ?? []).flatMap(({ Name, Destination: Target = "" }) => {
        const mount = asked.find((other) => cleanPath(other.Target ?? "") === cleanPath(Target))
        if (!Name || (mount === undefined && !isRandomName(Name))) return []
        return reportedVolume(mount ?? { Type: "volume", Target }, Name, disk?.files)
      })
      return volumes.length > 0 ? { volumes } : {}
    })
  }

  /** Removes the unwritten copies whose containers are gone, and what an interrupted fill has left. */
  get sweep(): Effect.Effect<void> {
    const sweep = Effect.gen({ self: this }, function* () {
      this.#isSweepDue = yield* this.#spares.areAwaited(this.#options.docker)
      if (!this.#isSweepDue) yield* this.#removeUnused
    })
    return Effect.suspend(() => (this.#mayHaveCopies ? this.#lock.withPermit(this.#orWarn(sweep)) : Effect.void))
  }

  get #disk(): Effect.Effect<VolumeDisk | undefined, EngineError> {
    return onDisk(() => this.#options.disk?.())
  }

  #filling<A>(steps: Effect.Effect<A, EngineError>): Effect.Effect<A, EngineError> {
    const begin = Effect.sync(() => {
      this.#mayHaveCopies = true
    })
    return this.#lock.withPermit(Effect.tapError(Effect.andThen(begin, steps), () => this.#removeUnused))
  }

  #create(
    request: ContainerRequest,
    create: Create,
    release: Effect.Effect<void, EngineError>,
  ): Effect.Effect<Created, EngineError> {
    const { docker } = this.#options
    const { Image = "", User } = request.spec.ContainerSpec ?? {}
    return Effect.gen({ self: this }, function* () {
      const { Config } = yield* docker.call<ImageInspect>({ path: `/images/${encodeURIComponent(Image)}/json` })
      const disk = yield* this.#disk
      const named = yield* onDisk(() => namedMounts(request, Object.keys(Config?.Volumes ?? {}), disk?.files))

      for (const copy of copyMounts(named, request.labels)) {
        const { Labels } = named.find(({ Source }) => Source === copy.volume)?.VolumeOptions ?? {}
        yield* docker.call({ method: "POST", path: "/volumes/create", body: { Name: copy.volume, Labels } })
        if (disk) yield* this.#renew(disk, copy)
      }
      const filled = yield* Effect.forEach(named, (mount, index) => this.#filled(mount, index))
      const containerId = yield* create(withMounts(request, filled.flat()))

      const finish = Effect.gen({ self: this }, function* () {
        yield* release
        const container = yield* docker.call<ContainerInspect>({ path: `/containers/${containerId}/json` })
        const user = User || Config?.User
        const own = [...named.entries()].filter(([, mount]) => isOfProject(mount, request.kept))
        if (disk && user && own.length > 0) {
          const owner = yield* containerUser(docker, containerId, user)
          for (const [index, mount] of own)
            yield* onDisk(() =>
              disk.run(giveToUser(disk.files, mount, filled[index]?.[0]?.Source ?? "", owner, request.kept?.ownerUid)),
            )
        }
        return { containerId, ...(yield* this.observe(container)) }
      })
      const remove = docker.call({ method: "DELETE", path: `/containers/${containerId}` })
      return yield* Effect.tapError(finish, () => this.#orWarn(remove))
    })
  }

  /** The mounts that replace one mount of the spec. The first has the volume. */
  #filled(mount: Mount, index: number): Effect.Effect<ReadonlyArray<Mount>, EngineError> {
    const image = filesImageOf(mount)
    if (image === undefined) return Effect.succeed([mount])
    const fill = () => this.#populator.fill(image, mount, mount.Source ? undefined : this.#spares.take(image)?.volume)
    return Effect.flatMap(sharedPathOf(mount) ? Effect.succeed(mount) : fill(), (whole) =>
      whole.VolumeOptions?.Subpath ? mountSubpath(this.#options.docker, whole, index) : Effect.succeed([whole]),
    )
  }

  /**
   * Gives a copy the files of its image, if it needs them. `containerId` is the container that is about to start.
   * Without it, one is about to be created.
   */
  #renew(disk: VolumeDisk, copy: CopyMount, containerId?: string): Effect.Effect<void, EngineError> {
    const { emit } = this.#options
    return Effect.gen({ self: this }, function* () {
      if (!(yield* onDisk(() => enterCopy(disk.files, copy, containerId ? "start" : "create")))) return
      // A watch may be left from a pruned volume of the same name.
      disk.unwatch(copy.volume)
      const spare = this.#spares.take(copy.image)
      const { Source = "" } = yield* this.#populator.fill(copy.image, undefined, spare?.volume)
      const entries = spare?.entries ?? (yield* onDisk(() => disk.run(readRelease(disk.files, Source))))
      const renewal = yield* onDisk(() => disk.run(takeRelease(disk.files, copy.volume, Source, copy.image, entries)))
      yield* this.#populator.release
      this.#isSweepDue = true

      yield* onDisk(() => disk.flush().then(() => commitRenewal(disk.files, copy, renewal)))
      if (containerId && renewal.note !== undefined)
        emit({ type: "volume", containerId, volume: { Name: copy.volume, SetAside: renewal.note } })
    })
  }

  get #removeUnused(): Effect.Effect<void> {
    const { docker, nodeId } = this.#options
    const label = [`${copyLabel}=${nodeId}`]
    const steps = Effect.gen({ self: this }, function* () {
      this.#spares.clear()
      const hasPrivateCopies = yield* this.#populator.removeUnused
      for (const name of yield* volumeNames(docker, { label, dangling: ["true"] })) {
        const disk = yield* this.#disk
        disk?.unwatch(name)
        if (disk && (yield* onDisk(() => disk.run(isDisposableCopy(disk.files, name)))))
          yield* docker.call({ method: "DELETE", path: `/volumes/${name}` })
      }
      this.#mayHaveCopies = hasPrivateCopies || (yield* volumeNames(docker, { label })).length > 0
    })
    return this.#orWarn(steps)
  }

  /** Turns a failed removal into a warning. What is left now is removed by a later sweep. */
  #orWarn(removal: Effect.Effect<unknown, EngineError>): Effect.Effect<void> {
    return Effect.catch(Effect.asVoid(removal), ({ message }) =>
      Effect.sync(() => this.#options.warn?.(`cannot remove unused copies of project files: ${message}`)),
    )
  }
}
