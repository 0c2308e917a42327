import { isDeepStrictEqual } from "node:util"
import * as Effect from "effect/Effect"
import type * as Scope from "effect/Scope"
import type { Allowance } from "../../../core/model/labels/values/offer.ts"
import type { NodeDescription } from "../../../core/model/node.ts"
import type { EngineRunner } from "../engine/engine-runner.ts"
import { withAllowances } from "./host-offer.ts"
import { describeSystem } from "./system-description.ts"

/**
 * The intervals at which the host is described: `unknown_ms` until its engine has responded, and `known_ms` afterwards.
 * A swarm learns of a change within 20 s.
 */
const unknown_ms = 1_000
const known_ms = 10_000

export interface DescriptionOptions {
  readonly describe: EngineRunner["describe"]
  readonly nodeName: string
  readonly allowed: ReadonlyArray<Allowance>
  /** Engine labels that describe the daemon, so they apply even without an engine. */
  readonly labels: Readonly<Record<string, string>> | undefined
  readonly changed: () => void
}

/** Keeps the node's description up to date. Until the engine has answered, it comes from the operating system. */
export const keepDescription: (
  options: DescriptionOptions,
) => Effect.Effect<() => NodeDescription, never, Scope.Scope> = Effect.fnUntraced(function* (options) {
  const { describe, nodeName, allowed, labels, changed } = options
  const withOwn = (description: NodeDescription): NodeDescription => {
    const Engine = { ...description.Engine, ...(labels && { Labels: { ...description.Engine.Labels, ...labels } }) }
    return withAllowances({ ...description, Hostname: nodeName, Engine }, allowed)
  }
  let known: NodeDescription | undefined
  const refresh = Effect.match(describe, {
    onFailure: () => {},
    onSuccess: (description) => {
      const before = known
      known = withOwn(description)
      if (!isDeepStrictEqual(known, before)) changed()
    },
  })
  yield* refresh
  const again = Effect.andThen(
    Effect.suspend(() => Effect.sleep(known ? known_ms : unknown_ms)),
    refresh,
  )
  yield* Effect.forkScoped(Effect.forever(again))
  // The allowances apply even without an engine, because a node that stops allowing something loses the tasks that need
  // it.
  return () => known ?? withOwn(describeSystem(nodeName))
})
