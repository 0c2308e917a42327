import { afterEach, describe, it, vi } from "vitest"
import { ConfigurationLog } from "../../../../raft/confchange/configuration-log.ts"
import { Log } from "../../../../raft/log/log.ts"
import { Raft } from "../../../../raft/raft.ts"
import { ReadIndexQueue } from "../../../../raft/read-index.ts"
import { drawPlan } from "../../../../sim/chaos/raft/plan.ts"
import { play } from "../../../../sim/chaos/raft/run.ts"
import type { Fault } from "../../../../sim/raft/fault.ts"
import { firstSeed, report } from "../planting.ts"

const bugs = vi.hoisted(() => ({ changesAtOnce: false }))

vi.mock("../../../../raft/confchange/propose-change.ts", async (original) => {
  const real = await original<typeof import("../../../../raft/confchange/propose-change.ts")>()
  const proposeChange: typeof real.proposeChange = (state, changes) => {
    const { termStart } = state
    if (bugs.changesAtOnce) state.termStart = 0
    const result = real.proposeChange(state, changes)
    state.termStart = termStart
    return result
  }
  return { ...real, proposeChange }
})

afterEach(() => {
  vi.restoreAllMocks()
  bugs.changesAtOnce = false
})

/** The first seed of `npm run chaos` that has this fault and fails in this way. */
const seedOf = (needed: Fault["type"], kind: string): number | undefined =>
  firstSeed((seed) => {
    const plan = drawPlan(seed)
    return plan.steps.some(({ fault }) => fault.type === needed) && play(plan).failure?.kind === kind
  })

describe("the seeds of chaos find a rule that rarely matters when it is left out:", () => {
  it("a membership change before the leader has committed an entry of its term", () => {
    bugs.changesAtOnce = true
    report("membership change before a commit in the leader's term", seedOf("change", "change after a commit"))
  })

  it("a follower that commits beyond the entries that an append has matched", () => {
    const [{ step }, { commitTo }] = [Raft.prototype, Log.prototype]
    let told: number | undefined
    vi.spyOn(Raft.prototype, "step").mockImplementation(function (this: Raft, now, input) {
      told = input.type === "message" && input.message.type === "append" ? input.message.commit : undefined
      const outputs = step.call(this, now, input)
      told = undefined
      return outputs
    })
    vi.spyOn(Log.prototype, "commitTo").mockImplementation(function (this: Log, index) {
      commitTo.call(this, told === undefined ? index : Math.min(told, this.lastIndex))
    })
    report("follower commits past the matched entry", seedOf("short-appends", "state-machine safety"))
  })

  it("a read that is confirmed by a round that began before it", () => {
    const { addRead } = ReadIndexQueue.prototype
    vi.spyOn(ReadIndexQueue.prototype, "addRead").mockImplementation(function (this: ReadIndexQueue, state, asker) {
      return addRead.call(this, Object.create(state, { round: { value: state.round - 1 } }), asker)
    })
    report("read confirmed by a round that was under way before it", seedOf("stall-leader", "reads are linearizable"))
  })

  it("a snapshot with the members of a later entry", () => {
    vi.spyOn(ConfigurationLog.prototype, "at").mockImplementation(function (this: ConfigurationLog) {
      return this.latest
    })
    report("snapshot with the members of a later entry", seedOf("change", "snapshot's configuration"))
  })
})
