import { afterEach, describe, expect, it, vi } from "vitest"
import { MemoryLogStorage } from "../../raft/index.ts"
import { Log } from "../../raft/log/log.ts"
import { Outbox } from "../../raft/outbox.ts"
import { Configuration } from "../../raft/quorum/configuration.ts"
import { CommittedIsDurable, DurableBeforeSent, Monotonic } from "../../sim/raft/checkers/durability.ts"
import {
  ElectionSafety,
  LeaderAppendOnly,
  LeaderCompleteness,
  LogMatching,
  StateMachineSafety,
} from "../../sim/raft/checkers/safety.ts"
import { churn, figure8, scenario } from "./fault-schedule.ts"
import { everyChecker, scenariosUntilFound, scenariosUntilStuck } from "./planting.ts"

// Bugs that a module's own function would have. Off unless a test switches them on.
const bugs = vi.hoisted(() => ({ commitsEarlierTerms: false, deafToHeartbeatReplies: false }))

vi.mock("../../raft/algorithm.ts", async (original) => {
  const real = await original<typeof import("../../raft/algorithm.ts")>()
  const receive: typeof real.receive = (state, from, message) => {
    if (bugs.deafToHeartbeatReplies && message.type === "heartbeat-reply" && message.term === state.term) return
    real.receive(state, from, message)
    if (!bugs.commitsEarlierTerms || state.role !== "leader") return
    const index = state.configuration.committedIndex(state.progress)
    if (index > state.log.commit) state.log.commitTo(index)
  }
  return { ...real, receive }
})

afterEach(() => {
  vi.restoreAllMocks()
  bugs.commitsEarlierTerms = false
  bugs.deafToHeartbeatReplies = false
})

describe("the checkers find bugs that are planted in the machine", () => {
  it("without a bug none of them finds anything", () => {
    expect(scenariosUntilFound(everyChecker, churn, { numRuns: 300 })).toBeUndefined()
  })

  it("a vote that is not kept on disk elects two leaders in a term", () => {
    const save = MemoryLogStorage.prototype.save
    vi.spyOn(MemoryLogStorage.prototype, "save").mockImplementation(function (this: MemoryLogStorage, what) {
      save.call(this, { ...what, hardState: what.hardState && { ...what.hardState, vote: 0 } })
    })
    expect(scenariosUntilFound(() => new ElectionSafety(), churn)).toBeDefined()
    expect(scenariosUntilFound(() => new DurableBeforeSent(), scenario)).toBeDefined()
  })

  it("an election won with half of the votes elects two leaders in a term", () => {
    vi.spyOn(Configuration.prototype, "tallyVotes").mockImplementation(function (this: Configuration, votes) {
      const granted = this.voters.filter((id) => votes.get(id)).length
      return granted * 2 >= this.voters.length - 1 ? "won" : "pending"
    })
    expect(scenariosUntilFound(() => new ElectionSafety(), churn)).toBeDefined()
  })

  it("a commit counted with half of the members is not durable, and members apply different entries", () => {
    vi.spyOn(Configuration.prototype, "committedIndex").mockImplementation(function (this: Configuration, progress) {
      const matches = this.voters.map((id) => progress.get(id)?.match ?? 0).sort((a, b) => b - a)
      return matches[Math.max(0, Math.floor(this.voters.length / 2) - 1)] ?? 0
    })
    expect(scenariosUntilFound(() => new CommittedIsDurable(), scenario)).toBeDefined()
    expect(scenariosUntilFound(() => new StateMachineSafety(), scenario)).toBeDefined()
  })

  it("a vote for a log that is behind elects a leader without committed entries (§5.4.1)", () => {
    vi.spyOn(Log.prototype, "isUpToDate").mockReturnValue(true)
    expect(scenariosUntilFound(() => new LeaderCompleteness(), scenario)).toBeDefined()
  })

  it("entries of earlier terms committed by counting are overwritten (§5.4.2, figure 8)", () => {
    bugs.commitsEarlierTerms = true
    expect(scenariosUntilFound(() => new LeaderCompleteness(), figure8)).toBeDefined()
  })

  it("answers that do not wait for the disk acknowledge entries that a crash takes away", () => {
    vi.spyOn(Outbox.prototype, "sendAfterSave").mockImplementation(function (this: Outbox, to, message) {
      this.send(to, message)
    })
    expect(scenariosUntilFound(() => new CommittedIsDurable(), scenario)).toBeDefined()
    expect(scenariosUntilFound(() => new DurableBeforeSent(), scenario)).toBeDefined()
  })

  it("an append accepted without a look at the entry before it makes logs that do not match", () => {
    vi.spyOn(Log.prototype, "matches").mockImplementation(function (this: Log, index) {
      return index <= this.lastIndex
    })
    expect(scenariosUntilFound(() => new LogMatching(), scenario)).toBeDefined()
  })

  it("a leader that replaces its last uncommitted entry does not only append", () => {
    const push = Log.prototype.push
    vi.spyOn(Log.prototype, "push").mockImplementation(function (this: Log, term, data) {
      if (data.length === 0 || this.lastIndex === this.commit) return push.call(this, term, data)
      this.merge([{ index: this.lastIndex, term: term + 1, kind: "command", data }])
      return push.call(this, term + 1, data)
    })
    expect(scenariosUntilFound(() => new LeaderAppendOnly(), scenario)).toBeDefined()
  })

  it("a disk that loses the term lets it go back", () => {
    const save = MemoryLogStorage.prototype.save
    let saves = 0
    vi.spyOn(MemoryLogStorage.prototype, "save").mockImplementation(function (this: MemoryLogStorage, what) {
      const forgets = ++saves % 50 === 0
      save.call(this, forgets && what.hardState ? { ...what, hardState: { ...what.hardState, term: 0 } } : what)
    })
    expect(scenariosUntilFound(() => new Monotonic(), scenario)).toBeDefined()
  })

  it("a leader that never resends lost entries does not bring a healed group back to work", () => {
    bugs.deafToHeartbeatReplies = true
    expect(scenariosUntilStuck(scenario)).toBeDefined()
  })
})
