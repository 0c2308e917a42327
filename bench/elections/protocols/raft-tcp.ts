import type { Protocol } from "../protocol.ts"
import { type RaftBug, raft } from "../raft.ts"
import { overTcp } from "../transports.ts"

export const protocol: Protocol<RaftBug> = {
  bugs: ["does not save its vote", "counts a vote of an earlier term"],
  election: (bug) => raft(overTcp, bug),
}
