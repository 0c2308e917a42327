import type { Millis } from "../../../core/instant.ts"
import type { MemberId } from "../../../raft/index.ts"
import { eventWords, type ProtocolEvent, type ProtocolEvents } from "./protocol-events.ts"
import type { RunUntil } from "./target.ts"

/** When the fault of a step begins and ends. */
export interface StepTiming {
  /**
   * The step waits for this event, and then hits the member to which it happened, in place of the one that it names.
   * If the event does not come in time, the step runs as it is written.
   */
  readonly on?: { readonly event: ProtocolEvent; readonly within_ms: Millis }
  /** The fault ends after this time, while later steps go on. Default: when all faults end. */
  readonly for_ms?: Millis
}

export interface Step<Action> extends StepTiming {
  readonly action: Action
  readonly wait_ms: Millis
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
    const before = stage.events.count(event)
    const member = pass(within_ms, () => stage.events.count(event) > before) ? stage.events.last(event) : undefined
    if (member !== undefined) stage.note(`(${stage.nameOf(member)} ${eventWords[event]})`)
    return member
  }

  for (const { action, on, for_ms, wait_ms } of steps) {
    const member = on && waitFor(on)
    const aimed = on || for_ms !== undefined ? stage.aim(action, member) : action
    stage.perform(aimed, member !== undefined)
    const ending = stage.ending(aimed)
    if (for_ms !== undefined && ending !== undefined) {
      endings.push({ at: stage.now() + for_ms, action: ending })
      endings.sort((a, b) => a.at - b.at)
    }
    pass(wait_ms)
  }
}
