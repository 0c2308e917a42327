import type { Random } from "../../../core/random.ts"
import { choose, type StepSource } from "./draw-steps.ts"
import type { Step } from "./player.ts"
import type { ClusterAction } from "./schedule.ts"

type Steps = ReadonlyArray<Step<ClusterAction>>

/**
 * Sends some writes through a chosen manager, and loses their answers, so that it forwards them again. Dropping one
 * message would not do, because a follower also finds the answer in the log. So it receives nothing from the leader for
 * a while.
 */
export function withLostAnswers(
  random: Random,
  steps: Steps,
  { rows, faults, timeout_ms, maxWait_ms }: StepSource<ClusterAction>,
  managers: ReadonlyArray<string>,
  maxSteps: number,
): Steps {
  if (!faults.includes("partition") || managers.length < 3) return steps
  const share = choose(random, [0, 0.3, 0.7])
  let room = maxSteps - steps.length

  return steps.flatMap((step): Steps => {
    const { action } = step
    const isWrite = action.do === "write" && faults.includes("trigger")
    const isRequest = action.do !== "demote" && rows[action.do]?.fields.at !== undefined
    if (!(isWrite || isRequest) || step.on || room <= 0 || !random.chance(share)) return [step]
    room--

    const at = choose(random, managers)
    const cut = { action: { do: "cut", host: "leader", other: at, oneWay: true }, for_ms: 2 * timeout_ms } as const
    const wait_ms = random.chance(0.5) ? step.wait_ms : Math.min(maxWait_ms, Math.max(step.wait_ms, cut.for_ms))
    const forwarded = { ...action, at }
    if (isRequest)
      return [
        { ...cut, wait_ms: 0 },
        { ...step, action: forwarded, wait_ms },
      ]

    // A writer reads first, and that answer has to arrive.
    const on = { event: "proposes", within_ms: Math.min(maxWait_ms, timeout_ms) } as const
    return [
      { action: { do: "write", host: at }, wait_ms: 0 },
      { ...cut, on, wait_ms },
    ]
  })
}
