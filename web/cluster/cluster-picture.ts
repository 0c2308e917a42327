import { quorumOf, reachedBy } from "../../nodes/protocol/quorum.ts"
import type { ManagerView } from "../../nodes/protocol/status.ts"
import type { Member, Picture } from "../stage/picture.ts"

/** A cluster's managers as the stage draws them. */
export function pictureOf(managers: ReadonlyArray<ManagerView>): Picture {
  const memberOf = (manager: ManagerView): Member => {
    const { name, running, role, term, log = [], lastIndex, commit, votes, timer, cutFrom = [] } = manager
    // Each heartbeat draws a new timeout. Rings that twitch seven times a second would explain nothing.
    const hearsLeader = role === "follower" && reachedBy(manager, managers).some((other) => other.role === "leader")
    const roleIfRunning = role === "stopped" ? "outside" : role
    const timeLeft = timer && role !== "leader" ? timer.left_ms / timer.of_ms : 0
    return {
      name,
      role: running ? roleIfRunning : "down",
      term: term === 0 ? undefined : term,
      timer: hearsLeader ? 1 : timeLeft,
      log,
      lastIndex,
      commit,
      votes,
      cutFrom,
    }
  }
  const { leader } = quorumOf({ managers })
  const voters = managers.filter(({ nodeId }) => leader?.voters?.includes(nodeId) ?? true)
  return { members: managers.map(memberOf), quorums: [voters.map(({ name }) => name)] }
}
