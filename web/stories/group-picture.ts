import { decodeConfiguration, type Entry, type RaftStatus } from "../../raft/index.ts"
import type { ScriptedGroup } from "../../raft/testing/index.ts"
import type { Member as ScriptedMember } from "../../raft/testing/member.ts"
import { textOf } from "../../raft/testing/show.ts"
import type { LogEntry, Member, Picture, Role } from "../stage/picture.ts"

/** As in the figures of Raft's paper. */
export const nameOf = (id: number | string): string => `S${id}`

/** The stories have one variable: its value is the last write. */
export const lastWrite = (state: string): string => state.split(" ").at(-1) ?? ""

const statusesOf = (group: ScriptedGroup): ReadonlyArray<RaftStatus> =>
  group.members.flatMap(({ process }) => process?.raft.status() ?? [])

/** The leader of the latest term. */
export const leaderIn = (group: ScriptedGroup): RaftStatus | undefined =>
  statusesOf(group)
    .filter(({ role }) => role === "leader")
    .sort((a, b) => b.term - a.term)[0]

/** A group as it is now. A member that is down is shown with what it has on disk. */
export function pictureOf(group: ScriptedGroup): Picture {
  const { voters = [], outgoing = [] } = (leaderIn(group) ?? statusesOf(group)[0])?.configuration ?? {}
  return {
    members: group.members.map((member) => memberOf(group, member)),
    quorums: [outgoing, voters].filter(({ length }) => length > 0).map((ids) => ids.map(nameOf)),
  }
}

function memberOf(group: ScriptedGroup, { id, process, disk, clockOffset_ms }: ScriptedMember): Member {
  const { hardState, entries, snapshot } = disk.load()
  const log = (process?.log.entries ?? entries).map(entryOf)
  const isCut = (other: number): boolean =>
    other !== id && group.network.isCut({ from: id, to: other }) && group.network.isCut({ from: other, to: id })
  const stored = {
    name: nameOf(id),
    log,
    lastIndex: log.at(-1)?.index ?? snapshot?.index ?? 0,
    snapshot: snapshot && { index: snapshot.index, term: snapshot.term, text: lastWrite(textOf(snapshot.data)) },
    cutFrom: group.members.flatMap((other) => (isCut(other.id) ? nameOf(other.id) : [])),
  }
  if (process === undefined) return { ...stored, role: "down", term: hardState.term, commit: hardState.commit }
  const status = process.raft.status()
  const { role, term, vote, commit, timer, timer_ms_max, votes, voters, leader } = status
  const isOpen = leader === 0 && statusesOf(group).some((other) => other.term === term && other.role === "candidate")
  const left_ms = timer === undefined || role === "leader" ? 0 : timer - group.now - clockOffset_ms
  return {
    ...stored,
    role: roleOf(status),
    term,
    commit,
    timer: Math.max(0, left_ms) / timer_ms_max,
    ...(role === "follower" && vote !== 0 && isOpen && { votedFor: nameOf(vote) }),
    ...(role.endsWith("candidate") && { votes: { granted: votes.length, needed: Math.floor(voters.length / 2) + 1 } }),
  }
}

function roleOf({ id, role, configuration: { voters, outgoing, learners } }: RaftStatus): Role {
  if (role === "stopped") return "removed"
  if (role !== "follower" || voters.includes(id) || outgoing.includes(id)) return role
  return learners.includes(id) ? "learner" : "outside"
}

function entryOf({ index, term, kind, data }: Entry): LogEntry {
  if (kind === "command") return { index, term, text: textOf(data) }
  const { outgoing, learners } = decodeConfiguration(data).data()
  return { index, term, text: outgoing.length > 0 ? "joint" : learners.length > 0 ? "learn" : "new" }
}
