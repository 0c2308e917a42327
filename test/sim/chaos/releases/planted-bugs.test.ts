import * as Result from "effect/Result"
import { afterEach, describe, expect, it, vi } from "vitest"
import { Liveness } from "../../../../nodes/manager/dispatcher/liveness.ts"
import { RequestForwarder } from "../../../../nodes/manager/request-forwarder.ts"
import * as requests from "../../../../nodes/manager/requests.ts"
import { Examiner } from "../../../../nodes/manager/stacks/examiner.ts"
import * as migrations from "../../../../nodes/manager/stacks/migrations.ts"
import * as release from "../../../../nodes/manager/stacks/release.ts"
import * as rollback from "../../../../nodes/manager/stacks/rollback.ts"
import { ReleaseSupervisor } from "../../../../nodes/manager/stacks/supervisor.ts"
import * as steps from "../../../../nodes/manager/stacks/take-step.ts"
import * as revisions from "../../../../scheduler/orchestrator/revisions.ts"
import * as tasks from "../../../../scheduler/tasks.ts"
import * as binding from "../../../../scheduler/volumes/binding.ts"
import * as ownCopies from "../../../../scheduler/volumes/own-copies.ts"
import { type Change, crashPoints, runWithCrash } from "./crash-points.ts"
import { deploy, lostAnswer, play, rollBack } from "./schedules.ts"

afterEach(() => vi.restoreAllMocks())

function skipUpdatesOfWeb(): void {
  const { takeStep } = steps
  vi.spyOn(steps, "takeStep").mockImplementation((context, step) =>
    step.Action === "update" && step.Name === "shop_web" ? Result.succeed([]) : takeStep(context, step),
  )
}

describe("the invariants find", () => {
  it("containers that outlive their service", () => {
    vi.spyOn(tasks, "stopTask").mockImplementation(() => {})
    expect(play({ do: "remove-service", service: "shop_web", wait_ms: 0 }).failure?.what).toContain("removed service")
  })

  it("revisions that outlive their service", () => {
    vi.spyOn(revisions, "deleteRevisions").mockReturnValue()
    const steps = (["force-update", "remove-service"] as const).map((name) => ({
      do: name,
      service: "shop_web",
      wait_ms: 1_000,
    }))
    expect(play(...steps).failure?.what).toContain("keeps the revision")
  })

  it("a forwarded write that is executed twice", () => {
    const { executeOnce } = requests
    let count = 0
    vi.spyOn(requests, "executeOnce").mockImplementation((context, pending) =>
      executeOnce(context, { ...pending, id: `${count++}` }),
    )
    expect(play(...lostAnswer).failure?.kind).toBe("executed once")
  })

  it("a write that is acknowledged and dropped", () => {
    const { executeOnce } = requests
    vi.spyOn(requests, "executeOnce").mockImplementation(function* (context, pending) {
      return pending.request.op === "node.update" ? Result.succeed(null) : yield* executeOnce(context, pending)
    })
    expect(play({ do: "drain", host: "worker1", wait_ms: 0 }).failure?.kind).toBe("requests take effect")
  })

  it("a request that never reaches the next leader", () => {
    const { setLeader } = RequestForwarder.prototype
    vi.spyOn(RequestForwarder.prototype, "setLeader").mockImplementation(function (this: RequestForwarder, ...args) {
      this.take(() => true)
      return setLeader.apply(this, args)
    })
    const drains = ["manager1", "manager2", "manager3"].map(
      (at) => ({ do: "drain", host: "worker1", at, wait_ms: 0 }) as const,
    )
    expect(play({ do: "crash", host: "leader", wait_ms: 0 }, ...drains).failure?.kind).toBe("requests are answered")
  })

  it("a leader that takes a punctual node for overdue", () => {
    let avoided: string | undefined
    vi.spyOn(Liveness.prototype, "isOverdue").mockImplementation((_, nodeId) => {
      avoided ??= nodeId
      return nodeId === avoided
    })
    expect(play({ do: "scale", service: "shop_web", replicas: 6, wait_ms: 0 }).failure?.kind).toBe("replicas spread")
  })

  it("a release that leaves a service out", () => {
    skipUpdatesOfWeb()
    expect(play(deploy(1)).failure?.what).toContain("which no accepted deploy has asked for")
  })

  it("a rollback that goes back too far", () => {
    const { rollbackTarget } = rollback
    vi.spyOn(rollback, "rollbackTarget").mockImplementation((reader, stack) => rollbackTarget(reader, stack, 1))
    expect(play(deploy(1), deploy(2), rollBack).failure?.what).toContain("release 2 is good and newer")
  })

  it("a release that counts as good before it runs", () => {
    const { examine } = Examiner.prototype
    vi.spyOn(Examiner.prototype, "examine").mockImplementation(function* (this: Examiner, ...args) {
      return { ...(yield* examine.apply(this, args)), undecided: [] }
    })
    expect(play(deploy(1)).failure?.kind).toBe("good releases ran")
  })

  it("a broken release that is undone although its deploy has not asked for that", () => {
    const original = release.release
    vi.spyOn(release, "release").mockImplementation((context, request) => original(context, { ...request, undo: true }))
    expect(play({ ...deploy(1), broken: "shop_web" }).failure?.what).toContain("has not asked for that")
  })

  it("a broken release that is never undone", () => {
    vi.spyOn(release, "undoRelease").mockImplementation(function* () {})
    expect(play({ ...deploy(1), broken: "shop_web", undo: true }).failure?.what).toContain("has not been undone")
  })
})

describe("crashes at every entry find", () => {
  const search = (change: Change) => () => {
    for (const point of crashPoints(change)) runWithCrash(change, point)
  }

  it("a mixed release", () => {
    skipUpdatesOfWeb()
    expect(search("release")).toThrow("the engines run shop_db 2, shop_web 1")
  })

  it("a database that loses its volume in the release", () => {
    const { takeStep } = steps
    vi.spyOn(steps, "takeStep").mockImplementation((context, step) => {
      const renamed: typeof step = JSON.parse(JSON.stringify(step).replaceAll("shop_data", "shop_other"))
      return takeStep(context, step.Action === "update" ? renamed : step)
    })
    expect(search("release")).toThrow("confirmed rows are lost")
  })

  it("a database that is placed away from its volume again and again", () => {
    vi.spyOn(binding, "boundVolumes").mockReturnValue([])
    expect(search("release")).toThrow("but has written volume")
    // Without the scheduler's own assertion, the search finds it by its effect.
    vi.spyOn(ownCopies, "startsOnItsCopy").mockReturnValue(true)
    expect(search("release")).toThrow("the leader does not stop writing")
  })

  it("a rollback that runs a migration again", () => {
    vi.spyOn(migrations, "skipRun").mockReturnValue()
    expect(search("rollback")).toThrow("these migrations have run: 1,1,2")
  })

  it("a new leader that does not take a release over", () => {
    const { observe } = ReleaseSupervisor.prototype
    const founders = new WeakSet<ReleaseSupervisor>()
    vi.spyOn(ReleaseSupervisor.prototype, "observe").mockImplementation(function* (this: ReleaseSupervisor, tx, now) {
      if (tx.count("releases") === 0) founders.add(this)
      if (founders.has(this)) yield* observe.call(this, tx, now)
    })
    expect(search("release")).toThrow("does not end on a good release")
  })
})
