import fc from "fast-check"
import { afterEach, expect, it, vi } from "vitest"
import { MemoryLogStorage } from "../../../../raft/index.ts"
import { Log } from "../../../../raft/log/log.ts"
import { Configuration } from "../../../../raft/quorum/configuration.ts"
import {
  assertProperty,
  clusterSchedules,
  invariants,
  linearizable,
  noLostWrites,
  oneLeaderPerTerm,
  raftSchedules,
  type Schedule,
} from "../../../../sim/chaos/index.ts"

afterEach(() => vi.restoreAllMocks())

const options = { faults: ["crash", "partition"] } as const

it.each<[string, fc.Arbitrary<Schedule>]>([
  ["a cluster", clusterSchedules(fc, options)],
  ["a Raft group", raftSchedules(fc, options)],
])("in %s, a candidate that wins with its own vote is found and shrunk to at most six steps", (_, schedules) => {
  const { tallyVotes } = Configuration.prototype
  vi.spyOn(Configuration.prototype, "tallyVotes").mockImplementation(function (this: Configuration, votes) {
    return [...votes.values()].some(Boolean) ? "won" : tallyVotes.call(this, votes)
  })
  expect(() => assertProperty(fc, schedules, [oneLeaderPerTerm()], { numRuns: 2_000 })).toThrow(
    /(both lead in term|two leaders in one term|entries it was never sent).*shrunk to [0-6] step/s,
  )
})

it("a leader that commits without its followers is found and shrunk to at most six steps", () => {
  vi.spyOn(Configuration.prototype, "committedIndex").mockImplementation((progress) =>
    Math.max(...Array.from(progress.values(), ({ match }) => match)),
  )
  const checks = [noLostWrites(), linearizable()]
  expect(() => assertProperty(fc, raftSchedules(fc, options), checks, { numRuns: 2_000 })).toThrow(
    /shrunk to [0-6] step/,
  )
})

it("a cluster whose managers all lose their log's end has lost a write, and says whose", () => {
  const { load } = MemoryLogStorage.prototype
  vi.spyOn(MemoryLogStorage.prototype, "load").mockImplementation(function (this: MemoryLogStorage) {
    const state = load.call(this)
    // The first entries make the cluster and the shared object, without which nothing can be read at all.
    if (state.entries.length < 7) return state
    const entries = state.entries.slice(0, -1)
    this.save({ truncateFrom: entries.length + 1, entries: [], hardState: { ...state.hardState, commit: 0 } })
    return load.call(this)
  })
  const schedules = clusterSchedules(fc, { managers: 1, faults: ["crash"] }).map((one) => ({ ...one, raftLimits: {} }))
  // Raft's checkers would see the loss before any client does.
  const byClients = { ...noLostWrites(), raftCheckers: () => [] }
  expect(() => assertProperty(fc, schedules, [byClients])).toThrow(/^no lost writes: the acknowledged write of client/)
  expect(() => assertProperty(fc, schedules, [linearizable()])).toThrow(/^linearizability: .*<- impossible/s)
})

it("Raft's checkers find a vote for an older log in a cluster", () => {
  vi.spyOn(Log.prototype, "isUpToDate").mockReturnValue(true)
  expect(() => assertProperty(fc, clusterSchedules(fc), [invariants()], { numRuns: 2_000 })).toThrow(/^voting rules/)
})
