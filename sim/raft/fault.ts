import { Random } from "../../core/random.ts"
import type { ConfigurationChange, MemberId } from "../../raft/index.ts"
import { integer, listOf, member, millis, oneOf, recordOf } from "../actions/fields.ts"
import { drawChanges, drawConditions, drawDisk, drawGroup } from "../actions/group-draws.ts"
import {
  diskConditions,
  type GroupRows,
  groupRow,
  linkConditions,
  type MemberActions,
  memberRows,
  type OnMember,
} from "../actions/members.ts"
import { messageRow } from "../actions/messages.ts"
import type { NoArguments, Tagged } from "../actions/row.ts"
import { type Damage, damages } from "../disk/damage.ts"
import type { DiskConditions } from "../disk/disk.ts"
import { type Conditions, goodConditions } from "../network/conditions.ts"
import { describeMessageFault, type MessageFault } from "../network/message-faults.ts"
import type { RaftCluster } from "./cluster.ts"
import { type CrashPoint, crashPoints, endpointOf } from "./member.ts"
import { SafetyViolation } from "./observation.ts"

/** The faults of every group, and those that need Raft itself. */
interface RaftActions extends MemberActions {
  messages: MessageFault
  propose: OnMember
  /** A write to the leader of the highest term. */
  "propose-to-leader": NoArguments
  read: OnMember
  /** Writes at an even pace, each to the member that leads at that moment. */
  load: { readonly writes: number; readonly every_ms: number }
  transfer: NoArguments
  /** A membership change, requested of the leader. */
  change: { readonly changes: ReadonlyArray<ConfigurationChange> }
  "crash-group": { readonly group: ReadonlyArray<MemberId> }
  "restart-at": OnMember & { readonly point: CrashPoint; readonly passes: number }
  split: { readonly group: ReadonlyArray<MemberId> }
  "deafen-leader": NoArguments
  "mute-leader": NoArguments
  /** The leader's messages are lost, and replies take `late_ms` to reach it, by when another member may lead. */
  "late-leader": { readonly late_ms: number }
  /** The leader is cut off, and its clock almost stops for `for_ms`, as on a suspended machine. */
  "stall-leader": { readonly for_ms: number }
  bridge: OnMember
  chain: NoArguments
  network: { readonly conditions: Partial<Conditions> }
  /** Conditions for the disk of whichever member leads, until all faults end. */
  "leader-disk": { readonly conditions: Partial<DiskConditions> }
  /**
   * Until all faults end, some appends have only their first entries, or none: the paper lets a leader send as few as
   * it likes.
   */
  "short-appends": NoArguments
  /** Damages the member's disk. The member never starts again. */
  damage: OnMember & { readonly damage: Damage }
  /** The member restarts with an empty disk, unless the others could then elect no leader without it. */
  wipe: OnMember
}

/** A fault or request injected into a simulated group. Plain data, so that a schedule can be printed, shrunk and replayed. */
export type Fault = Tagged<"type", RaftActions>

/** A fault, and how long the group runs after it. */
export interface TimedFault {
  readonly fault: Fault
  readonly run_ms: number
}

const changeTypes: ReadonlyArray<ConfigurationChange["type"]> = ["add-voter", "add-learner", "join", "demote", "remove"]

export const raftRows: GroupRows<RaftActions, RaftCluster> = {
  ...memberRows,
  messages: {
    ...messageRow,
    apply: (fault, { network }) => network.messageFaults.add(fault),
    describe: describeMessageFault,
    undo: ({ network }) => network.messageFaults.clear(),
  },
  propose: {
    fields: { member },
    apply: ({ member }, cluster) => cluster.propose(cluster.member(member)),
    describe: ({ member }) => `member${member} gets a write`,
  },
  "propose-to-leader": {
    fields: {},
    apply: (_, cluster) => cluster.propose(cluster.leader()),
    describe: () => "the leader gets a write",
  },
  read: {
    fields: { member },
    apply: ({ member }, cluster) => cluster.read(cluster.member(member)),
    describe: ({ member }) => `member${member} gets a read`,
  },
  load: {
    fields: { writes: integer(0), every_ms: millis },
    apply({ writes, every_ms }, cluster) {
      for (let write = 0; write < writes; write++)
        cluster.queue.after(write * every_ms, () => cluster.propose(cluster.leader()))
    },
    describe: ({ writes, every_ms }) => `the leader gets ${writes} writes, one every ${every_ms} ms`,
    draw: ({ random }) => ({ writes: random.pick([50, 200]) ?? 50, every_ms: random.pick([1, 5, 20]) ?? 5 }),
  },
  transfer: {
    fields: {},
    kind: "transfer",
    weight: 3,
    apply: (_, cluster) => cluster.leader()?.transfer(),
    describe: () => "the leader hands over leadership",
  },
  change: {
    fields: { changes: listOf(recordOf({ type: oneOf(changeTypes), id: member })) },
    apply: ({ changes }, cluster) => cluster.leader()?.change(changes),
    describe: ({ changes }) => `membership change: ${changes.map(({ type, id }) => `${type} member${id}`).join(", ")}`,
    draw: (choice) => ({ changes: drawChanges(choice) }),
  },
  "crash-group": {
    fields: { group: listOf(member) },
    apply({ group }, cluster) {
      for (const id of group) cluster.member(id).crash()
    },
    describe: ({ group }) => `members ${group.join(", ")} crash`,
    draw: (choice) => ({ group: drawGroup(choice) }),
  },
  "restart-at": {
    fields: { member, point: oneOf(crashPoints), passes: integer(0) },
    apply: ({ member, point, passes }, cluster) => cluster.member(member).restartAt(point, passes),
    describe: ({ member, point, passes }) =>
      `member${member} will restart at "${point}", after passing it ${passes} times`,
    undoOn: (one) => one.cancelRestart(),
    draw: ({ member, random }) => ({ member, point: random.pick(crashPoints) ?? "save", passes: random.range(1, 4) }),
  },
  split: {
    fields: { group: listOf(member) },
    apply: ({ group }, cluster) => partition(cluster, group, others(cluster, group)),
    describe: ({ group }) => `members ${group.join(", ")} are cut off from the others`,
    ending: () => ({ type: "heal" }),
    draw: (choice) => ({ group: drawGroup(choice) }),
  },
  "deafen-leader": {
    fields: {},
    kind: "partition",
    apply: (_, cluster) =>
      forLeaderLinks(cluster, (leader, other) => cluster.network.cut(other, leader, { oneWay: true })),
    describe: () => "all messages to the leader are lost",
    ending: () => ({ type: "heal" }),
  },
  "mute-leader": {
    fields: {},
    kind: "partition",
    apply: (_, cluster) =>
      forLeaderLinks(cluster, (leader, other) => cluster.network.cut(leader, other, { oneWay: true })),
    describe: () => "all messages from the leader are lost",
    ending: () => ({ type: "heal" }),
  },
  "late-leader": {
    fields: { late_ms: millis },
    apply: ({ late_ms }, cluster) =>
      forLeaderLinks(cluster, (leader, other) => {
        cluster.network.setLink(other, leader, { latency_ms_min: late_ms, latency_ms_max: late_ms })
        cluster.network.setLink(leader, other, { loss: 1 })
      }),
    describe: ({ late_ms }) => `messages to the leader take ${late_ms} ms, and its own are lost`,
    draw: ({ random }) => ({ late_ms: random.pick([50, 120, 300, 1_000]) ?? 50 }),
  },
  "stall-leader": {
    fields: { for_ms: millis },
    apply({ for_ms }, cluster) {
      const leader = cluster.leader()
      if (leader === undefined) return
      cluster.network.isolate(leader.endpoint)
      leader.skewClock(0.01, 0)
      cluster.queue.after(for_ms, () => leader.skewClock(1, 0))
    },
    describe: ({ for_ms }) => `the leader is cut off, and its clock stalls for ${for_ms} ms`,
  },
  bridge: {
    fields: { member },
    kind: "partition",
    apply({ member }, cluster) {
      const rest = others(cluster, [member])
      const half = Math.ceil(rest.length / 2)
      partition(cluster, rest.slice(0, half), rest.slice(half))
    },
    describe: ({ member }) => `the group is split in two, and only member${member} reaches both halves`,
    ending: () => ({ type: "heal" }),
    draw: ({ member }) => ({ member }),
  },
  chain: {
    fields: {},
    apply(_, { members, network }) {
      for (const a of members) {
        for (const b of members) if (b.id > a.id + 1) network.cut(a.endpoint, b.endpoint)
      }
    },
    describe: () => "each member reaches only its neighbours by ID",
  },
  network: {
    fields: { conditions: linkConditions },
    apply({ conditions }, { network }) {
      network.conditions = { ...network.conditions, ...conditions }
    },
    describe: ({ conditions }) => `all links have ${JSON.stringify(conditions)}`,
    undo({ network }) {
      network.conditions = goodConditions
    },
    draw: ({ random }) => ({ conditions: drawConditions(random) }),
  },
  "leader-disk": {
    fields: { conditions: diskConditions },
    apply: ({ conditions }, cluster) => cluster.setLeaderDisk(conditions),
    describe: ({ conditions }) => `the disk of whoever leads has ${JSON.stringify(conditions)}`,
    undo: (cluster) => cluster.setLeaderDisk(undefined),
    draw: ({ random }) => ({ conditions: drawDisk(random) }),
  },
  "short-appends": {
    fields: {},
    kind: "message",
    apply(_, { members, now }) {
      for (const one of members) one.shortening = new Random(`short appends ${one.id} ${now}`)
    },
    describe: () => "leaders send fewer entries than they could",
    undoOn(one) {
      one.shortening = undefined
    },
  },
  damage: {
    fields: { member, damage: oneOf(damages) },
    apply({ member, damage }, cluster) {
      const undetected = cluster.member(member).damage(damage, new Random(`damage ${cluster.now}`))
      if (undetected !== undefined) throw new SafetyViolation("damage is detected", cluster.now, undetected)
    },
    describe: ({ member, damage }) => `the disk of member${member} has a ${damage}`,
    draw: ({ member, random }) => ({ member, damage: random.pick(damages) ?? "flipped bit" }),
  },
  wipe: {
    fields: { member },
    apply({ member }, cluster) {
      const { length } = cluster.members
      const intact = cluster.members.filter((one) => one.id !== member && one.disk.lastIndex > 0 && !one.isRecovering)
      // In a group of two, the other member has every committed entry.
      if (intact.length < Math.min(Math.floor(length / 2) + 1, length - 1)) return
      cluster.member(member).wipe()
      cluster.member(member).start()
    },
    describe: ({ member }) => `member${member} restarts with an empty disk`,
  },
}

export function runSchedule(cluster: RaftCluster, schedule: ReadonlyArray<TimedFault>): void {
  for (const { fault, run_ms } of schedule) {
    inject(cluster, fault)
    cluster.runFor(run_ms)
  }
}

export const inject = (cluster: RaftCluster, fault: Fault): void => groupRow(raftRows, fault).apply(fault, cluster)

export const describeFault = (fault: Fault): string => groupRow(raftRows, fault).describe(fault)

/** The action that ends the fault of a step. Undefined if there is none, or the step is not in this table. */
export const raftEnding = (step: { readonly type: string }): Fault | undefined =>
  step.type in raftRows ? groupRow(raftRows, step as Fault).ending?.(step) : undefined

function forLeaderLinks(cluster: RaftCluster, change: (leader: string, other: string) => void): void {
  const leader = cluster.leader()
  if (leader === undefined) return
  for (const id of others(cluster, [leader.id])) change(leader.endpoint, endpointOf(id))
}

const others = (cluster: RaftCluster, ids: ReadonlyArray<MemberId>): ReadonlyArray<MemberId> =>
  cluster.members.map(({ id }) => id).filter((id) => !ids.includes(id))

function partition(cluster: RaftCluster, a: ReadonlyArray<MemberId>, b: ReadonlyArray<MemberId>): void {
  cluster.network.partition(a.map(endpointOf), b.map(endpointOf))
}
