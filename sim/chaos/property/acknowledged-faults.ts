// Aims the faults of a run with a workload at the moment just after a write is acknowledged.
import type { Millis } from "../../../core/instant.ts"
import type { Random } from "../../../core/random.ts"
import type { FaultKind } from "../../actions/row.ts"
import { choose } from "./draw-steps.ts"
import type { Step } from "./player.ts"
import type { ClusterAction } from "./schedule.ts"
import { hostOf } from "./service-hosts.ts"

type Steps = ReadonlyArray<Step<ClusterAction>>

const on = { event: "acknowledges", within_ms: 2_000 } as const

/** The steps that end a process at once, and so lose what it has only in memory. */
const kills = ["crash", "exit", "oom"]

/**
 * Lets kills wait for an acknowledgement. Most runs also get a first step that hits a replica or its host, since a
 * random host often has none.
 */
export function afterAcknowledgements(
  random: Random,
  steps: Steps,
  { faults, maxWait_ms, maxSteps }: { faults: ReadonlyArray<FaultKind>; maxWait_ms: Millis; maxSteps: number },
): Steps {
  const aimed = steps.map((step) => (kills.includes(step.action.do) && !step.on ? { ...step, on } : step))
  const replica = `#${random.int(60)}`
  const host = hostOf(replica)
  const actions: Partial<Record<FaultKind, ReadonlyArray<ClusterAction>>> = {
    crash: [
      { do: "crash", host },
      { do: "crash", host },
    ],
    partition: [{ do: "isolate", host }],
    kill: [{ do: "oom", container: replica }],
  }
  const action = random.pick(faults.flatMap((kind) => actions[kind] ?? []))
  // A run of the tour begins with the loss of its own host.
  if (action === undefined || steps[0]?.settleAfter_ms !== undefined || random.chance(0.3)) return aimed

  // The host is back at once, before the managers notice, or after they have replaced its tasks.
  const for_ms = Math.min(maxWait_ms, choose(random, [0, 3_000, 20_000]))
  const first = { action, on, ...("host" in action && { for_ms }), wait_ms: for_ms }
  return [first, ...aimed].slice(0, maxSteps)
}
