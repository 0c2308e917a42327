import { Random } from "../../core/random.ts"
import type { ConfigurationChange, MemberId } from "../../raft/index.ts"
import type { Damage } from "../disk/damage.ts"
import type { DiskConditions } from "../disk/disk.ts"
import type { Conditions } from "../network/conditions.ts"
import type { RaftCluster } from "./cluster.ts"
import { type CrashPoint, endpointOf } from "./member.ts"
import { SafetyViolation } from "./observation.ts"

/** A fault or request injected into a simulated group. Plain data, so that a schedule can be printed, shrunk and replayed. */
export type Fault =
  | { readonly type: "propose"; readonly member: MemberId }
  /** To the leader of the highest term. */
  | { readonly type: "propose-to-leader" }
  | { readonly type: "crash"; readonly member: MemberId }
  | { readonly type: "crash-leader" }
  | { readonly type: "crash-group"; readonly group: ReadonlyArray<MemberId> }
  | { readonly type: "start"; readonly member: MemberId }
  | { readonly type: "start-all" }
  /** A crash and an immediate start: memory is lost, and no other member notices. */
  | { readonly type: "restart"; readonly member: MemberId }
  | { readonly type: "restart-all" }
  | {
      readonly type: "restart-at"
      readonly member: MemberId
      readonly point: CrashPoint
      readonly passes: number
    }
  | { readonly type: "cut"; readonly from: MemberId; readonly to: MemberId; readonly oneWay: boolean }
  | { readonly type: "isolate"; readonly member: MemberId }
  | { readonly type: "isolate-leader" }
  | { readonly type: "split"; readonly group: ReadonlyArray<MemberId> }
  /** The leader's messages arrive, but it receives none. */
  | { readonly type: "deafen-leader" }
  /** The leader receives messages, but its own are lost. */
  | { readonly type: "mute-leader" }
  /** What is sent to the leader takes so long, and its own messages are lost: answers come when another one leads. */
  | { readonly type: "late-leader"; readonly late_ms: number }
  /** The leader is cut off, and its clock all but stands for so long, as that of a suspended machine: it begins no heartbeat. */
  | { readonly type: "stall-leader"; readonly for_ms: number }
  /** Two halves that cannot reach each other, and one member that reaches both. */
  | { readonly type: "bridge"; readonly member: MemberId }
  /** Each member reaches only its neighbours by ID. */
  | { readonly type: "chain" }
  | { readonly type: "heal" }
  | { readonly type: "network"; readonly conditions: Partial<Conditions> }
  /** Conditions for one direction between two members, until everything is healed. */
  | { readonly type: "link"; readonly from: MemberId; readonly to: MemberId; readonly conditions: Partial<Conditions> }
  /** The member's process stands still until `resume`, as under a debugger. */
  | { readonly type: "pause"; readonly member: MemberId }
  | { readonly type: "resume"; readonly member: MemberId }
  /** The member's clock jumps, then runs at this rate. */
  | { readonly type: "clock"; readonly member: MemberId; readonly rate: number; readonly jump_ms: number }
  | { readonly type: "disk-full"; readonly member: MemberId; readonly full: boolean }
  | { readonly type: "read"; readonly member: MemberId }
  | { readonly type: "transfer" }
  /** A membership change, requested of the leader. */
  | { readonly type: "change"; readonly changes: ReadonlyArray<ConfigurationChange> }
  | { readonly type: "disk"; readonly member: MemberId; readonly conditions: Partial<DiskConditions> }
  /** Whoever leads has a disk of these conditions from now on, until all is healed. */
  | { readonly type: "leader-disk"; readonly conditions: Partial<DiskConditions> }
  /** Writes at an even pace, to whoever leads. */
  | { readonly type: "load"; readonly writes: number; readonly every_ms: number }
  /** Until all is healed, some appends have only their first entries, or none: the paper lets a leader send as few as it likes. */
  | { readonly type: "short-appends" }
  /** The member's disk is damaged: it never starts again. */
  | { readonly type: "damage"; readonly member: MemberId; readonly damage: Damage }

/** A fault, and how long the group runs after it. */
export interface TimedFault {
  readonly fault: Fault
  readonly run_ms: number
}

export function runSchedule(cluster: RaftCluster, schedule: ReadonlyArray<TimedFault>): void {
  for (const { fault, run_ms } of schedule) {
    inject(cluster, fault)
    cluster.runFor(run_ms)
  }
}

export function inject(cluster: RaftCluster, fault: Fault): void {
  const { network, members } = cluster
  const leader = cluster.leader()
  switch (fault.type) {
    case "propose":
      cluster.propose(cluster.member(fault.member))
      break
    case "propose-to-leader":
      cluster.propose(leader)
      break
    case "crash":
      cluster.member(fault.member).crash()
      break
    case "crash-leader":
      leader?.crash()
      break
    case "crash-group":
      for (const id of fault.group) cluster.member(id).crash()
      break
    case "start":
      cluster.member(fault.member).start()
      break
    case "start-all":
      for (const member of cluster.members) member.start()
      break
    case "restart":
      cluster.member(fault.member).restart()
      break
    case "restart-all":
      for (const member of cluster.members) member.restart()
      break
    case "restart-at":
      cluster.member(fault.member).restartAt(fault.point, fault.passes)
      break
    case "cut":
      network.cut(endpointOf(fault.from), endpointOf(fault.to), { oneWay: fault.oneWay })
      break
    case "isolate":
      network.isolate(endpointOf(fault.member))
      break
    case "isolate-leader":
      if (leader !== undefined) network.isolate(endpointOf(leader.id))
      break
    case "split":
      partition(cluster, fault.group, others(cluster, fault.group))
      break
    case "deafen-leader":
    case "mute-leader":
      for (const { id } of members) {
        if (leader === undefined || leader.id === id) continue
        const [from, to] = fault.type === "deafen-leader" ? [id, leader.id] : [leader.id, id]
        network.cut(endpointOf(from), endpointOf(to), { oneWay: true })
      }
      break
    case "late-leader":
      for (const { id } of members) {
        if (leader === undefined || leader.id === id) continue
        const late = { latency_ms_min: fault.late_ms, latency_ms_max: fault.late_ms }
        network.setLink(endpointOf(id), endpointOf(leader.id), late)
        network.setLink(endpointOf(leader.id), endpointOf(id), { loss: 1 })
      }
      break
    case "stall-leader":
      if (leader === undefined) break
      network.isolate(endpointOf(leader.id))
      leader.skewClock(0.01, 0)
      cluster.queue.after(fault.for_ms, () => leader.skewClock(1, 0))
      break
    case "bridge": {
      const rest = others(cluster, [fault.member])
      const half = Math.ceil(rest.length / 2)
      partition(cluster, rest.slice(0, half), rest.slice(half))
      break
    }
    case "chain":
      for (const a of members) {
        for (const b of members) if (b.id > a.id + 1) network.cut(endpointOf(a.id), endpointOf(b.id))
      }
      break
    case "link":
      network.setLink(endpointOf(fault.from), endpointOf(fault.to), fault.conditions)
      break
    case "heal":
      network.heal()
      break
    case "network":
      network.conditions = { ...network.conditions, ...fault.conditions }
      break
    case "pause":
      cluster.member(fault.member).pause()
      break
    case "resume":
      cluster.member(fault.member).resume()
      break
    case "clock":
      cluster.member(fault.member).skewClock(fault.rate, fault.jump_ms)
      break
    case "disk-full":
      cluster.member(fault.member).diskFull = fault.full
      break
    case "read":
      cluster.read(cluster.member(fault.member))
      break
    case "transfer":
      leader?.transfer()
      break
    case "change":
      leader?.change(fault.changes)
      break
    case "disk": {
      const { disk } = cluster.member(fault.member).device
      disk.conditions = { ...disk.conditions, ...fault.conditions }
      break
    }
    case "leader-disk":
      cluster.setLeaderDisk(fault.conditions)
      break
    case "load":
      for (let write = 0; write < fault.writes; write++)
        cluster.queue.after(write * fault.every_ms, () => cluster.propose(cluster.leader()))
      break
    case "short-appends":
      for (const member of members) member.shortening = new Random(`short appends ${member.id} ${cluster.now}`)
      break
    case "damage": {
      const undetected = cluster.member(fault.member).damage(fault.damage, new Random(`damage ${cluster.now}`))
      if (undetected !== undefined) throw new SafetyViolation("damage is detected", cluster.now, undetected)
      break
    }
  }
}

const others = (cluster: RaftCluster, ids: ReadonlyArray<MemberId>): ReadonlyArray<MemberId> =>
  cluster.members.map(({ id }) => id).filter((id) => !ids.includes(id))

function partition(cluster: RaftCluster, a: ReadonlyArray<MemberId>, b: ReadonlyArray<MemberId>): void {
  cluster.network.partition(a.map(endpointOf), b.map(endpointOf))
}
