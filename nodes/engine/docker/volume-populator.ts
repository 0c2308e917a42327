import { randomUUID } from "node:crypto"
import * as Effect from "effect/Effect"
import type { Mount } from "../../../core/model/container-spec.ts"
import { filesFolder } from "../../../core/model/data/project-files.ts"
import { orReport } from "../../../core/or-report.ts"
import type { DockerClient } from "./client.ts"
import { EngineError } from "./error.ts"

/**
 * The label on helper containers and on the volumes that hold a task's private copy of files. Its value is the node's ID, because
 * nodes can share an engine.
 */
export const ownerLabel = "drydock.files-of"

/**
 * Fills volumes from images. An engine copies an image's folder into an empty volume when it creates a container, so
 * each volume gets a helper container, which is never started. It also protects its volume from a prune.
 */
export class VolumePopulator {
  readonly #docker: DockerClient
  readonly #nodeId: string
  readonly #held: Array<string> = []

  constructor(docker: DockerClient, nodeId: string) {
    this.#docker = docker
    this.#nodeId = nodeId
  }

  /**
   * Fills the mount's volume, unless it exists. Returns the mount with a name.
   *
   * @param spare - For a mount without a name: a volume that was filled from this image earlier. If it has been pruned,
   * the engine fills it again.
   */
  fill(Image: string, mount: Mount = { Type: "volume" }, spare?: string): Effect.Effect<Mount, EngineError> {
    const owner = { [ownerLabel]: this.#nodeId }
    const Source = mount.Source || spare || `drydock-files-${randomUUID()}`
    // A named volume is the user's data, so it does not get the label by which sweeps find volumes to remove.
    const Labels = mount.Source ? (mount.VolumeOptions?.Labels ?? {}) : owner
    const Mounts = [{ Type: "volume", Source, Target: `/${filesFolder}`, VolumeOptions: { Labels } }]
    const body = { Image, Cmd: ["none"], Labels: owner, HostConfig: { NetworkMode: "none", Mounts } }

    // This call is not repeated, because the engine would mistake a volume that it has half filled for a full one.
    const path = `/volumes/${encodeURIComponent(Source)}`
    const fill = this.#docker
      .callOnce<{ readonly Id: string }>({ method: "POST", path: "/containers/create", body })
      .pipe(
        Effect.tapError(() => this.#delete(path).pipe(orReport("cannot remove a half-filled volume"))),
        Effect.map(({ Id }) => this.#held.push(Id)),
      )
    const fillIfMissing = Effect.catch(this.#docker.call({ path }), (error) =>
      error.status === 404 ? fill : Effect.fail(error),
    )
    const named = { ...mount, Source, VolumeOptions: { ...mount.VolumeOptions, Labels, NoCopy: true } }
    return Effect.as(mount.Source ? fillIfMissing : fill, named)
  }

  /** Removes the helper containers. It fails if one is gone, because its volume may have been pruned too. */
  get release(): Effect.Effect<void, EngineError> {
    return Effect.suspend(() => Effect.forEach(this.#held.splice(0), (id) => this.#delete(`/containers/${id}`))).pipe(
      Effect.asVoid,
      Effect.mapError(
        ({ message }) =>
          new EngineError({ message: `No such image: the project's files were pruned: ${message}`, status: 404 }),
      ),
    )
  }

  /** Removes all helper containers, and the copies whose containers are gone. Returns whether copies are left. */
  get removeUnused(): Effect.Effect<boolean, EngineError> {
    const label = [`${ownerLabel}=${this.#nodeId}`]
    return Effect.gen({ self: this }, function* () {
      this.#held.length = 0
      const list = { path: "/containers/json", query: { all: true, filters: { label } } }
      // The probe of `LogRotation` has the same label, and may be removing itself.
      const unlessGone = (error: EngineError) =>
        error.status === 404 || error.status === 409 ? Effect.void : Effect.fail(error)
      for (const { Id } of yield* this.#docker.call<ReadonlyArray<{ readonly Id: string }>>(list))
        yield* Effect.catch(this.#delete(`/containers/${Id}`), unlessGone)
      for (const name of yield* volumeNames(this.#docker, { label, dangling: ["true"] }))
        yield* this.#delete(`/volumes/${name}`)
      return (yield* volumeNames(this.#docker, { label })).length > 0
    })
  }

  #delete(path: string): Effect.Effect<unknown, EngineError> {
    return this.#docker.call({ method: "DELETE", path })
  }
}

export const volumeNames = (docker: DockerClient, filters: object): Effect.Effect<ReadonlyArray<string>, EngineError> =>
  docker
    .call<{ readonly Volumes: ReadonlyArray<{ readonly Name: string }> | null }>({
      path: "/volumes",
      query: { filters },
    })
    .pipe(Effect.map(({ Volumes }) => Volumes?.map(({ Name }) => Name) ?? []))
