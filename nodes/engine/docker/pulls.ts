import * as Deferred from "effect/Deferred"
import * as Effect from "effect/Effect"
import * as Fiber from "effect/Fiber"
import { type PullCommand, pullStopped } from "../engine.ts"
import type { DockerClient } from "./client.ts"
import { EngineError } from "./error.ts"
import { orLocalImage, pullImage } from "./pull.ts"

/**
 * The pulls in progress. Commands for the same image and credentials share one download, which is cancelled when none
 * waits for it any more.
 */
export class Pulls {
  readonly #docker: DockerClient
  readonly #downloads = new Map<string, { readonly fiber: Fiber.Fiber<void, EngineError>; waiting: number }>()
  /** What stops each pull, by command number. */
  readonly #stops = new Map<number, Deferred.Deferred<never, EngineError>>()

  constructor(docker: DockerClient) {
    this.#docker = docker
  }

  pull(number: number, { image, auth, orLocal }: PullCommand): Effect.Effect<void, EngineError> {
    const key = JSON.stringify([image, auth])
    const download = this.#downloads.get(key) ?? {
      fiber: Effect.runFork(pullImage(this.#docker, image, auth)),
      waiting: 0,
    }
    this.#downloads.set(key, download)
    download.waiting++
    const stop = Deferred.makeUnsafe<never, EngineError>()
    this.#stops.set(number, stop)

    const leave = Effect.suspend(() => {
      this.#stops.delete(number)
      if (--download.waiting > 0) return Effect.void
      this.#downloads.delete(key)
      return Fiber.interrupt(download.fiber)
    })
    const pulled = Effect.ensuring(Effect.raceFirst(Fiber.join(download.fiber), Deferred.await(stop)), leave)
    return orLocal ? orLocalImage(pulled, this.#docker, image) : pulled
  }

  stop(number: number): Effect.Effect<unknown> {
    const stop = this.#stops.get(number)
    return stop ? Deferred.fail(stop, new EngineError({ message: pullStopped })) : Effect.void
  }
}
