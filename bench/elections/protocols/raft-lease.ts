import type { Protocol } from "../protocol.ts"
import { leaseBugs, type RaftBug, raft } from "../raft.ts"
import { overSend } from "../transports.ts"

export const protocol: Protocol<RaftBug> = {
  bugs: leaseBugs,
  election: (bug) => raft(overSend, bug, { hasLease: true }),
}
