import { type Command, define } from "../command.ts"
import { both, optional, text } from "../parameter.ts"
import { changes, id, type Running, running } from "../parameters.ts"
import type { ScriptedGroup } from "../scripted-group.ts"
import { showMember } from "../show.ts"

/** Commands that make a request of a member. */
export const requestCommands: Readonly<Record<string, Command>> = {
  campaign: define(running, "Fire a member's election timeout", (group, { member, process }) => {
    const at = process.raft.nextWake()
    if (process.raft.status().role === "leader") return `member ${member.id} leads already`
    if (at === undefined) return `member ${member.id} may not stand for election`
    group.fireTimer(member, at)
    return undefined
  }),

  heartbeat: define(running, "Fire a leader's heartbeat timer", (group, { member, process }) => {
    const at = process.raft.nextWake()
    if (process.raft.status().role !== "leader" || at === undefined) return `member ${member.id} has nobody to lead`
    group.fireTimer(member, at)
    return undefined
  }),

  propose: define(both(running, text), "Propose a command to a leader", (group, [asked, words]) => {
    const data = new TextEncoder().encode(words)
    ask(group, asked, "propose", (raft, now) => raft.propose(now, data))
  }),

  read: define(
    both(running, text),
    "Request a linearizable read; the text identifies its answer",
    (group, [asked, name]) => {
      ask(group, asked, "read", (raft, now) => raft.read(now, name))
    },
  ),

  transfer: define(
    both(running, optional(id)),
    "Transfer leadership, to a given member or the best one",
    (group, [asked, to]) => {
      ask(group, asked, "transfer", (raft, now) => raft.transfer(now, to))
    },
  ),

  change: define(both(running, changes), "Change the membership, all members in one step", (group, [asked, wanted]) => {
    ask(group, asked, "change", (raft, now) => raft.change(now, wanted))
  }),

  snapshot: define(running, "Take a snapshot of what a member has applied", (group, { member, process }) => {
    const { delivered, snapshotIndex } = process.raft.status()
    if (delivered <= snapshotIndex) return `member ${member.id} has applied nothing since its last snapshot`
    const data = new TextEncoder().encode(process.machine.state)
    group.step(member, { type: "snapshot", index: delivered, data })
    return undefined
  }),
}

type Call = Parameters<ScriptedGroup["call"]>[2]

/** Makes a request of a member, and prints the reason if it is refused. */
function ask(group: ScriptedGroup, { member, process }: Running, what: string, make: Call): void {
  const result = group.call(member, process, make)
  if (!("error" in result)) return
  const { leader } = process.raft.status()
  group.print(`${member.id} refuses to ${what}: ${result.error} (its leader: ${showMember(leader)})`)
}
