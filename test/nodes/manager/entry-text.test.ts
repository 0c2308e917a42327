import { expect, it } from "vitest"
import { encodeChangeSet } from "../../../core/store/change.ts"
import { storeFormat } from "../../../core/store/migrations.ts"
import { ClusterStore } from "../../../core/store/store.ts"
import { describeEntry } from "../../../nodes/manager/entry-text.ts"
import { memberView } from "../../../nodes/manager/member-status.ts"
import { Cluster } from "../../../sim/index.ts"

it("an entry in a later release's format is described as 'newer release' instead of failing", () => {
  const data = new TextEncoder().encode(JSON.stringify({ format: storeFormat + 1, changes: [] }))
  expect(describeEntry({ index: 2, term: 1, kind: "command", data }, new ClusterStore()).text).toBe("newer release")
})

it("an entry that changes only a volume's record says so", () => {
  const data = encodeChangeSet([{ op: "delete", table: "volumes", id: "data" }])
  const texts = describeEntry({ index: 2, term: 1, kind: "command", data }, new ClusterStore())
  expect(texts).toEqual({ text: "volume", summary: "record the state of a volume" })
})

it("a manager's log is described the same whether or not somebody looked before its entries were applied", () => {
  const logAfter = (isWatched: boolean) => {
    const cluster = new Cluster({ seed: 1, managers: 3, workers: 0 })
    const views = () =>
      cluster.world.managers.flatMap(({ manager }) => (manager ? [memberView(manager, cluster.now).log] : []))
    const spec = { Name: "web", TaskTemplate: { ContainerSpec: { Image: "nginx" } } }
    cluster.apply({ type: "request", host: "manager1", request: { op: "service.create", spec } })
    for (let ms = 0; ms < 100; ms++) {
      if (isWatched) views()
      cluster.run(1)
    }
    return views()
  }
  expect(JSON.stringify(logAfter(false))).toContain("web.1 assigned")
  expect(logAfter(true)).toEqual(logAfter(false))
})

it("an entry names what it changed of a node", () => {
  const cluster = new Cluster({ seed: 1, managers: 1, workers: 1 })
  const entriesOf = (act: () => unknown) => {
    const log = () =>
      cluster.world.managers.flatMap(({ manager }) => (manager ? [memberView(manager, cluster.now)] : []))[0]
    const before = log()?.lastIndex ?? 0
    act()
    cluster.converge()
    return log()?.log?.filter(({ index }) => index > before) ?? []
  }
  for (const [act, text, summary] of [
    [() => cluster.promote("worker1"), "worker1 promoted", "worker1 was promoted to manager"],
    [() => cluster.demote("worker1"), "worker1 demoted", "worker1 was demoted to worker"],
    [() => cluster.pause("worker1"), "worker1 pause", "worker1 was paused"],
    [() => cluster.activate("worker1"), "worker1 active", "worker1 was set to active"],
  ] as const) {
    const entries = entriesOf(act)
    expect(entries[0]).toMatchObject({ text, summary })
    expect(JSON.stringify(entries)).not.toContain("is ready")
  }
})
