import type { Reader } from "./reader.ts"

/** Where Drydock's managers behave differently from Docker's. A simulated cluster can stand in for either. */
export interface Policy {
  /** `depends_on`, jobs that run once for each release, and the other labels that carry a compose file's keys. */
  readonly honoursComposeKeys: boolean
  /** Volumes have homes, and tasks return to their data. */
  readonly knowsVolumes: boolean
  readonly recordsReleases: boolean
  /** A start-first task on a drained node runs until its replacement does. */
  readonly drainsStartFirst: boolean
  /** An update pulls the new image before it stops a running task. */
  readonly pullsBeforeStop: boolean
  /** A one-shot task that exits with 0 does not fail its update. */
  readonly acceptsOneShots: boolean
  /** After an election, new tasks wait until the nodes have registered with the new leader. */
  readonly awaitsNodes: boolean
  /** A new task that is moved off its node, as in a drain, does not fail its update. */
  readonly excusesMoves: boolean
  /** A task has survived its monitor period only once its node has confirmed that. */
  readonly asksNodes: boolean
  /** Scaling down keeps the spread that placement preferences ask for. */
  readonly keepsSpread: boolean
}

const policy = (isDrydock: boolean): Policy => ({
  honoursComposeKeys: isDrydock,
  knowsVolumes: isDrydock,
  recordsReleases: isDrydock,
  drainsStartFirst: isDrydock,
  pullsBeforeStop: isDrydock,
  acceptsOneShots: isDrydock,
  awaitsNodes: isDrydock,
  excusesMoves: isDrydock,
  asksNodes: isDrydock,
  keepsSpread: isDrydock,
})

const drydock = policy(true)
const swarm = policy(false)

export function policyOf(reader: Reader): Policy {
  for (const cluster of reader.all("clusters")) return cluster.Imitates === "swarm" ? swarm : drydock
  return drydock
}
