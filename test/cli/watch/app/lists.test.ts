import { describe, expect, it } from "vitest"
import { itemsOf } from "../../../../cli/watch/app/items.ts"
import { measurableTasks } from "../../../../cli/watch/app/lists.ts"
import { reduce } from "../../../../cli/watch/app/reduce.ts"
import { render } from "../../../../cli/watch/app/render.ts"
import { opening, type State } from "../../../../cli/watch/app/state.ts"
import { plainText } from "../../../../cli/watch/text.ts"
import type { ContainerUsage } from "../../../../nodes/protocol/usage.ts"
import { service, task, votingApp } from "../fixture.ts"
import { press } from "./screen.ts"

const open = (changes = {}, columns = 80): State =>
  opening({ size: { columns, rows: 24 }, unicode: true, status: votingApp({ problems: [], ...changes }) })

const screenOf = (state: State): string => render(state).map(plainText).join("\n")

/** The tasks of the only service. */
const taskList = (tasks: ReadonlyArray<unknown>): State =>
  press(open({ services: [service("web", "nginx", { replicas: tasks.length })], tasks }, 120), ["3", "enter"])

describe("two long names that differ only at their end", () => {
  const names = ["eu", "us"].map((region) => `production-payments-platform_notification-dispatcher-${region}`)
  const cluster = { services: names.map((name) => service(name, "nginx")), tasks: [] }

  it.each(["1", "3"])("are whole on a wide screen, and differ on a narrow one, in view %s", (view) => {
    for (const name of names) expect(screenOf(press(open(cluster, 160), [view]))).toContain(name)
    expect(screenOf(press(open(cluster, 80), [view]))).toMatch(/dispatcher-eu .*dispatcher-us /s)
  })
})

describe("the key f", () => {
  const nodesOf = (state: State) => itemsOf(state).flatMap((item) => (item.type === "node" ? item.node.name : []))

  it("shows only the faulty rows, and then all again", () => {
    expect(nodesOf(press(open(), ["f"]))).toEqual(["manager3", "worker2", "worker3"])
    expect(nodesOf(press(open(), ["f", "f"]))).toHaveLength(6)
  })

  it("is not offered for rows without a state, and hides none of them", () => {
    const events = press(open(), ["4"])
    expect(screenOf(events)).not.toContain("f faulty")
    expect(itemsOf(press(events, ["f"]))).toEqual(itemsOf(events))
  })
})

describe("a list of tasks", () => {
  it("measures only the running tasks that are on the screen", () => {
    const slots = Array.from({ length: 100 }, (_, i) => i + 1)
    const list = taskList(slots.map((slot) => task("web", slot, "worker1", slot === 2 ? "preparing" : "running")))
    for (const state of [list, press(list, ["G"])]) {
      const shown = [...screenOf(state).matchAll(/web\.(\d+) .*running +running/g)].map(([, slot]) => Number(slot))
      expect(shown.length).toBeGreaterThan(10)
      expect(measurableTasks(state).map(({ Slot }) => Slot)).toEqual(shown)
    }
    expect(measurableTasks(open())).toEqual([])
  })

  it("shows the CPU and memory of a task", () => {
    const running = task("web", 1, "worker1", "running")
    const list = taskList([{ ...running, Status: { ...running.Status, ContainerStatus: { ContainerID: "c1" } } }])
    const containers = [{ ID: "c1", CPUPercent: 41.6, MemoryBytes: 64 * 2 ** 20 } as ContainerUsage]
    const { state } = reduce(list, { type: "measured", nodeId: "node-worker1", containers })
    expect(screenOf(state)).toMatch(/web\.1 .* 42% +64M/)
  })

  it("counts the time of a lost task from the crash of its host", () => {
    expect(screenOf(taskList([task("web", 1, "worker3", "running")]))).toMatch(/web\.1 .*lost +30s/)
  })
})
