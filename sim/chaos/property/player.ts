import type { Millis } from "../../../core/instant.ts"
import type { MemberId } from "../../../raft/index.ts"
import { eventWords, type ProtocolEvent, type ProtocolEvents } from "./protocol-events.ts"
import type { RunUntil } from "./target.ts"

/** When the fault of a step begins and ends. */
export interface StepTiming {
  /**
   * The step waits for this event, and then hits the member to which it happened, in place of the one that it names.
   * If the event does not come in time, the step runs as it is written. With "acknowledges", it waits until a write of
   * the workload is acknowledged, and keeps its host.
   */
  readonly on?: { readonly event: ProtocolEvent | "acknowledges"; readonly within_ms: Millis }
  /** The fault ends after this time, while later steps go on. Default: when all faults end. */
  readonly for_ms?: Millis
}

export interface EarlyEnd {
  /**
   * After this time, the step's wait and its `for_ms` end as soon as the cluster has settled, and no check is timing an
   * outage.
   */
  readonly settleAfter_ms?: Millis
}

/** Watches a cluster during the wait of a step with `settleAfter_ms`. */
export interface SettlingWatch {
  /** The time between two calls of `isSettled`. */
  readonly poll_ms: Millis
  isSettled(): boolean
  /** Called when the wait is over, before the fault ends. */
  finish(): void
}

export interface Step<Action> extends StepTiming, EarlyEnd {
  readonly action: Action
  readonly wait_ms: Millis
}

/** A schedule before its steps get the form of their target. */
export interface Draft<Settings, Action> {
  readonly settings: Settings
  readonly steps: ReadonlyArray<Step<Action>>
}

/** The operations with which `playSteps` acts on a cluster or on a Raft group. */
export interface Stage<Action> {
  readonly events: ProtocolEvents
  now(): Millis
  leader(): MemberId | undefined
  nameOf(member: MemberId): string
  note(words: string): void
  /** The action with its hosts resolved, and aimed at this member if one is given. */
  aim(action: Action, member: MemberId | undefined): Action
  /** Performs an action. `isTriggered`: the event that the step waited for has come. */
  perform(action: Action, isTriggered: boolean): void
  /** Performs an ending whose time has come. */
  end(ending: Action): void
  /** The action that ends the fault of `action`. */
  ending(action: Action): Action | undefined
  /** Sends writes of the workload. The result tells whether they have been acknowledged. */
  sendWrites?(): () => boolean
  /** Begins to watch, just before the action is performed. */
  watchSettling?(action: Action): SettlingWatch
}

/** Runs steps. It puts nothing on the world's queue, because a recording counts that queue's events. */
export function playSteps<Action>(steps: ReadonlyArray<Step<Action>>, stage: Stage<Action>, runUntil: RunUntil): void {
  const endings: Array<{ readonly at: Millis; readonly action: Action }> = []

  function pass(span: Millis, isDone = (): boolean => false): boolean {
    const end = stage.now() + span
    for (let next = endings[0]; next !== undefined && next.at <= end; next = endings[0]) {
      if (runUntil(isDone, Math.max(0, next.at - stage.now()))) return true
      endings.shift()
      stage.end(next.action)
    }
    return runUntil(isDone, end - stage.now())
  }

  function waitFor({ event, within_ms }: NonNullable<StepTiming["on"]>): MemberId | undefined {
    if (event === "leads") return stage.leader() ?? waitFor({ event: "elected", within_ms })
    if (event === "acknowledges") {
      if (stage.sendWrites && pass(within_ms, stage.sendWrites())) stage.note("(a write is acknowledged)")
      return undefined
    }
    const before = stage.events.count(event)
    const member = pass(within_ms, () => stage.events.count(event) > before) ? stage.events.last(event) : undefined
    if (member !== undefined) stage.note(`(${stage.nameOf(member)} ${eventWords[event]})`)
    return member
  }

  function passUntilSettled(watch: SettlingWatch, least_ms: Millis, most_ms: Millis): void {
    const began = stage.now()
    const end = began + most_ms
    let isSettled = false
    // `pass` would end the fault at the last moment, before `finish` has seen its effects.
    while (!isSettled && stage.now() + watch.poll_ms < end) {
      pass(watch.poll_ms)
      isSettled = watch.isSettled() && stage.now() >= began + least_ms
    }
    watch.finish()
    if (!isSettled) pass(end - stage.now())
  }

  for (const { action, on, for_ms, wait_ms, settleAfter_ms } of steps) {
    const member = on && waitFor(on)
    const aimed = on || for_ms !== undefined ? stage.aim(action, member) : action
    const watch = settleAfter_ms === undefined ? undefined : stage.watchSettling?.(aimed)
    stage.perform(aimed, member !== undefined)
    const ending = stage.ending(aimed)
    const own = for_ms !== undefined && ending !== undefined ? { at: stage.now() + for_ms, action: ending } : undefined
    if (own) {
      endings.push(own)
      endings.sort((a, b) => a.at - b.at)
    }
    if (watch === undefined) {
      pass(wait_ms)
      continue
    }

    passUntilSettled(watch, settleAfter_ms ?? 0, wait_ms)
    if (own && endings.includes(own)) {
      endings.splice(endings.indexOf(own), 1)
      stage.end(own.action)
    }
  }
}
