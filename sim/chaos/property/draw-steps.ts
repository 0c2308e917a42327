import type { Millis } from "../../../core/instant.ts"
import type { Random } from "../../../core/random.ts"
import type { AnyRows, FaultKind } from "../../actions/row.ts"
import type { Step } from "./player.ts"
import { type PartialPartition, partitionShapes } from "./progress.ts"
import type { ProtocolEvent } from "./protocol-events.ts"

/** One item of a list that is not empty. Repeat an item to draw it more often. */
export const choose = <const Item>(random: Random, items: ReadonlyArray<Item>): Item => random.pick(items) as Item

export interface StepSource<Action> {
  readonly rows: AnyRows
  readonly tag: string
  readonly faults: ReadonlyArray<FaultKind>
  /** The values of the fields that name a host, a manager or a member. */
  readonly names: Readonly<Record<string, ReadonlyArray<unknown>>>
  /** Ways to draw the actions that are not faults. */
  readonly others: ReadonlyArray<() => Action>
  /** Events that steps may wait for, besides those of every run. */
  readonly events: ReadonlyArray<ProtocolEvent>
  /** The longest election timeout. Waits and faults scale with it. */
  readonly timeout_ms: Millis
  readonly maxWait_ms: Millis
  /** The sum of waits at which the schedule ends early. */
  readonly length_ms: Millis
  readonly ending: (action: Action) => Action | undefined
}

/** The events that happen only in an election. A step in `unseating` starts an election if it hits the leader. */
const electionEvents: ReadonlyArray<ProtocolEvent> = ["elected", "campaigns", "votes"]
const unseating = ["transfer", "transfer", "transfer", "isolate", "crash"]

const commonEvents: ReadonlyArray<ProtocolEvent> = [
  ...electionEvents,
  ...electionEvents,
  "leads",
  "leads",
  "proposes",
  "proposes",
  "appends",
  "commits",
  "truncates",
]

function drawAction<Action>(random: Random, { rows, tag, names }: StepSource<Action>, name: string): Action {
  const action: Record<string, unknown> = { [tag]: name }
  const named: Array<unknown> = []
  for (const [key, field] of Object.entries(rows[name]?.fields ?? {})) {
    const values = rows[name]?.samples?.[key] ?? names[field.names ?? ""]
    if (values === undefined) continue
    // The two ends of a link differ, if they can.
    action[key] = random.pick(field.names ? values.filter((value) => !named.includes(value)) : values) ?? values[0]
    if (field.names) named.push(action[key])
  }
  return action as Action
}

/**
 * Draws the steps of one run. Each run has only some kinds of faults and events, and a pace of its own: all kinds
 * together would hide each other's effects (swarm testing).
 */
export function drawSteps<Action>(random: Random, source: StepSource<Action>, count: number): Array<Step<Action>> {
  const { rows, faults, timeout_ms, maxWait_ms } = source
  const isAllowed = (name: string): boolean => faults.some((kind) => kind === rows[name]?.kind)
  const allowed = Object.keys(rows)
    .filter(isAllowed)
    .flatMap((name) => Array.from({ length: rows[name]?.weight ?? 1 }, () => () => drawAction(random, source, name)))
  const some = <Item>(items: ReadonlyArray<Item>, length: number): Array<Item> =>
    items.length === 0 ? [] : Array.from({ length }, () => choose(random, items))
  const draws = [...some(allowed, random.range(3, 9)), ...source.others]
  const events = some([...commonEvents, ...source.events], random.range(1, 4))
  const triggered = faults.includes("trigger") ? choose(random, [0.2, 0.5, 0.9]) : 0
  const hurried = choose(random, [0.3, 0.6, 0.8])
  const timeouts = (...shares: Array<number>): Millis => Math.round(choose(random, shares) * timeout_ms)
  // A wait that is much longer than an election lets a cluster mark nodes as down.
  const isLong = (): boolean => maxWait_ms > 2 * timeout_ms && random.chance(0.3)
  const steps: Array<Step<Action>> = []
  let left_ms = source.length_ms
  const add = (action: Action, event: ProtocolEvent | undefined, wait_ms: Millis): void => {
    const on = event && { event, within_ms: Math.min(maxWait_ms, timeout_ms) }
    const ends = source.ending(action) !== undefined && !isLong() && random.chance(0.9)
    steps.push({
      action,
      ...(on && { on }),
      ...(ends && { for_ms: timeouts(0, 0.02, 0.3, 0.8, 1, 1.3, 2, 3) }),
      wait_ms,
    })
    left_ms -= wait_ms + (on && event !== "leads" ? on.within_ms / 2 : 0)
  }
  // Some runs have faulty messages throughout, so that there are old ones when the other faults come.
  if (isAllowed("messages") && count > 2 && random.chance(0.4)) {
    const late = { message: "any", effect: choose(random, ["replay", "replay", "duplicate", "delay"]), share: 0.5 }
    add({ ...drawAction(random, source, "messages"), ...(random.chance(0.7) && late), count: 500 }, undefined, 0)
  }
  while (steps.length < count && draws.length > 0 && left_ms > 0) {
    const event = random.chance(triggered) ? choose(random, events) : undefined
    const cause = event && electionEvents.includes(event) && random.pick(unseating.filter(isAllowed))
    if (cause && steps.length + 1 < count && random.chance(0.8)) add(drawAction(random, source, cause), "leads", 0)
    const pause_ms = isLong() ? maxWait_ms : timeouts(0.1, 0.3, 0.6, 1, 1.5)
    const wait_ms = random.chance(hurried) ? choose(random, [0, 0, 1, 3, 10, 30]) : pause_ms
    add(choose(random, draws)(), event, Math.min(maxWait_ms, wait_ms))
  }
  return steps
}

export function drawPartition<Name>(random: Random, names: ReadonlyArray<Name>): PartialPartition<Name> {
  const first = random.int(names.length)
  const minority = names.filter((_, i) => (i + first) % names.length < Math.floor((names.length - 1) / 2))
  return { minority, shape: choose(random, ["deaf", ...partitionShapes]) }
}
