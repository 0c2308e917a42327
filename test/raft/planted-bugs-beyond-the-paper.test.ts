import { afterEach, describe, expect, it, vi } from "vitest"
import { ConfigurationLog } from "../../raft/confchange/configuration-log.ts"
import { Durability } from "../../raft/log/durability.ts"
import { Log } from "../../raft/log/log.ts"
import { Outbox } from "../../raft/outbox.ts"
import { Progress } from "../../raft/progress.ts"
import { Configuration } from "../../raft/quorum/configuration.ts"
import { majority } from "../../raft/quorum/majority.ts"
import { ReadIndexQueue } from "../../raft/read-index.ts"
import { IncomingSnapshot } from "../../raft/snapshot/incoming.ts"
import { DurableBeforeSent, Monotonic } from "../../sim/raft/checkers/durability.ts"
import {
  ConfigurationOfTheLog,
  RemovedStaysRemoved,
  SnapshotConfiguration,
} from "../../sim/raft/checkers/membership.ts"
import { ElectionSafety, LeaderCompleteness, ReadsAreLinearizable, StateHash } from "../../sim/raft/checkers/safety.ts"
import { exchange, handover, lateAnswers, reconfiguration, scenario } from "./fault-schedule.ts"
import { everyChecker, scenariosUntilFound, scenariosUntilStuck } from "./planting.ts"

// Bugs that a module's own function would have. Off unless a test switches them on.
const bugs = vi.hoisted(() => ({
  neverJoint: false,
  forgetsRemoved: false,
  standsOnlyAsVoter: false,
  snapshotOneTooEarly: false,
}))

vi.mock("../../raft/confchange/changes.ts", async (original) => {
  const real = await original<typeof import("../../raft/confchange/changes.ts")>()
  const changeConfiguration: typeof real.changeConfiguration = (before, changes) => {
    const known = bugs.forgetsRemoved ? new Configuration({ ...before.data(), removed: [] }) : before
    const next = real.changeConfiguration(known, changes)
    if (typeof next === "string" || !bugs.neverJoint || !next.joint) return next
    return real.leaveJoint(next)
  }
  return { ...real, changeConfiguration }
})

vi.mock("../../raft/roles.ts", async (original) => {
  const real = await original<typeof import("../../raft/roles.ts")>()
  const isPromotable: typeof real.isPromotable = (state) =>
    bugs.standsOnlyAsVoter ? state.configuration.isVoter(state.id) : real.isPromotable(state)
  return { ...real, isPromotable }
})

vi.mock("../../raft/snapshot/compaction.ts", async (original) => {
  const real = await original<typeof import("../../raft/snapshot/compaction.ts")>()
  const takeSnapshot: typeof real.takeSnapshot = (state, index, data) =>
    real.takeSnapshot(state, bugs.snapshotOneTooEarly ? index - 1 : index, data)
  return { ...real, takeSnapshot }
})

afterEach(() => {
  vi.restoreAllMocks()
  for (const bug of Object.keys(bugs) as (keyof typeof bugs)[]) bugs[bug] = false
})

describe("the checkers find bugs that are planted in what goes beyond the paper", () => {
  it("without a bug none of them finds anything", () => {
    expect(scenariosUntilFound(everyChecker, reconfiguration, { numRuns: 200 })).toBeUndefined()
  })

  it("a leader that answers reads without asking whether it still leads answers with old state", () => {
    const confirm = ReadIndexQueue.prototype.confirm
    vi.spyOn(ReadIndexQueue.prototype, "confirm").mockImplementation(function (this: ReadIndexQueue, state) {
      const everybody = { quorumValue: { value: () => Number.POSITIVE_INFINITY } }
      confirm.call(this, { ...state, configuration: Object.create(state.configuration, everybody) })
    })
    expect(scenariosUntilFound(() => new ReadsAreLinearizable(), scenario)).toBeDefined()
  })

  it("a new leader that answers reads before it knows what is committed answers with old state", () => {
    const addRead = ReadIndexQueue.prototype.addRead
    vi.spyOn(ReadIndexQueue.prototype, "addRead").mockImplementation(function (this: ReadIndexQueue, state, asker) {
      const { termStart } = state
      Object.assign(state, { termStart: 0 })
      const result = addRead.call(this, state, asker)
      Object.assign(state, { termStart })
      return result
    })
    expect(scenariosUntilFound(() => new ReadsAreLinearizable(), scenario)).toBeDefined()
  })

  it("confirming a read with a round that was already under way answers with old state", () => {
    const addRead = ReadIndexQueue.prototype.addRead
    vi.spyOn(ReadIndexQueue.prototype, "addRead").mockImplementation(function (this: ReadIndexQueue, state, asker) {
      return addRead.call(this, Object.create(state, { round: { value: state.round - 1 } }), asker)
    })
    expect(scenariosUntilFound(() => new ReadsAreLinearizable(), lateAnswers)).toBeDefined()
  })

  it("a snapshot that records the members of a later entry has the wrong configuration", () => {
    vi.spyOn(ConfigurationLog.prototype, "at").mockImplementation(function (this: ConfigurationLog) {
      return this.latest
    })
    expect(scenariosUntilFound(() => new SnapshotConfiguration(), reconfiguration)).toBeDefined()
  })

  it("several voters exchanged in one step, without a joint configuration, can decide apart", () => {
    bugs.neverJoint = true
    expect(scenariosUntilFound(() => new ElectionSafety(), exchange)).toBeDefined()
  })

  it("a commit that only the new voters of a joint configuration have is not durable", () => {
    vi.spyOn(Configuration.prototype, "committedIndex").mockImplementation(function (this: Configuration, progress) {
      const matches = this.voters.map((id) => progress.get(id)?.match ?? 0).sort((a, b) => b - a)
      return matches[majority(this.voters.length) - 1] ?? 0
    })
    expect(scenariosUntilFound(() => new LeaderCompleteness(), handover)).toBeDefined()
  })

  it("an election that only the new voters of a joint configuration decide makes two leaders in a term", () => {
    vi.spyOn(Configuration.prototype, "tallyVotes").mockImplementation(function (this: Configuration, votes) {
      const granted = this.voters.filter((id) => votes.get(id)).length
      return granted >= majority(this.voters.length) ? "won" : "pending"
    })
    expect(scenariosUntilFound(() => new ElectionSafety(), exchange)).toBeDefined()
  })

  it("a configuration that is not reverted with its entry keeps deciding", () => {
    vi.spyOn(ConfigurationLog.prototype, "truncate").mockImplementation(() => {})
    expect(scenariosUntilFound(() => new ConfigurationOfTheLog(), exchange)).toBeDefined()
  })

  it("a configuration that takes effect only with the next one leaves the last one without effect", () => {
    vi.spyOn(ConfigurationLog.prototype, "latest", "get").mockImplementation(function (this: ConfigurationLog) {
      return this.at(Math.max(0, this.latestIndex - 1))
    })
    expect(scenariosUntilFound(() => new ConfigurationOfTheLog(), exchange)).toBeDefined()
  })

  it("an id that is forgotten once it was removed comes back", () => {
    bugs.forgetsRemoved = true
    expect(scenariosUntilFound(() => new RemovedStaysRemoved(), reconfiguration)).toBeDefined()
  })

  it("a group whose outgoing voters never campaign may never elect a leader", () => {
    bugs.standsOnlyAsVoter = true
    expect(scenariosUntilStuck(reconfiguration)).toBeDefined()
  })

  it("a snapshot whose index is one too low makes that entry apply twice", () => {
    bugs.snapshotOneTooEarly = true
    expect(scenariosUntilFound(() => new StateHash(), scenario)).toBeDefined()
  })

  it("a member that does not restore its snapshot at start has the wrong state", () => {
    const restored = Log.prototype.takeSnapshotToRestore
    vi.spyOn(Log.prototype, "takeSnapshotToRestore").mockImplementation(function (this: Log) {
      const durable = this.delivered >= this.snapshotIndex
      const snapshot = restored.call(this)
      return durable ? undefined : snapshot
    })
    expect(scenariosUntilFound(() => new StateHash(), scenario)).toBeDefined()
  })

  it("a snapshot whose chunks are joined in the order of their arrival has the wrong state", () => {
    vi.spyOn(IncomingSnapshot.prototype, "addChunk").mockImplementation(function (
      this: IncomingSnapshot,
      { data, offset },
    ) {
      this.data.set(data.subarray(0, this.data.length - offset), offset)
      this.received = Math.min(this.data.length, this.received + data.length)
      return true
    })
    // The checksum of the whole finds it in time: the follower asks for all of it again, and may never get it right.
    expect(scenariosUntilFound(() => new StateHash(), scenario, { numRuns: 300 })).toBeUndefined()
  })

  it("a snapshot that is handed out before it is on the disk is gone after a crash", () => {
    vi.spyOn(Durability.prototype, "durable", "get").mockReturnValue(Number.MAX_SAFE_INTEGER)
    expect(scenariosUntilFound(() => new Monotonic(), scenario)).toBeDefined()
  })

  it("a follower that is sent an acknowledged snapshot for ever does not catch up", () => {
    vi.spyOn(Progress.prototype, "becomeReplicate").mockImplementation(() => {})
    expect(scenariosUntilStuck(scenario)).toBeDefined()
  })

  it("a failed save that counts as durable acknowledges what is not on the disk", () => {
    vi.spyOn(Log.prototype, "saveFailed").mockImplementation(function (this: Log, ticket) {
      this.saved(ticket)
    })
    vi.spyOn(Outbox.prototype, "saveFailed").mockImplementation(() => {})
    expect(scenariosUntilFound(() => new DurableBeforeSent(), scenario)).toBeDefined()
  })
})
