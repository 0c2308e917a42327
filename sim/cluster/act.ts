import * as Result from "effect/Result"
import { type Answer, type ApiError, outOfSequence } from "../../core/errors.ts"
import { type Millis, seconds } from "../../core/instant.ts"
import type { ControlRequest } from "../../nodes/manager/controlapi/request.ts"
import { planRequested } from "../actions/requested.ts"
import { noManager } from "../actions/requests.ts"
import type { Action } from "../actions/table.ts"
import type { EngineFault } from "../docker/engine/fault.ts"
import type { Host } from "../world/host.ts"
import { hostsIn, type Input, type InputCallbacks } from "../world/input.ts"
import type { World } from "../world/world.ts"
import { RequestError, TimeoutError } from "./errors.ts"
import type { Journal } from "./journal.ts"
import { hostNamed, runningHost } from "./lookup.ts"
import type { RequestOptions, WaitOptions } from "./options.ts"

/** The parts of a simulation that are needed to carry out an action and wait for its response. */
interface Driven {
  readonly world: World
  readonly journal: Journal
  apply(input: Input, callbacks?: InputCallbacks): boolean
  ask(request: ControlRequest, options: RequestOptions): Answer<unknown>
  runUntil(condition: () => boolean, options: WaitOptions & { readonly what: string }): Millis
}

/**
 * Carries out an action. If an update fails because something else wrote to the object meanwhile, it is built again and
 * retried up to five times.
 */
export function actInSequence(cluster: Driven, next: () => Action): void {
  for (let attempts = 0; ; attempts++) {
    const planned = planRequested(cluster.world, next())
    if ("skipped" in planned)
      throw planned === noManager ? new TimeoutError(planned.skipped) : new Error(planned.skipped)
    const [refusal] = planned.flatMap((input) => complete(cluster, input) ?? [])
    if (refusal === undefined) return
    if (refusal !== outOfSequence || attempts === 5) throw new RequestError(refusal)
  }
}

/**
 * Applies an input of an action. For a request or a swarm command, it lets time pass until the answer. Returns a
 * manager's refusal.
 */
function complete(cluster: Driven, input: Input): ApiError | undefined {
  const [host] = hostsIn(input).map((name) => hostNamed(cluster.world, name))
  switch (input.type) {
    case "request": {
      const answer = cluster.ask(input.request, { at: input.host })
      return Result.isFailure(answer) ? answer.failure : undefined
    }
    case "init":
    case "restore":
    case "join":
    case "leave":
    case "update":
      askHost(cluster, `swarm ${input.type}`, input)
      return undefined
    case "start":
      cluster.runUntil(() => !host?.isStopping, { what: `the shutdown of ${input.host}` })
      break
    case "freeze":
      runningHost(cluster.world, input.host)
      break
    case "engine":
      if (input.request.op === "fault")
        beforeEngineFault(
          cluster,
          host?.isDownWithEngine ? host : runningHost(cluster.world, input.host),
          input.request.fault,
        )
  }
  cluster.apply(input)
  return undefined
}

function beforeEngineFault(cluster: Driven, { name, hasEngine, engine }: Host, fault: EngineFault): void {
  if (fault.kind === "up") cluster.journal.addHostEvent(`engine of ${name} started`)
  else if (fault.kind === "down" && !fault.runs)
    cluster.journal.addHostEvent(`engine of ${name} stopped`, { name, fault: "stop" })
  else if (!hasEngine) throw new Error(`the engine of ${name} does not run`)
  else if (fault.kind === "health" && !engine.container(fault.containerId)?.Healthcheck)
    throw new Error("the task has no health check")
}

/** Lets time pass until the input has its answer. */
export function answerTo(cluster: Driven, input: Input, what: string, within: Millis): Answer<unknown> {
  let answer: Answer<unknown> | undefined
  const isDone = cluster.apply(input, {
    answer: (given) => {
      answer = given
    },
  })
  if (!isDone) throw new Error("it cannot be recorded")
  cluster.runUntil(() => answer !== undefined, { what: `an answer to ${what}`, within })
  if (answer === undefined) throw new TimeoutError(what)
  return answer
}

/** Sends an input to a host, and lets time pass until it answers. Throws if it refuses. */
export function askHost(cluster: Driven, what: string, input: Extract<Input, { readonly host: string }>): unknown {
  if (hostNamed(cluster.world, input.host).conditions.isFrozen) throw new Error(`${input.host} is frozen`)
  const answer = answerTo(cluster, input, `${what} on ${input.host}`, seconds(120))
  if (Result.isFailure(answer)) throw new RequestError(answer.failure)
  cluster.journal.addHostEvent(`${what} on ${input.host}`)
  return answer.success
}
