import { type Duration, toMillis } from "../../cluster/arguments.ts"
import { allCheckers as allRaftCheckers } from "../../raft/checkers/all.ts"
import { CommittedIsDurable } from "../../raft/checkers/durability.ts"
import { ruleCheckers } from "../../raft/checkers/rules.ts"
import { LeaderCompleteness, StateMachineSafety } from "../../raft/checkers/safety.ts"
import { allCheckers as allClusterCheckers, operatorCheckers } from "../cluster/checkers/all.ts"
import type { LogHistory } from "../cluster/log-history.ts"
import { Monitor } from "../cluster/monitor.ts"
import type { Checker } from "../cluster/observation.ts"
import { checkRecovery } from "../liveness/recovery.ts"
import { findLostWrite, findStaleRead } from "../workload/verdicts.ts"
import { type Check, CheckMisuse, eventually, type TimedRun } from "./check.ts"
import { ClusterTarget } from "./cluster-target.ts"
import { leftOutOf } from "./left-out.ts"
import type { ChaosRun } from "./target.ts"

/** Checks that no two members win the election of one term. */
export const oneLeaderPerTerm = (): Check => ({
  name: "one leader per term",
  fitsAnyMembers: true,
  watch(_, target) {
    let checked = 0
    const winners = new Map<LogHistory | undefined, Map<number, string | number>>()

    // A new log uses the terms of the old one again.
    const historyOf = (leader: string | number): LogHistory | undefined => {
      if (!(target instanceof ClusterTarget)) return undefined
      const host = target.cluster.world.host(String(leader))
      return host && target.logHistory?.includes(host) ? target.logHistory : undefined
    }

    const early = (): string | undefined => {
      for (const { term, leader } of target.elections.slice(checked)) {
        const history = historyOf(leader)
        const byTerm = winners.get(history) ?? new Map<number, string | number>()
        const rival = byTerm.get(term) ?? leader
        if (rival !== leader) return `${rival} and ${leader} both lead in term ${term}`
        winners.set(history, byTerm.set(term, leader))
        checked++
      }
      return undefined
    }
    return { early, finish: early }
  },
})

/**
 * Checks that every write that was acknowledged is still there when all faults have ended. With a `workload`, these are
 * your own writes, and no read may have a value that was refused or never sent. Without one, they are writes to Drydock's Raft.
 */
export const noLostWrites = <Run extends TimedRun = ChaosRun>(): Check<Run> => ({
  name: "no lost writes",
  fitsAnyMembers: true,
  rule: { kind: "workload", findProblem: findLostWrite },
  // A group's registers are overwritten, so a last read cannot show a loss. These checkers see it in the logs.
  raftCheckers: () => [new LeaderCompleteness(), new StateMachineSafety(), new CommittedIsDurable()],
  watch: (_, target) => ({
    finish(runUntil) {
      const unread = target.readAll(runUntil)
      const lost = target instanceof ClusterTarget ? target.lostWrites : []
      return unread ?? (lost.length > 0 ? `the acknowledged write of client ${lost.join(", ")} is gone` : undefined)
    },
    last: () => target.workloadHistory && findLostWrite(target.workloadHistory),
  }),
})

/** Checks that every read of the `workload` has all values that were acknowledged before that read began. */
export const noStaleReads = <Run extends TimedRun = ChaosRun>(): Check<Run> => ({
  name: "no stale reads",
  fitsAnyMembers: true,
  rule: { kind: "workload", findProblem: findStaleRead },
  watch(_, { workloadHistory }) {
    if (workloadHistory === undefined) throw new CheckMisuse("noStaleReads() needs the option workload")
    return { last: () => findStaleRead(workloadHistory) }
  },
})

/**
 * Checks that one order of all reads and writes of Drydock's Raft agrees with real time and explains every result. A
 * search that gives up fails too.
 */
export const linearizable = (): Check => ({
  name: "linearizability",
  fitsAnyMembers: true,
  watch: (_, target) => ({
    begin() {
      if (target.workloadHistory)
        throw new CheckMisuse("linearizable() judges only Drydock's own Raft: for a workload, use noStaleReads()")
    },
    finish(runUntil) {
      const unread = target.readAll(runUntil)
      if (unread !== undefined) return unread
      const { violation, undecided } = target.checkHistory()
      return (
        violation ?? (undecided > 0 ? "undecided: the history has too many overlapping calls to search" : undefined)
      )
    },
  }),
})

/**
 * Checks that, within this time after all faults have ended, a leader can commit, and every running member follows it.
 */
export const leaderWithin = (within: Duration): Check => ({
  ...eventually(
    "a leader after healing",
    (run) => {
      const { leader, canCommit, members } = run.raft()
      return canCommit && members.every((member) => member.role === "stopped" || member.leader === leader)
    },
    { within: toMillis("leaderWithin", within) },
  ),
  fitsAnyMembers: true,
})

/**
 * Checks Drydock's own invariants: Raft's rules, and in a cluster the orchestrator's too. A connected majority makes
 * progress during a partial partition, and every member catches up after the faults. Replicas return while hosts stay
 * down, and the healed cluster comes to rest. As Docker's swarm, it leaves out what that does not promise, and a
 * summary lists it.
 */
export const invariants = (): Check => ({
  name: "invariants",
  failover: true,
  fitsAnyMembers: true,
  raftCheckers: () => [...allRaftCheckers(), ...ruleCheckers()],
  watch(_, target) {
    const monitor = target instanceof ClusterTarget ? monitorOf(target) : undefined
    const early = (): string | undefined => {
      monitor?.check()
      return target.stall
    }
    return {
      early,
      finish: (runUntil) => target.stall ?? target.catchUp?.(runUntil),
      last: (runUntil) =>
        monitor && target instanceof ClusterTarget && target.hasOrchestration
          ? checkRecovery(target.cluster, monitor, runUntil, target.checksAtRest, target.requests)
          : undefined,
    }
  },
})

function monitorOf(target: ClusterTarget): Monitor {
  const { world } = target.cluster
  const leftOut = leftOutOf(world.policy)
  const isKept = ({ name }: Checker): boolean => !leftOut.includes(name)
  const monitor = new Monitor(
    world,
    [...allClusterCheckers(), ...operatorCheckers(world, target.requests)].filter(isKept),
  )
  monitor.followNewLogs(
    () => target.logHistory,
    () => allClusterCheckers().filter(isKept),
  )
  return monitor
}
