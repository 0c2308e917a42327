import { afterEach, describe, expect, it, vi } from "vitest"
import type { Service } from "../../../../core/model/service.ts"
import type { Task } from "../../../../core/model/task.ts"
import type { Applied } from "../../../../core/store/change.ts"
import { AddressSpace } from "../../../../scheduler/allocator/address-space.ts"
import { Orchestrator } from "../../../../scheduler/orchestrator/orchestrator.ts"
import { Reaper } from "../../../../scheduler/orchestrator/reaper.ts"
import { DelayedStarts } from "../../../../scheduler/orchestrator/starts.ts"
import { filters } from "../../../../scheduler/placement/filters.ts"
import { setDesiredState } from "../../../../scheduler/tasks.ts"
import { type ClusterPlan, drawPlan } from "../../../../sim/chaos/cluster/plan.ts"
import { runPlan } from "../../../../sim/chaos/cluster/run.ts"
import { goodConditions } from "../../../../sim/network/conditions.ts"
import { findSeed } from "../../../support/likely-seeds.ts"

/** The bug that is switched on in the functions replaced below, and how they are replaced. */
const { planted, withBug } = vi.hoisted(() => {
  const planted = { bug: "" }
  const withBug =
    <Args extends Array<unknown>, Result>(
      bug: string,
      right: (...args: Args) => Result,
      wrong: (...args: NoInfer<Args>) => NoInfer<Result>,
    ): ((...args: Args) => Result) =>
    (...args) =>
      planted.bug === bug ? wrong(...args) : right(...args)
  return { planted, withBug }
})

vi.mock(import("../../../../scheduler/orchestrator/restart-policy.ts"), async (load) => {
  const { restartDelayOf, mayRestart } = await load()
  return {
    restartDelayOf: withBug("restarts at once", restartDelayOf, () => 0),
    mayRestart: withBug("restarts for ever", mayRestart, () => true),
  }
})

vi.mock(import("../../../../scheduler/orchestrator/nodes.ts"), async (load) => {
  const module = await load()
  return { ...module, mustGiveUpTasks: withBug("tasks of lost nodes are left", module.mustGiveUpTasks, () => false) }
})

vi.mock(import("../../../../scheduler/orchestrator/update/config.ts"), async (load) => {
  const { updateSettingsOf } = await load()
  return {
    updateSettingsOf: (service: Service) => {
      const rollout = updateSettingsOf(service)
      if (planted.bug === "all slots at once") return { ...rollout, parallelism: 0 }
      if (planted.bug === "no delay between slots") return { ...rollout, delay: 0 }
      if (planted.bug === "continues after failures") return { ...rollout, failureAction: "continue" as const }
      return rollout
    },
  }
})

vi.mock(import("../../../../scheduler/orchestrator/update/dirty.ts"), async (load) => {
  const module = await load()
  const firstSeen = new Map<string, string>()
  /** Every task from before the last change of the service's spec, even if that was only the number of replicas. */
  const isOld = ({ ID, Spec, UpdatedAt }: Service, task: Task) => {
    const key = `${ID} ${JSON.stringify(Spec)}`
    const changedAt = firstSeen.get(key) ?? UpdatedAt
    firstSeen.set(key, changedAt)
    return task.CreatedAt < changedAt
  }
  const bug = "an update replaces healthy tasks"
  return {
    ...module,
    isTaskDirty: withBug(
      bug,
      module.isTaskDirty,
      (reader, service, task) => isOld(service, task) || module.isTaskDirty(reader, service, task),
    ),
    isSlotDirty: withBug(
      bug,
      module.isSlotDirty,
      (reader, service, slot) => isOld(service, slot[0]) || module.isSlotDirty(reader, service, slot),
    ),
  }
})

vi.mock(import("../../../../scheduler/orchestrator/update/resume.ts"), async (load) => {
  const module = await load()
  return {
    ...module,
    slotsInProgress: withBug("a new leader forgets what was begun", module.slotsInProgress, function* () {
      yield
      return module.noneInProgress
    }),
  }
})

vi.mock(import("../../../../nodes/manager/dispatcher/task-status.ts"), async (load) => {
  const { applyReport, isProgress } = await load()
  return {
    applyReport: withBug("late reports count", applyReport, (tx, nodeId, taskId, Status) => {
      const task = tx.get("tasks", taskId)
      if (task?.NodeID === nodeId) tx.update("tasks", { ...task, Status })
    }),
    isProgress: withBug("late reports count", isProgress, () => true),
  }
})

afterEach(() => {
  planted.bug = ""
  vi.restoreAllMocks()
})

const seeds_max = 1_000

/** Plays seeds until the bug is found; says by which checker. DRYDOCK_TABLE=1 prints the seed of each bug. */
function find(bug: string, planOf: (seed: number) => ClusterPlan = drawPlan): string | undefined {
  planted.bug = bug
  let kind: string | undefined
  const found = findSeed(seeds_max, (seed) => {
    kind = runPlan(planOf(seed)).failure?.kind
    return kind !== undefined
  })
  if (process.env.DRYDOCK_TABLE) console.log(`| ${bug} | ${found} (${kind}) |`)
  return kind
}

/** Updates during which managers crash and come back, and nothing else happens. */
function updatesWithoutLeaders(seed: number): ClusterPlan {
  const plan = drawPlan(seed)
  const kinds = ["create", "update", "crash", "start"] as const
  const steps = plan.steps.map((step, i) => ({ ...step, act: { ...step.act, kind: kinds[i % 4] ?? "create" } }))
  return { ...plan, managers: 3, network: goodConditions, steps }
}

const filterOf = (name: string) => {
  const filter = filters.find((each) => each.name === name)
  if (!filter) throw new Error(`no filter ${name}`)
  return filter
}

/** The orchestrator gets to see only such changes. */
function seeing(shown: (change: Applied) => boolean): void {
  const { turn } = Orchestrator.prototype
  vi.spyOn(Orchestrator.prototype, "turn").mockImplementation(function (this: Orchestrator, given) {
    return turn.call(this, { ...given, changes: given.changes.filter(shown) })
  })
}

describe("a bug planted in orchestration is found by its checker", () => {
  it("tasks that are assigned to nodes which are drained, paused or down (moby#42295)", () => {
    vi.spyOn(filterOf("ready"), "check").mockReturnValue(true)
    expect(find("any node is ready")).toBe("eligible node")
  })

  it("reservations that are ignored", () => {
    vi.spyOn(filterOf("resources"), "check").mockReturnValue(true)
    expect(find("reservations do not count")).toBe("within capacity")
  })

  it("host ports that are given out twice", () => {
    vi.spyOn(filterOf("host port"), "check").mockReturnValue(true)
    expect(find("host ports do not count")).toBe("within capacity")
  })

  it("constraints that are ignored", () => {
    vi.spyOn(filterOf("constraint"), "check").mockReturnValue(true)
    expect(find("constraints do not count")).toBe("eligible node")
  })

  it("a limit of replicas on a node that is not kept", () => {
    vi.spyOn(filterOf("max replicas"), "check").mockReturnValue(true)
    expect(find("replicas on a node are not limited")).toBe("within capacity")
  })

  it("restarts without their delay", () => {
    expect(find("restarts at once")).toBe("restart policy")
  })

  it("restarts beyond the attempts, or against the condition", () => {
    expect(find("restarts for ever")).toBe("restart policy")
  })

  it("a new task that does not wait for the end of the old one", () => {
    vi.spyOn(DelayedStarts.prototype, "add").mockImplementation((tx, _, task) =>
      setDesiredState(tx, task.ID, "running"),
    )
    expect(find("starts beside the old one")).toMatch(/stop first|restart policy/)
  })

  it("an update that takes all slots at once", () => {
    expect(find("all slots at once")).toBe("update pace")
  })

  it("an update that does not wait between slots", () => {
    expect(find("no delay between slots")).toBe("update pace")
  })

  it("an update that replaces tasks which are up to date (moby#43081)", () => {
    expect(find("an update replaces healthy tasks")).toBe("left alone")
  })

  it("a new leader that updates further slots while others are still updating (moby#37165)", () => {
    expect(find("a new leader forgets what was begun", updatesWithoutLeaders)).toBe("update pace")
  })

  it("tasks of a lost node that are not replaced", () => {
    expect(find("tasks of lost nodes are left")).toBeTypeOf("string")
  })

  it("a new leader that allocates addresses which are in use (moby#37338)", () => {
    vi.spyOn(AddressSpace.prototype, "claim").mockReturnValue()
    expect(find("used addresses are forgotten")).toBe("allocated once")
  })

  it("a late report that moves a task's state backwards", () => {
    expect(find("late reports count")).toBe("forward only")
  })

  it("tasks of a removed service that are forgotten", () => {
    seeing((change) => change.table !== "services" || change.after !== undefined)
    expect(find("removals are forgotten")).toBe("placed for good")
  })

  it("a history that grows for ever", () => {
    vi.spyOn(Reaper.prototype, "turn").mockImplementation(function* () {})
    expect(find("nothing is reaped")).toBe("eventually")
  })

  it("services that are not reconciled when they change", () => {
    seeing((change) => change.table !== "services" || !change.before || !change.after)
    expect(find("scaling is forgotten")).toBeTypeOf("string")
  })
})
