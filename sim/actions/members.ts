import type { MemberId } from "../../raft/index.ts"
import { type DiskConditions, goodDisk } from "../disk/disk.ts"
import type { Conditions } from "../network/conditions.ts"
import type { Network } from "../network/network.ts"
import { type Field, flag, member, millis, number, optional, share, signedMillis, someOf } from "./fields.ts"
import { drawConditions, drawDisk, drawMember, type GroupChoice } from "./group-draws.ts"
import type { NoArguments, Row, Tagged } from "./row.ts"

/** A process with a disk and a clock: a member of a Raft group, or of a user's state machine. */
export interface Member {
  /** The member's name in the network. */
  readonly endpoint: string
  readonly device: { readonly disk: { conditions: DiskConditions } }
  diskFull: boolean
  crash(): void
  start(): void
  restart(): void
  pause(): void
  resume(): void
  skewClock(rate: number, jump_ms: number): void
}

export interface MemberGroup {
  readonly network: Pick<Network<unknown>, "cut" | "reconnect" | "isolate" | "rejoin" | "heal" | "setLink">
  readonly members: ReadonlyArray<Member>
  member(id: MemberId): Member
  leader(): Member | undefined
}

/** A fault of a group. Groups have no recordings, so `apply` changes the group directly. */
export interface GroupRow<A, Group extends MemberGroup> extends Row<A> {
  readonly apply: (fault: A, group: Group) => void
  readonly describe: (fault: A) => string
  /** For a lasting fault: ends it in the whole group, whatever caused it. */
  readonly undo?: (group: Group) => void
  /** Like `undo`, for a fault of one member. */
  readonly undoOn?: (member: Group["members"][number]) => void
  /** The action that ends just this fault, for a step with `for_ms`. */
  readonly ending?: (fault: A) => MemberFault
  /** How seeds draw the fault's arguments, if it has any. */
  readonly draw?: (choice: GroupChoice) => A
}

export type GroupRows<Arguments, Group extends MemberGroup> = {
  readonly [Name in keyof Arguments]: GroupRow<Arguments[Name], Group>
}

/** The row of a fault. TypeScript cannot tell that a row and a fault of the same name fit together. */
export const groupRow = <Arguments, Group extends MemberGroup>(
  rows: GroupRows<Arguments, Group>,
  fault: { readonly type: keyof Arguments },
): GroupRow<object, Group> => rows[fault.type] as unknown as GroupRow<object, Group>

/**
 * Ends every lasting fault, from the last row to the first, so that a member is repaired before it runs. The members in
 * `down` are crashed, and all others started.
 */
export function undoGroupFaults<Group extends MemberGroup>(
  rows: Readonly<Record<string, Pick<GroupRow<never, Group>, "undo" | "undoOn">>>,
  group: Group,
  down: ReadonlyArray<Member> = [],
): void {
  const reversed = Object.values(rows).reverse()
  for (const { undo } of reversed) undo?.(group)
  for (const one of group.members) {
    for (const { undoOn } of reversed) undoOn?.(one)
    if (down.includes(one)) one.crash()
    else one.start()
  }
}

export interface OnMember {
  readonly member: MemberId
}

interface OnLink {
  readonly from: MemberId
  readonly to: MemberId
}

/** The faults that every group has. */
export interface MemberActions {
  "crash-leader": NoArguments
  crash: OnMember
  start: OnMember
  /** A crash and an immediate start, so the member loses its memory but is never down. */
  restart: OnMember
  "start-all": NoArguments
  "restart-all": NoArguments
  "isolate-leader": NoArguments
  isolate: OnMember
  cut: OnLink & { readonly oneWay: boolean }
  /** Ends an `isolate`. */
  rejoin: OnMember
  /** Ends a `cut`. */
  reconnect: OnLink
  heal: NoArguments
  /** The member's process is frozen until `resume`, as under a debugger. */
  pause: OnMember
  resume: OnMember
  /** Conditions for one direction between two members, until all faults end. `heal` does not end them. */
  link: OnLink & { readonly conditions: Partial<Conditions> }
  "disk-full": OnMember & { readonly full: boolean }
  disk: OnMember & { readonly conditions: Partial<DiskConditions> }
  /** The member's clock jumps, then runs at this rate. */
  clock: OnMember & { readonly rate: number; readonly jump_ms: number }
}

/** A fault of the members, their disks or the links between them. */
export type MemberFault = Tagged<"type", MemberActions>

export const linkConditions: Field = someOf({
  latency_ms_min: millis,
  latency_ms_max: millis,
  loss: share,
  duplication: share,
  delay: share,
  extra_ms_min: millis,
  extra_ms_max: millis,
  reorder: flag,
})

export const diskConditions: Field = someOf({ fsync_ms_min: millis, fsync_ms_max: millis, torn: share })

const onProcess = (
  method: "crash" | "start" | "restart" | "pause" | "resume",
  words: string,
): GroupRow<OnMember, MemberGroup> => ({
  fields: { member },
  apply: ({ member }, group) => group.member(member)[method](),
  describe: ({ member }) => `member${member} ${words}`,
  draw: ({ member }) => ({ member }),
})

export const memberRows: GroupRows<MemberActions, MemberGroup> = {
  "crash-leader": {
    fields: {},
    kind: "crash",
    apply: (_, group) => group.leader()?.crash(),
    describe: () => "the leader crashes",
    ending: () => ({ type: "start-all" }),
  },
  crash: {
    ...onProcess("crash", "crashes"),
    kind: "crash",
    weight: 3,
    ending: ({ member }) => ({ type: "start", member }),
  },
  start: { ...onProcess("start", "starts"), kind: "crash", weight: 0 },
  restart: { ...onProcess("restart", "restarts"), kind: "crash", weight: 4 },
  "start-all": {
    fields: {},
    apply(_, { members }) {
      for (const one of members) one.start()
    },
    describe: () => "all members start",
  },
  "restart-all": {
    fields: {},
    kind: "crash",
    apply(_, { members }) {
      for (const one of members) one.restart()
    },
    describe: () => "all members restart",
  },
  "isolate-leader": {
    fields: {},
    kind: "partition",
    apply(_, group) {
      const leader = group.leader()
      if (leader) group.network.isolate(leader.endpoint)
    },
    describe: () => "the leader is cut off",
    ending: () => ({ type: "heal" }),
  },
  isolate: {
    fields: { member },
    kind: "partition",
    weight: 6,
    apply: ({ member }, group) => group.network.isolate(group.member(member).endpoint),
    describe: ({ member }) => `member${member} is cut off`,
    ending: ({ member }) => ({ type: "rejoin", member }),
    draw: ({ member }) => ({ member }),
  },
  cut: {
    fields: { from: member, to: member, oneWay: optional(flag) },
    kind: "partition",
    weight: 2,
    samples: { oneWay: [false, true] },
    apply: ({ from, to, oneWay }, group) =>
      group.network.cut(group.member(from).endpoint, group.member(to).endpoint, { oneWay }),
    describe: ({ from, to, oneWay }) =>
      oneWay
        ? `the link from member${from} to member${to} is cut`
        : `the link between member${from} and member${to} is cut`,
    // This undo also ends all other partitions.
    undo: ({ network }) => network.heal(),
    ending: ({ from, to }) => ({ type: "reconnect", from, to }),
    draw: (choice) => ({ from: choice.member, to: drawMember(choice), oneWay: choice.random.chance(0.5) }),
  },
  rejoin: {
    fields: { member },
    apply: ({ member }, group) => group.network.rejoin(group.member(member).endpoint),
    describe: ({ member }) => `member${member} is no longer cut off`,
  },
  reconnect: {
    fields: { from: member, to: member },
    apply: ({ from, to }, group) => group.network.reconnect(group.member(from).endpoint, group.member(to).endpoint),
    describe: ({ from, to }) => `the link between member${from} and member${to} is healed`,
  },
  heal: {
    fields: {},
    kind: "partition",
    apply: (_, { network }) => network.heal(),
    describe: () => "all cuts are healed",
  },
  pause: {
    ...onProcess("pause", "is frozen"),
    kind: "freeze",
    undoOn: (one) => one.resume(),
    ending: ({ member }) => ({ type: "resume", member }),
  },
  resume: { ...onProcess("resume", "is thawed"), kind: "freeze", weight: 0 },
  link: {
    fields: { from: member, to: member, conditions: linkConditions },
    kind: "link",
    samples: {
      conditions: [{ latency_ms_min: 100, latency_ms_max: 700 }, { loss: 0.3 }, { duplication: 0.3, reorder: true }],
    },
    apply: ({ from, to, conditions }, group) =>
      group.network.setLink(group.member(from).endpoint, group.member(to).endpoint, conditions),
    describe: ({ from, to, conditions }) =>
      `the link from member${from} to member${to} has ${JSON.stringify(conditions)}`,
    undo({ members, network }) {
      for (const from of members) {
        for (const to of members) network.setLink(from.endpoint, to.endpoint, undefined)
      }
    },
    ending: ({ from, to }) => ({ type: "link", from, to, conditions: {} }),
    draw: (choice) => ({ from: choice.member, to: drawMember(choice), conditions: drawConditions(choice.random) }),
  },
  "disk-full": {
    fields: { member, full: flag },
    kind: "disk",
    weight: 4,
    samples: { full: [false, true] },
    apply({ member, full }, group) {
      group.member(member).diskFull = full
    },
    describe: ({ member, full }) => `the disk of member${member} is ${full ? "full" : "no longer full"}`,
    undoOn(one) {
      one.diskFull = false
    },
    ending: ({ member }) => ({ type: "disk-full", member, full: false }),
    draw: ({ member, random }) => ({ member, full: random.chance(0.3) }),
  },
  disk: {
    fields: { member, conditions: diskConditions },
    kind: "disk",
    weight: 2,
    samples: {
      conditions: [
        { fsync_ms_min: 100, fsync_ms_max: 400 },
        { torn: 1, fsync_ms_max: 20 },
      ],
    },
    apply({ member, conditions }, group) {
      const { disk } = group.member(member).device
      disk.conditions = { ...disk.conditions, ...conditions }
    },
    describe: ({ member, conditions }) => `the disk of member${member} has ${JSON.stringify(conditions)}`,
    undoOn({ device }) {
      device.disk.conditions = goodDisk
    },
    ending: ({ member }) => ({ type: "disk", member, conditions: goodDisk }),
    draw: ({ member, random }) => ({ member, conditions: drawDisk(random) }),
  },
  clock: {
    fields: { member, rate: number("more than 0", Number.MIN_VALUE), jump_ms: signedMillis },
    kind: "clock",
    samples: { rate: [1, 0.5, 2], jump_ms: [0, 2_000] },
    apply: ({ member, rate, jump_ms }, group) => group.member(member).skewClock(rate, jump_ms),
    describe: ({ member, rate, jump_ms }) =>
      `the clock of member${member} jumps by ${jump_ms} ms and runs at ${rate} times its speed`,
    undoOn: (one) => one.skewClock(1, 0),
    draw: ({ member, random }) => ({
      member,
      rate: random.pick([0.5, 0.9, 1, 1.1, 2]) ?? 1,
      jump_ms: random.pick([-60_000, -500, 0, 0, 500, 60_000]) ?? 0,
    }),
  },
}
