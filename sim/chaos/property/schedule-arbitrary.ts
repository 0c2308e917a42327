import type * as FastCheckModule from "fast-check"
import type { Arbitrary } from "fast-check"
import { Random } from "../../../core/random.ts"
import { type Attempts, removableParts, resumeAttempts } from "../shrink.ts"
import { type FastCheck, shrunkValues } from "./fast-check.ts"
import type { HostTour } from "./host-tour.ts"
import type { Draft, Step } from "./player.ts"

type Steps<Action> = ReadonlyArray<Step<Action>>

/** Lists without some steps, large parts first, and then lists with one simpler step. */
function simplerSteps<Action>(steps: Steps<Action>): Attempts<Steps<Action>> {
  const simpler: Array<() => Steps<Action>> = []
  for (const [start, count] of removableParts(steps.length)) {
    const without = (): Steps<Action> => steps.toSpliced(start, count)
    simpler.push(without)
    // Later steps may depend on the time that passed after the removed ones.
    const before = steps[start - 1]
    const passed = steps
      .slice(start, start + count)
      .reduce((sum, { wait_ms, on }) => sum + wait_ms + (on?.within_ms ?? 0), 0)
    if (before && passed > 0)
      simpler.push(() => without().with(start - 1, { ...before, wait_ms: before.wait_ms + passed }))
  }
  for (const [i, step] of steps.entries()) {
    const { on, ...untriggered } = step
    const { for_ms, ...lasting } = step
    if (on) simpler.push(() => steps.with(i, untriggered))
    if (for_ms !== undefined) simpler.push(() => steps.with(i, lasting))
    const { settleAfter_ms: _, ...fixed } = step
    if (step.wait_ms > 0) simpler.push(() => steps.with(i, { ...fixed, wait_ms: 0 }))
  }
  return simpler
}

/** What a property shares with the drafts in its arbitrary. */
export interface DrawContext {
  /** Whether the property's code may count on the default members. */
  readonly keepsMembers: boolean
  /** The fault kinds that the drafts list in their `faults`. Each draft adds its own. */
  readonly listed: Set<string>
  /** For a property with a setup: the hosts that its runs have yet to lose. */
  readonly tour?: HostTour | undefined
  /** Whether the property has a workload, whose acknowledgements faults can wait for. */
  readonly hasWorkload?: boolean
}

/**
 * The context of each draw, by its source of randomness. That is all that passes through a user's `map`, `filter` and
 * `oneof`.
 */
const contexts = new WeakMap<FastCheckModule.Random, DrawContext>()

/** The same arbitrary, whose drafts are drawn in this context. */
export function inContext<S>(fastCheck: FastCheck, schedules: Arbitrary<S>, drawContext: DrawContext): Arbitrary<S> {
  return beforeEachDraw(fastCheck, schedules, (source) => {
    contexts.set(source, drawContext)
    drawContext.tour?.beginRun()
  })
}

/** The same arbitrary, which reports to its property the kinds that its `faults` list. */
export function listing<S>(
  fastCheck: FastCheck,
  schedules: Arbitrary<S>,
  kinds: ReadonlyArray<string> = [],
): Arbitrary<S> {
  return beforeEachDraw(fastCheck, schedules, (source) => {
    for (const kind of kinds) contexts.get(source)?.listed.add(kind)
  })
}

function beforeEachDraw<S>(
  fastCheck: FastCheck,
  schedules: Arbitrary<S>,
  mark: (source: FastCheckModule.Random) => void,
): Arbitrary<S> {
  const fc = fastCheck as typeof FastCheckModule

  class Marking extends fc.Arbitrary<S> {
    generate(source: FastCheckModule.Random, bias: number | undefined): FastCheckModule.Value<S> {
      mark(source)
      return schedules.generate(source, bias)
    }

    canShrinkWithoutContext(value: unknown): value is S {
      return schedules.canShrinkWithoutContext(value)
    }

    shrink(value: S, context: unknown): FastCheckModule.Stream<FastCheckModule.Value<S>> {
      return schedules.shrink(value, context)
    }
  }
  return new Marking()
}

/**
 * An arbitrary whose values are drawn as a whole, so that their parts can fit each other. fast-check still drives the
 * shrinking, so a user's `filter` and `map` apply to every smaller schedule too.
 */
export function draftArbitrary<Settings, Action>(
  fastCheck: FastCheck,
  draw: (random: Random, context: DrawContext | undefined) => Draft<Settings, Action>,
  listed: ReadonlyArray<string> = [],
): Arbitrary<Draft<Settings, Action>> {
  type Drawn = Draft<Settings, Action>
  const fc = fastCheck as typeof FastCheckModule

  class Drafts extends fc.Arbitrary<Drawn> {
    generate(source: FastCheckModule.Random): FastCheckModule.Value<Drawn> {
      return new fc.Value(draw(new Random(source.nextInt(0, 2 ** 31 - 1)), contexts.get(source)), 0)
    }

    canShrinkWithoutContext(_: unknown): _ is Drawn {
      return false
    }

    /** Shrinks a draft. `context` is the position of the last attempt that worked. */
    shrink(draft: Drawn, context: unknown): FastCheckModule.Stream<FastCheckModule.Value<Drawn>> {
      return shrunkValues(fc, simplerDrafts(draft, Number(context)))
    }
  }

  function* simplerDrafts({ settings, steps }: Drawn, from: number): Generator<FastCheckModule.Value<Drawn>> {
    for (const [simpler, position] of resumeAttempts(simplerSteps(steps), from))
      yield new fc.Value({ settings, steps: simpler }, position)
  }
  return listing(fc, new Drafts(), listed)
}
