import { expect, it } from "vitest"
import { Progress } from "../../../scheduler/plan/progress.ts"

const task = (more: object) => ({
  ServiceID: "s",
  Slot: 1,
  SpecVersion: { Index: 1 },
  Status: { State: "new" },
  ...more,
})

it.each<readonly [string, boolean, (cycle: number) => object]>([
  ["changes one service after another", false, (i) => ({ table: "services", id: `s${i}`, after: {} })],
  ["fills one slot after another", false, (i) => ({ table: "tasks", id: `t${i}`, after: task({ Slot: i }) })],
  ["moves one volume after another", false, (i) => ({ table: "volumes", id: `v${i}`, after: {} })],
  ["rewrites one service", true, () => ({ table: "services", id: "s", after: {} })],
  ["replaces the task of one slot again and again", true, (i) => ({ table: "tasks", id: `t${i}`, after: task({}) })],
  ["only creates other objects", true, (i) => ({ table: "specs", id: `x${i}`, after: {} })],
])("a dry run that %s is going in circles: %s", (_, isStalled, changeOf) => {
  const progress = new Progress()
  const verdicts = Array.from({ length: 300 }, (_, cycle) => {
    progress.note(changeOf(cycle) as never)
    return progress.isStalled(0)
  })
  expect(verdicts.at(-1)).toBe(isStalled)
})
