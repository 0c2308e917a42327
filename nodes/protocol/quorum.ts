import type { ManagerView } from "./status.ts"

/** The fields of a manager that the quorum depends on. */
export type Member = Pick<
  ManagerView,
  "name" | "nodeId" | "running" | "role" | "term" | "voters" | "cutFrom" | "partial" | "fault" | "disk"
>

export interface Quorum<M extends Member = ManagerView> {
  /** The largest number of voters that one manager reaches, including itself, and how many voters it knows of. */
  readonly reachable: number
  readonly managers: number
  readonly isLost: boolean
  /** The managers that reach a majority of their voters. */
  readonly able: ReadonlyArray<M>
  /** A leader that can commit. One that is cut off from the majority does not count, whatever it believes. */
  readonly leader: M | undefined
  /** The reachable managers whose disks accept no writes. Empty if the other managers still form a majority. */
  readonly unwritable: ReadonlyArray<M>
  /** Why no write can succeed now. */
  readonly problem: string | undefined
}

const takesPart = ({ running, role, fault }: Member): boolean => running && role !== "stopped" && fault !== "frozen"

/**
 * The voters that a manager knows of. Raft's configuration counts, not the hosts' roles, because a removed manager may
 * never learn of its removal.
 */
export const votersOf = ({ voters }: Member, managers: ReadonlyArray<Member>): ReadonlyArray<string> =>
  voters?.length ? voters : managers.map(({ nodeId }) => nodeId)

/** The voters that a manager reaches, including itself. None if it is down. */
export function reachedBy<M extends Member>(manager: M, managers: ReadonlyArray<M>): ReadonlyArray<M> {
  const voters = takesPart(manager) ? votersOf(manager, managers) : []
  return managers.filter(
    (other) => takesPart(other) && voters.includes(other.nodeId) && !manager.cutFrom?.includes(other.name),
  )
}

const disksThatAre = (state: string, members: ReadonlyArray<Member>): ReadonlyArray<string> =>
  members.length === 0 ? [] : [`the disk is ${state} on ${members.map(({ name }) => name).join(", ")}`]

export function quorumOf<M extends Member>({ managers }: { readonly managers: ReadonlyArray<M> }): Quorum<M> {
  const reach = (manager: M): number => reachedBy(manager, managers).length
  const able = managers.filter((manager) => reach(manager) * 2 > votersOf(manager, managers).length)
  // A real leader steps down within a second of losing its quorum, and knows better than we do whom it reaches.
  const candidates = managers.some(({ partial }) => partial) ? managers.filter(takesPart) : able
  const [leader] = candidates.filter(({ role }) => role === "leader").sort((a, b) => b.term - a.term)

  const best = leader ?? able[0] ?? managers.toSorted((a, b) => reach(b) - reach(a))[0]
  const reached = best ? reachedBy(best, managers) : []
  const voters = best ? votersOf(best, managers).length : 0
  const isLost = best !== undefined && leader === undefined && able.length === 0
  const quorum = { reachable: reached.length, managers: voters, isLost, able, leader, unwritable: [] }
  if (isLost)
    return {
      ...quorum,
      problem: `quorum lost: ${reached.length} of ${voters} manager${voters === 1 ? "" : "s"} reachable`,
    }

  // A leader whose own disk is full hands over at its next write.
  const full = reached.filter(({ fault }) => fault === "disk full")
  const failing = reached.filter(({ disk }) => disk?.State === "failing")
  const unable = full.length + failing.length
  if (unable > 0 && (reached.length - unable) * 2 <= voters) {
    const causes = [...disksThatAre("full", full), ...disksThatAre("failing", failing)]
    return { ...quorum, unwritable: [...full, ...failing], problem: `no write can commit: ${causes.join("; ")}` }
  }
  return { ...quorum, problem: leader ? undefined : "no leader: waiting for an election" }
}
