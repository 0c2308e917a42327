import * as Effect from "effect/Effect"
import * as Semaphore from "effect/Semaphore"
import { rotatedLog } from "../../../core/model/labels/project-labels.ts"
import { orReport } from "../../../core/or-report.ts"
import { type ContainerRequest, isNoSuchContainer } from "../engine.ts"
import type { ContainerInspect } from "./api-types.ts"
import type { DockerClient } from "./client.ts"
import type { EngineError } from "./error.ts"
import { ownerLabel } from "./volume-populator.ts"

/** Limits the logs of a project's containers, unless the engine has another log driver or a limit of its own. */
export class LogRotation {
  readonly #docker: DockerClient
  readonly #nodeId: string
  readonly #turn = Semaphore.makeUnsafe(1)
  #isUnlimited: boolean | undefined

  constructor(docker: DockerClient, nodeId: string) {
    this.#docker = docker
    this.#nodeId = nodeId
  }

  apply(request: ContainerRequest): Effect.Effect<ContainerRequest, EngineError> {
    if (!request.rotatesLog) return Effect.succeed(request)
    return Effect.gen({ self: this }, function* () {
      this.#isUnlimited ??= yield* this.#probe(request.spec.ContainerSpec?.Image)
      return this.#isUnlimited ? { ...request, spec: { ...request.spec, LogDriver: rotatedLog } } : request
    }).pipe(this.#turn.withPermits(1))
  }

  /** Forgets what is known of the engine, which may have restarted with other settings. */
  forget(): void {
    this.#isUnlimited = undefined
  }

  /**
   * Finds out whether the engine's logs are unlimited. The API shows an engine's log options only in its containers, so
   * this creates one and never starts it. The container has the label of helper containers, so a sweep removes it after a crash.
   * A sweep may also remove it too early, and then the probe is repeated.
   */
  #probe(Image: string | undefined): Effect.Effect<boolean, EngineError> {
    const docker = this.#docker
    const body = { Image, Cmd: ["none"], Labels: { [ownerLabel]: this.#nodeId }, HostConfig: { NetworkMode: "none" } }
    return Effect.gen(function* () {
      const { Id } = yield* docker.call<{ readonly Id: string }>({ method: "POST", path: "/containers/create", body })
      const { HostConfig } = yield* docker.call<ContainerInspect>({ path: `/containers/${Id}/json` })
      yield* docker
        .call({ method: "DELETE", path: `/containers/${Id}`, query: { v: true } })
        .pipe(orReport("cannot remove a temporary container", 404, 409))

      const { Type, Config } = HostConfig.LogConfig ?? {}
      return Type === "json-file" && Config?.["max-size"] === undefined
    }).pipe(Effect.retry({ while: ({ message }) => isNoSuchContainer(message), times: 3 }))
  }
}
