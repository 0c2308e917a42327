import type { Millis } from "../../core/instant.ts"
import type { MemberId } from "../../raft/index.ts"
import type { Checker } from "../raft/observation.ts"
import type { Check } from "./property/check.ts"

/** Adds to `times`, for each election, how long its winner had gone without a leader. It never fails. */
export function timeElections(times: Array<Millis>): Check {
  const name = "election times"
  const ledAt = new Map<MemberId, Millis>()
  let now = (): Millis => 0

  const observe: Checker["observe"] = (event) => {
    const { id } = event.member
    if (event.type === "started") ledAt.set(id, now())
    if (event.type !== "stepped") return undefined

    const leads = event.status.role === "leader"
    for (const output of event.outputs) {
      if (output.type === "role" && output.role === "leader") times.push(now() - (ledAt.get(id) ?? 0))
      if (output.type === "send" && ["append-reply", "heartbeat-reply"].includes(output.message.type))
        ledAt.set(id, now())
    }
    if (leads) ledAt.set(id, now())
    return undefined
  }

  return {
    name,
    raftCheckers: () => [{ name, observe }],
    watch(run) {
      now = () => run.now
      return {}
    },
  }
}
