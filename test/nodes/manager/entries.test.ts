import { describe, expect, it } from "vitest"
import type { Task, TaskState } from "../../../core/model/task.ts"
import type { Change, ChangeSet } from "../../../core/store/change.ts"
import { ClusterStore } from "../../../core/store/store.ts"
import { complete } from "../../../core/work.ts"
import { entriesOf } from "../../../nodes/manager/entries.ts"
import { admitted } from "../admitted.ts"

const time = "2026-01-01T00:00:00Z"

const task = (ID: string, Slot: number, State: TaskState, NodeID?: string): Task => ({
  ID,
  Version: { Index: 1 },
  CreatedAt: time,
  UpdatedAt: time,
  ServiceID: "web",
  SpecVersion: { Index: 1 },
  Slot,
  Status: { Timestamp: time, State },
  DesiredState: "running",
  ...(NodeID && { NodeID }),
})

const put = (object: Task): Change => ({ op: "put", table: "tasks", object })

function storeWith(...tasks: ReadonlyArray<Task>): ClusterStore {
  const store = new ClusterStore()
  store.apply(tasks.map(put), 1)
  return store
}

const idOf = (change: Change): string => (change.op === "put" ? change.object.ID : change.id)
const split = (store: ClusterStore, changes: ChangeSet, most: number) =>
  complete(entriesOf(store, changes, [], { changes_max: most, bytes_max: 1e9 })).map((entry) => entry.map(idOf))

describe("the entries of a cycle", () => {
  it("begin with the tasks that were rejected, which a new leader would not look for", () => {
    const store = storeWith(task("a", 1, "running", "n1"), task("b", 2, "running", "n1"))
    const changes = [task("d", 4, "pending"), task("a", 1, "rejected", "n1"), task("b", 2, "rejected", "n1")].map(put)
    expect(split(store, changes, 1)).toEqual([["a", "b"], ["d"]])
  })

  it("divide the nodes that a new leader only marks as unknown, and keep other changes of nodes together", () => {
    const store = new ClusterStore()
    const setUp = store.begin(0)
    for (const id of ["a", "b", "c", "d", "e"]) setUp.create("nodes", admitted(id, "worker"))
    store.apply(setUp.changeSet(), 1)
    const tx = store.begin(1)
    for (const node of store.all("nodes")) {
      const Spec = node.ID < "c" ? { ...node.Spec, Availability: "drain" as const } : node.Spec
      tx.update("nodes", { ...node, Spec, Status: { State: "unknown", Message: "new leader" } })
    }
    expect(split(store, tx.changeSet(), 1)).toEqual([["a", "b"], ["c"], ["d"], ["e"]])
  })

  it("stay small when all slots get a new task while the old ones still run, or are only reaped", () => {
    const slots = [1, 2, 3, 4]
    const old = slots.map((slot) => task(`old${slot}`, slot, "running", `n${slot}`))
    const store = storeWith(...old, ...slots.map((slot) => task(`dead${slot}`, slot, "failed", `n${slot}`)))
    const changes: ChangeSet = [
      ...old.map((one) => put({ ...one, DesiredState: "shutdown" })),
      ...slots.map((slot) => put(task(`new${slot}`, slot, "assigned", `n${(slot % 4) + 1}`))),
      ...slots.map((slot) => ({ op: "delete", table: "tasks", id: `dead${slot}` }) as const),
    ]
    expect(split(store, changes, 3)).toEqual(slots.map((slot) => [`old${slot}`, `new${slot}`, `dead${slot}`]))
  })

  it("are a single entry if the changes fit, in their order, and none if nothing changed", () => {
    const changes = [put(task("b", 2, "new")), put(task("a", 1, "new"))]
    expect(split(new ClusterStore(), changes, 2)).toEqual([["b", "a"]])
    expect(split(new ClusterStore(), [], 2)).toEqual([])
  })

  it("put objects other than tasks first, and the deletion of unused specs last", () => {
    const changes: ChangeSet = [
      { op: "delete", table: "specs", id: "web.1" },
      put(task("a", 1, "new")),
      { op: "delete", table: "services", id: "web" },
      put(task("b", 2, "new")),
    ]
    expect(split(new ClusterStore(), changes, 2)).toEqual([["web"], ["a", "b"], ["web.1"]])
  })

  it("keep together what happens to one slot", () => {
    const store = storeWith(task("old1", 1, "running", "n1"), task("old2", 2, "running", "n2"))
    const changes = [
      put(task("old1", 1, "failed", "n1")),
      put(task("old2", 2, "failed", "n2")),
      put(task("new1", 1, "assigned", "n3")),
      put(task("new2", 2, "assigned", "n4")),
    ]
    expect(split(store, changes, 3)).toEqual([
      ["old1", "new1"],
      ["old2", "new2"],
    ])
  })

  it("release a node's reservation before another task takes it", () => {
    const store = storeWith(task("old", 1, "running", "n1"), task("waits", 2, "pending"))
    const changes = [put(task("waits", 2, "assigned", "n1")), put(task("old", 1, "failed", "n1"))]
    expect(split(store, changes, 1)).toEqual([["old"], ["waits"]])
  })

  it("treat a task that is pending on its node, as for a global service, as having no reservation yet", () => {
    const store = storeWith(task("old", 1, "running", "n1"), task("waits", 2, "pending", "n1"))
    const changes = [
      put(task("waits", 2, "assigned", "n1")),
      put(task("old", 1, "failed", "n1")),
      put(task("new", 1, "assigned", "n2")),
    ]
    expect(split(store, changes, 2)).toEqual([["old", "new"], ["waits"]])
  })

  it("keep slots together that take each other's reservations, even beyond the size limit", () => {
    const store = storeWith(
      task("old1", 1, "running", "n1"),
      task("old2", 2, "running", "n2"),
      task("old3", 3, "running", "n3"),
    )
    const changes = [
      put(task("old1", 1, "failed", "n1")),
      put(task("old2", 2, "failed", "n2")),
      put(task("old3", 3, "failed", "n3")),
      put(task("new1", 1, "assigned", "n2")),
      put(task("new2", 2, "assigned", "n1")),
      put(task("new3", 3, "assigned", "n4")),
    ]
    expect(split(store, changes, 2)).toEqual([
      ["old1", "new1", "old2", "new2"],
      ["old3", "new3"],
    ])
  })

  it("split by size: requests first and undivided, then nodes, then tasks", () => {
    const text = "x".repeat(1000)
    const node = (ID: string): Change =>
      ({ op: "put", table: "nodes", object: { ID, Status: { State: "ready", Message: text } } }) as unknown as Change
    const config = (ID: string): Change =>
      ({ op: "put", table: "configs", object: { ID, Spec: { Name: ID, Data: text } } }) as unknown as Change
    const failed = (ID: string, Slot: number): Change =>
      put({ ...task(ID, Slot, "failed", "n1"), Status: { Timestamp: time, State: "failed", Err: text } })
    const changes = [node("n1"), failed("a", 1), config("c1"), node("n2"), failed("b", 2), config("c2"), config("c3")]
    const requested = ["c1", "c2", "c3"].map(
      (id) => ({ table: "configs", id, before: undefined, after: undefined }) as const,
    )
    const entries = complete(entriesOf(new ClusterStore(), changes, requested, { changes_max: 100, bytes_max: 2500 }))
    expect(entries.map((entry) => entry.map(idOf))).toEqual([["c1", "c2", "c3"], ["n1", "n2"], ["a"], ["b"]])
  })
})
