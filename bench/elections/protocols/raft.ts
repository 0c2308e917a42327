import type { Protocol } from "../protocol.ts"
import { progressBugs, type RaftBug, raft, voteBugs } from "../raft.ts"
import { overSend } from "../transports.ts"

export const protocol: Protocol<RaftBug> = {
  bugs: [...voteBugs, "counts a voter twice", ...progressBugs],
  election: (bug) => raft(overSend, bug),
}
