import { type Command, define } from "../command.ts"
import { both, many, nothing, optional } from "../parameter.ts"
import { link, member, number, running, span, which } from "../parameters.ts"
import { type InFlightMessage, showInFlight } from "../scripted-network.ts"

/** Commands for time, the network and disks. */
export const worldCommands: Readonly<Record<string, Command>> = {
  advance: define(span, "Let time pass without delivering messages", (group, span_ms) => {
    group.advance(span_ms)
  }),

  run: define(span, "Let time pass, delivering every message at once", (group, span_ms) => {
    group.stabilize()
    group.advance(span_ms, () => group.stabilize())
  }),

  wait: define(running, "Let time pass for all until a member's timer fires", (group, { member: of, process }) => {
    const at = process.raft.nextWake()
    if (at === undefined) return `member ${of.id} has no timer`
    group.advance(Math.max(0, at - of.clockOffset_ms - group.now))
    return undefined
  }),

  exchange: define(
    both(member, many(member, 1)),
    "Deliver a member's oldest message to each of the others in turn, and the reply to it",
    (group, [{ id }, others]) => {
      const between = (from: number, to: number) =>
        group.network.find({ link: { from, to }, type: undefined, position: undefined })
      for (const { id: other } of others) {
        const [request] = between(id, other)
        if (request === undefined) return `no message is on its way from ${id} to ${other}`
        const earlier = between(other, id).length
        group.deliver([request])
        group.deliver(between(other, id).slice(earlier))
      }
      return undefined
    },
  ),

  deliver: define(which, "Deliver messages in transit", (group, chosen) =>
    withMessages(group.network.find(chosen), (messages) => group.deliver(messages)),
  ),

  "deliver-all": define(nothing, "Deliver all messages in transit, but not the replies", (group) => {
    group.deliver(group.network.messages)
    return undefined
  }),

  stabilize: define(
    many(member, 0),
    "Deliver messages and replies until none is left; optionally only among these members",
    (group, members) => {
      const ids = members.map(({ id }) => id)
      const passes = ({ from, to }: InFlightMessage) => ids.length === 0 || (ids.includes(from) && ids.includes(to))
      group.stabilize(passes)
    },
  ),

  drop: define(which, "Drop messages in transit", (group, chosen) =>
    withMessages(group.network.find(chosen), (messages) => {
      group.network.take(messages)
      for (const message of messages) group.print(showInFlight(message, "-x"))
    }),
  ),

  duplicate: define(which, "Duplicate messages in transit; the copies come last", (group, chosen) =>
    withMessages(group.network.find(chosen), (messages) => {
      group.network.duplicate(messages)
      for (const message of messages) group.print(showInFlight(message, "~>"))
    }),
  ),

  cut: define(many(link, 1), "Drop everything sent on a link from now on", (group, links) => {
    for (const one of links) group.network.cut(one)
  }),

  isolate: define(member, "Drop everything sent to or by a member from now on", ({ network }, { id }) => {
    network.cut({ from: id, to: undefined })
    network.cut({ from: undefined, to: id })
  }),

  heal: define(nothing, "Undo all cuts", ({ network }) => {
    network.heal()
  }),

  slow: define(member, "Make a member's disk write only on `save`", (_, { disk }) => {
    disk.slow = true
  }),

  fast: define(running, "Write what waits, then everything at once again", (group, { member: of }) => {
    while (group.write(of) !== undefined);
    of.disk.slow = false
  }),

  save: define(
    both(running, optional(number)),
    "Finish a slow disk's pending saves: all, or the first COUNT",
    (group, [{ member: of }, saves = Number.POSITIVE_INFINITY]) => {
      if (of.disk.writing.length === 0) return `the disk of ${of.id} has nothing to write`
      for (let n = 0; n < saves && group.write(of) !== undefined; n++);
      return undefined
    },
  ),

  "refuse-save": define(running, "Fail a slow disk's pending save", (group, { member: of }) => {
    const ticket = of.disk.forget()
    if (ticket === undefined) return `the disk of ${of.id} has nothing to write`
    group.step(of, { type: "save-failed", ticket })
    return undefined
  }),
}

function withMessages(
  messages: ReadonlyArray<InFlightMessage>,
  act: (messages: ReadonlyArray<InFlightMessage>) => void,
): string | undefined {
  if (messages.length === 0) return "no such message is on its way"
  act(messages)
  return undefined
}
