import * as Result from "effect/Result"
import { afterEach, describe, expect, it, vi } from "vitest"
import { assert } from "../../../core/assert.ts"
import { InvariantViolation } from "../../../core/errors.ts"
import type { ServiceSpec } from "../../../core/model/service.ts"
import { namespaceLabel } from "../../../core/model/stack.ts"
import { checkInvariant, isolatedCall, unstoppableCall } from "../../../core/store/assertions.ts"
import type { Applied } from "../../../core/store/change.ts"
import { ClusterStore } from "../../../core/store/store.ts"
import { Transaction } from "../../../core/store/transaction.ts"
import { complete } from "../../../core/work.ts"
import { diagnose } from "../../../nodes/diagnosis/diagnose.ts"
import type { ControlRequest } from "../../../nodes/manager/controlapi/request.ts"
import { Dispatcher } from "../../../nodes/manager/dispatcher/dispatcher.ts"
import { DependencyWaiter } from "../../../scheduler/dependencies/waiter.ts"
import { Reaper } from "../../../scheduler/orchestrator/reaper.ts"
import { endMove } from "../../../scheduler/volumes/records.ts"
import { LoneManager } from "./lone-manager.ts"
import { StackWorld } from "./stacks/stack-world.ts"

afterEach(() => void vi.restoreAllMocks())

const realManager = () => new LoneManager({ logAssertion: () => {} })

const web = (Image: string) => ({
  Name: "shop_web",
  Labels: { [namespaceLabel]: "shop" },
  TaskTemplate: { ContainerSpec: { Image } },
})
const stackOf = (spec: ServiceSpec) => ({
  Name: "shop",
  Networks: [],
  ExternalNetworks: [],
  Secrets: [],
  Configs: [],
  Services: [spec],
})
const create: ControlRequest = { op: "service.create", spec: web("web:1") }

const problemsOf = ({ manager, now }: LoneManager, later_ms = 0) =>
  complete(diagnose({ reader: manager.store, now: now + later_ms }))
    .filter(({ Kind }) => Kind === "assertion")
    .map(({ Cause }) => Cause)

function pass(lone: LoneManager, span_ms: number): void {
  const end = lone.now + span_ms
  for (let wakes = 0; (lone.manager.nextWake() ?? end) < end; wakes++) {
    if (wakes > 20_000) expect.unreachable("the leader does not come to rest")
    lone.wake()
  }
  lone.now = Math.max(lone.now, end)
}

const changesSpec = (step: Applied): boolean => step.table === "services" && step.before?.Spec !== step.after?.Spec

/** From now on, each new spec of a service breaks an invariant. */
function breakServices(): void {
  for (const method of ["create", "update"] as const) {
    const write = Transaction.prototype[method]
    vi.spyOn(Transaction.prototype, method).mockImplementation(function (this: Transaction, ...args: Array<unknown>) {
      const before = this.steps.length
      const written = Reflect.apply(write, this, args)
      checkInvariant(this, !this.steps.slice(before).some(changesSpec), "a service is wrong")
      return written
    })
  }
}

const breakLoop = (loop: typeof Reaper | typeof DependencyWaiter) =>
  vi.spyOn(loop.prototype, "turn").mockImplementation(function* ({ tx }) {
    tx.create("secrets", { ID: "half done", Spec: { Name: "half done" } })
    yield
    assert(false, "it is wrong")
  })

describe("a failed assertion", () => {
  it("ends the step of a simulated manager", () => {
    breakServices()
    expect(() => new LoneManager().ask(create)).toThrow(InvariantViolation)
  })

  it("makes a real manager refuse the request, and is a problem for a day", () => {
    const lone = realManager()
    breakServices()
    expect(lone.ask(create)).toMatchObject({ failure: { status: 500, message: expect.stringContaining("assertion") } })
    expect(lone.manager.store.count("services")).toBe(0)

    expect(problemsOf(lone)).toEqual(["an assertion has failed for the request service.create: a service is wrong"])
    expect(problemsOf(lone, 86_400_000)).toEqual([])
  })

  it("does not stop a rollback, but is reported", () => {
    const lone = realManager()
    const update = (rollback: boolean) => {
      const version = [...lone.manager.store.all("services")][0]?.Version.Index ?? 0
      return lone.ask({ op: "service.update", name: "shop_web", version, spec: web("web:2"), rollback })
    }
    lone.ask(create)
    update(false)
    breakServices()

    expect(Result.isSuccess(update(true))).toBe(true)
    expect([...lone.manager.store.all("services")]).toMatchObject([{ Spec: web("web:1") }])
    expect(problemsOf(lone)).toHaveLength(1)
  })

  it("in a stack's deploy appears in its why", () => {
    const lone = realManager()
    lone.ask(create)
    breakServices()
    expect(Result.isFailure(lone.ask({ op: "stack.deploy", stack: stackOf(web("web:2")) }))).toBe(true)
    expect(lone.ask({ op: "why", name: "shop" })).toMatchObject({
      success: { Problems: expect.arrayContaining([expect.objectContaining({ Kind: "assertion" })]) },
    })
  })

  it.each([
    ["cancelled", undefined],
    ["failed", "copying"],
  ] as const)("at the end of a move that is %s leaves it in the state %s", (result, state) => {
    const tx = new ClusterStore().begin(0)
    const noted: Array<string> = []
    tx.assertions = { note: (_, { message }) => noted.push(message) }
    const intent = { From: "a", Reason: "request", StartedAt: tx.timestamp, Failures: 0 } as const
    const Move = { ...intent, ID: "m", State: "copying", To: "b", Volumes: ["data"] } as const
    const record = tx.create("volumes", { ID: "data", Home: "a", Fixed: true, Epoch: 1, Copies: [], Users: [], Move })
    const { update } = tx
    vi.spyOn(tx, "update").mockImplementation((table, object) => {
      checkInvariant(tx, false, "it is wrong")
      return Reflect.apply(update, tx, [table, object])
    })

    isolatedCall(tx, { Kind: "volume", Name: "data" }, () => endMove(tx, record, { Result: result }))
    expect([tx.get("volumes", "data")?.Move?.State, noted]).toEqual([state, ["it is wrong"]])
  })

  it("discards the writes of a control loop, and the other loops go on", () => {
    const lone = realManager()
    const turn = breakLoop(Reaper)
    lone.ask(create)
    pass(lone, 60_000)

    expect(lone.manager.store.count("secrets")).toBe(0)
    expect(lone.manager.store.count("tasks")).toBe(1)
    expect(problemsOf(lone)).toEqual(['an assertion has failed for the control loop "reap": it is wrong'])
    expect(JSON.stringify(lone.ask({ op: "why", name: "shop_web" }))).toContain("it is wrong")
    expect(turn.mock.calls.length).toBeLessThan(10)
  })

  it("in a loop that guards the others makes them wait until it works again", () => {
    const lone = realManager()
    const turn = breakLoop(DependencyWaiter)
    expect(Result.isSuccess(lone.ask(create))).toBe(true)
    expect(lone.manager.store.count("tasks")).toBe(0)

    turn.mockRestore()
    pass(lone, 10_000)
    expect(lone.manager.store.count("tasks")).toBe(1)
  })

  it("in a loop that guards the others lets a rollback roll out", () => {
    const lone = realManager()
    vi.spyOn(DependencyWaiter.prototype, "turn").mockImplementation(function* ({ tx }) {
      yield
      checkInvariant(tx, false, "it is wrong")
    })
    const tasksAfter = (rollback: boolean): number => {
      const version = [...lone.manager.store.all("services")][0]?.Version.Index ?? 0
      lone.ask({ op: "service.update", name: "shop_web", version, spec: web("web:2"), rollback })
      pass(lone, 60_000)
      return lone.manager.store.count("tasks")
    }

    lone.ask(create)
    expect(tasksAfter(false)).toBe(0)
    expect(tasksAfter(true)).toBe(1)
  })

  it("in the verdict on a release, and in a loop, does not stop the automatic rollback", () => {
    const app = (image: string) => ({ web: { image, restart: "always" } })
    const world = new StackWorld().deploy(app("app:1")).after(600).deploy(app("app:crashes")).after(0.5)
    const noted = new Set<string>()
    const { begin } = ClusterStore.prototype
    vi.spyOn(ClusterStore.prototype, "begin").mockImplementation(function (this: ClusterStore, ...args) {
      const tx = begin.apply(this, args)
      tx.assertions = { note: (_, { message }) => noted.add(message) }
      return tx
    })
    const { update } = Transaction.prototype
    vi.spyOn(Transaction.prototype, "update").mockImplementation(function (this: Transaction, table, object) {
      checkInvariant(this, table !== "releases", "a release is wrong")
      return Reflect.apply(update, this, [table, object])
    })
    const { turn } = DependencyWaiter.prototype
    vi.spyOn(DependencyWaiter.prototype, "turn").mockImplementation(function* (this: DependencyWaiter, input) {
      yield* turn.call(this, input)
      checkInvariant(input.tx, false, "a loop is wrong")
    })
    world.after(900)

    expect(world.releases.map(({ Release }) => Release.Outcome?.State)).toEqual(["good", "failed", "good"])
    expect(world.runningOf("web")).toHaveLength(1)
    expect([...noted].sort()).toEqual(["a loop is wrong", "a release is wrong"])
  })

  it("in the store costs a rollback only that write, and a step that can be left out is still discarded", () => {
    const tx = new ClusterStore().begin(0)
    const noted: Array<string> = []
    tx.assertions = { note: (_, { message }) => noted.push(message) }
    const subject = { Kind: "stack", Name: "shop" } as const
    const add = (ID: string, Name: string) => void tx.create("secrets", { ID, Spec: { Name } })

    unstoppableCall(tx, subject, () => {
      add("a", "first")
      isolatedCall(tx, subject, () => {
        add("b", "discarded")
        add("a", "second")
      })
      add("a", "third")
      add("c", "last")
    })
    expect([...tx.all("secrets")].map(({ Spec }) => Spec.Name)).toEqual(["first", "last"])
    expect(noted).toHaveLength(2)
  })

  it("anywhere else discards the cycle, whose requests are then executed again", () => {
    const lone = realManager()
    lone.ask({ op: "swarm.inspect" })
    vi.spyOn(Dispatcher.prototype, "write").mockImplementationOnce(() => {
      throw new InvariantViolation("it is wrong")
    })

    expect(Result.isSuccess(lone.ask(create))).toBe(true)
    expect(lone.manager.store.count("services")).toBe(1)
    expect(problemsOf(lone)).toEqual(["an assertion has failed for a control cycle: it is wrong"])
  })

  it("cannot happen while the log is applied", () => {
    const lone = new LoneManager()
    lone.ask(create)
    breakServices()
    lone.restart()
    expect(lone.ask({ op: "service.inspect", name: "shop_web", insertDefaults: false })).toMatchObject({
      success: { Spec: { Name: "shop_web" } },
    })
  })
})
