import * as Effect from "effect/Effect"
import type { Answer } from "../../core/errors.ts"
import { type Millis, seconds } from "../../core/instant.ts"
import type { Simulation } from "../cluster/simulation.ts"
import { isUp } from "../docker/engine/containers/container.ts"
import type { EngineRequest } from "../docker/engine/engine-request.ts"
import type { Host } from "../world/host.ts"
import { ClusterRequests, type RequestSession } from "./cluster-requests.ts"

/** The longest time that a step of a build may take before it is killed. */
export const buildStep_ms_max = seconds(600)
const answer_ms_max = seconds(600)
/** How long the nodes are given to send their next log lines. */
const logs_ms = 100

/** Called while a step of a build runs, with the virtual time that it has taken. If it returns false, the step is killed. */
export type BuildWatcher = (waited: Millis) => Promise<boolean>

/** Lets virtual time pass for each request until it is answered, so that the speed of the client changes nothing. */
export class BlockingRequests extends ClusterRequests {
  readonly session: RequestSession
  readonly catchUp: Effect.Effect<void> = Effect.void
  readonly #cluster: Simulation
  readonly #mayBuild: BuildWatcher

  constructor(cluster: Simulation, mayBuild: BuildWatcher = async () => true) {
    super()
    this.#mayBuild = mayBuild
    this.#cluster = cluster
    let readers = 0
    this.session = {
      apply: (input, callbacks = {}) => {
        let isAnswered = false
        // The input passes through JSON, as it will in a replay.
        cluster.apply(JSON.parse(JSON.stringify(input)), {
          ...callbacks,
          answer: (answer) => {
            isAnswered = true
            callbacks.answer?.(answer)
          },
        })
        if (callbacks.answer) cluster.runUntil(() => isAnswered, { within: answer_ms_max, what: "an answer" })
        else this.wait(logs_ms)
        return true
      },
      newReader: () => ++readers,
      recordMoment: () => true,
    }
  }

  /**
   * Sends a request to a host's engine. After the start of a build step, it lets time pass, because a builder waits for
   * the end of a `RUN` without any request.
   */
  override engineRequest(host: Host, request: EngineRequest): Effect.Effect<Answer<unknown>> {
    const answer = super.engineRequest(host, request)
    if (request.op !== "start") return answer
    const { containerId } = request
    const isBuilding = (): boolean => {
      const container = host.engine.container(containerId)
      return container?.Settings?.IsBuildStep === true && isUp(container.State)
    }
    const kill = () => super.engineRequest(host, { op: "kill", containerId, signal: "KILL" })
    return Effect.tap(answer, () =>
      Effect.gen({ self: this }, function* () {
        const begun = this.#cluster.now
        const waited = (): Millis => this.#cluster.now - begun
        while (isBuilding() && (yield* Effect.promise(() => this.#mayBuild(waited()))) && waited() < buildStep_ms_max)
          this.wait(logs_ms)
        if (!isBuilding()) return
        yield* kill()
        this.#cluster.runUntil(() => !isBuilding(), { within: answer_ms_max, what: "the end of a build step" })
      }),
    )
  }

  wait(span: Millis): void {
    this.#cluster.world.queue.runFor(span)
  }

  defer(act: () => void): void {
    queueMicrotask(act)
  }

  protected pass(span: Millis): Effect.Effect<void> {
    return Effect.sync(() => this.wait(span))
  }
}
