import { Group, type Wire } from "./group.ts"

export interface Load {
  readonly members: number
  /** Bytes of one entry. */
  readonly payload: number
  /** Proposals before the group is left to come to rest. */
  readonly batch: number
  /** A batch is proposed in one call, and so travels as one message to each follower. */
  readonly together: boolean
  readonly wire: Wire
}

export interface Throughput {
  /**
   * Entries that every member applied, per second of CPU time of the whole process (garbage collector and compiler
   * included).
   */
  readonly perCpuSecond: number
  readonly messagesPerEntry: number
}

/** Proposes batches to a new group for some seconds of CPU time. Fails unless every member has applied every entry. */
export function run(load: Load, seconds: number): Throughput {
  const group = new Group(load.members, load.wire)
  const before = process.cpuUsage()
  let proposed = 0
  let used_us = 0
  while (used_us < seconds * 1e6) {
    for (let done = 0; done < entriesBetweenLooks; done += load.batch) {
      const payloads = Array.from({ length: load.batch }, () => new Uint8Array(load.payload))
      if (load.together) group.proposeAll(payloads)
      else for (const data of payloads) group.propose(data)
      group.drain()
    }
    proposed += entriesBetweenLooks
    const { user, system } = process.cpuUsage(before)
    used_us = user + system
  }
  if (group.applied !== proposed) throw new Error(`${group.applied} of ${proposed} entries were applied everywhere`)
  return { perCpuSecond: (proposed * 1e6) / used_us, messagesPerEntry: group.messages / proposed }
}

/** Looking at the clock costs. A multiple of every batch. */
const entriesBetweenLooks = 1000

/** Several runs after a warm-up. */
export function throughputs(load: Load, seconds: number, runs: number): ReadonlyArray<Throughput> {
  run(load, seconds)
  return Array.from({ length: runs }, () => run(load, seconds))
}
