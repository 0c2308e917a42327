import fc from "fast-check"
import { describe, expect, it } from "vitest"
import { countTasks, hasEnded, isDesiredRunning } from "../../../cli/watch/task-counts.ts"
import { isTerminal, stateRank, taskStates } from "../../../core/model/task.ts"
import { anyStatus } from "./arbitrary.ts"
import { node, task, votingApp } from "./fixture.ts"

describe("countTasks", () => {
  it("agrees with the model on which states are terminal and which are desired to run", () => {
    for (const state of taskStates) {
      expect(hasEnded(task("db", 1, "n", state))).toBe(isTerminal(state))
      const wished = task("db", 1, "n", "running", { desired: state })
      expect(isDesiredRunning(wished)).toBe(stateRank(state) <= stateRank("complete"))
    }
  })

  it("lists every live task on its node, and no task twice", () => {
    fc.assert(
      fc.property(anyStatus, (status) => {
        const { onNode, waiting } = countTasks(status)
        const shown = [...[...onNode.values()].flat(), ...waiting]
        expect(new Set(shown).size).toBe(shown.length)
        for (const task of status.tasks) {
          if (task.NodeID !== undefined && !hasEnded(task)) expect(onNode.get(task.NodeID)).toContain(task)
        }
      }),
      { numRuns: 40 },
    )
  })

  it("lists only the latest of several failures in one slot", () => {
    const failure = (id: string, CreatedAt: string) => ({
      ...task("db", 1, "worker1", "failed", { desired: "shutdown", id }),
      CreatedAt,
    })
    const tasks = [
      failure("b", "2025-03-02T12:00:02Z"),
      failure("a", "2025-03-02T12:00:01Z"),
      task("db", 1, undefined, "new"),
    ]
    const { onNode } = countTasks(votingApp({ nodes: [node("worker1")], tasks }))
    expect(onNode.get("node-worker1")?.map(({ ID }) => ID)).toEqual(["b"])
  })
})
