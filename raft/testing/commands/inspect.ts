import type { FollowerStatus, RaftStatus } from "../../status.ts"
import type { Entry, Index, MemberId, Snapshot } from "../../types.ts"
import { type Command, define } from "../command.ts"
import type { Member, Process } from "../member.ts"
import { many, nothing } from "../parameter.ts"
import { member } from "../parameters.ts"
import type { ScriptedGroup } from "../scripted-group.ts"
import { showInFlight } from "../scripted-network.ts"
import { showConfiguration, showEntry, showMember, showSnapshot } from "../show.ts"

const some = many(member, 0)

/** Commands that only show something. */
export const lookCommands: Readonly<Record<string, Command>> = {
  status: define(some, "Show each member's state, and a leader's view of the others", (group, members) => {
    each(group, members, (_, { raft }) => showStatus(raft.status()))
  }),

  configuration: define(some, "Show the group's configuration as each member sees it", (group, members) => {
    each(group, members, ({ id }, { raft }) => {
      const { configuration, configurationIndex, commit } = raft.status()
      const since = configurationIndex > commit ? ` (entry ${configurationIndex}, not committed)` : ""
      return [`${id} goes by ${showConfiguration(configuration)}${since}`]
    })
  }),

  log: define(some, "Show logs; entries before the bar are committed", (group, members) => {
    each(group, members, ({ id, disk }, { raft, log }) => {
      const snapshot = [...disk.writing].reverse().find((save) => save.snapshot !== undefined)?.snapshot
      return [showLog(id, log.entries, raft.status().commit, snapshot ?? disk.load().snapshot)]
    })
  }),

  state: define(some, "Show what each state machine has applied", (group, members) => {
    each(group, members, ({ id }, { machine }) => [`${id}: ${JSON.stringify(machine.state)}`])
  }),

  mail: define(nothing, "Show messages in transit", (group) => {
    for (const message of group.network.messages) group.print(showInFlight(message, "~>"))
  }),
}

/** Prints what `show` returns for each named member, or for all members if none is named. */
function each(
  group: ScriptedGroup,
  named: ReadonlyArray<Member>,
  show: (member: Member, process: Process) => ReadonlyArray<string>,
): void {
  for (const one of named.length === 0 ? group.members : named) {
    const lines = one.process === undefined ? [`${one.id} is down`] : show(one, one.process)
    for (const line of lines) group.print(line)
  }
}

/** One line for a member, and one for each of its followers. */
function showStatus(status: RaftStatus): ReadonlyArray<string> {
  const { id, role, term, vote, leader, commit, delivered, durable, lastIndex, progress } = status
  const following = role === "follower" ? ` of ${showMember(leader)}` : ""
  const where = `commit ${commit} applied ${delivered} durable ${durable} last ${lastIndex}`
  const more: string[] = []
  if (status.snapshotIndex > 0) more.push(`snapshot ${status.snapshotIndex}`)
  if (status.transferee !== 0) more.push(`transferring to ${status.transferee}`)
  if (status.waitingReads > 0)
    more.push(`${status.waitingReads} waiting ${status.waitingReads === 1 ? "read" : "reads"}`)
  if (status.diskRefuses) more.push("disk refuses")
  const line = `${id} is ${role}${following} in term ${term} vote ${showMember(vote)} ${where}`
  return [[line, ...more].join(", "), ...progress.map(showFollower)]
}

function showFollower({ id, match, next, state, inflight, snapshot_bytes }: FollowerStatus): string {
  const sent = snapshot_bytes === undefined ? "" : ` snapshot at byte ${snapshot_bytes}`
  return `  ${id} match ${match} next ${next} ${state} inflight ${inflight}${sent}`
}

/** A log in one line; entries before the bar are committed. */
function showLog(id: MemberId, entries: ReadonlyArray<Entry>, commit: Index, snapshot: Snapshot | undefined): string {
  const words = snapshot === undefined ? [] : [showSnapshot(snapshot)]
  const committed = entries.filter(({ index }) => index <= commit)
  const others = entries.filter(({ index }) => index > commit)
  return [`${id}:`, ...words, ...committed.map(showEntry), "|", ...others.map(showEntry)].join(" ")
}
