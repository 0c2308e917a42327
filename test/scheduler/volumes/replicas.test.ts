// Which replica has a volume's data, and where each finds its own.

import { describe, expect, it } from "vitest"
import type { Task } from "../../../core/model/task.ts"
import { holdsData, preferredNodes } from "../../../scheduler/volumes/preference.ts"
import { liveUsers } from "../../../scheduler/volumes/users.ts"
import { StackWorld } from "../../nodes/manager/stacks/stack-world.ts"
import { protectedVolume, recorded } from "./volume.ts"

const db = (replicas: number) => ({ db: { image: "app:1", volumes: ["data:/data"], deploy: { replicas } } })
const placesOf = (world: StackWorld) => world.runningOf("db").map(({ Slot, NodeID }) => `${Slot} ${NodeID}`)

describe("two replicas that mount one name", () => {
  const world = new StackWorld().deployStack(db(2)).after(1)
  const tasks = world.runningOf("db") as [Task, Task]
  const [user] = recorded(world, {}).read().Users
  const ownedBy = (OwnSlot: number) => ({ ...protectedVolume, Users: [{ ...user, OwnSlot }] }) as never

  it("each prefer the node on which they last ran", () => {
    expect(tasks.map((task) => preferredNodes(world.store, task, new Map()))).toMatchObject(
      tasks.map(({ NodeID }) => [{ nodeId: NodeID, isShared: true }]),
    )
  })

  it.each([
    ["the one at its home, if the volume is not protected", { Home: tasks[1].NodeID }, [false, true]],
    ["the slot that had it first, if it is protected", ownedBy(2), [false, true]],
  ])("have the data in %s", (_, fields, expected) => {
    const { tx } = recorded(world, fields)
    expect(tasks.map((task) => holdsData(tx, task))).toEqual(expected)
  })

  it.each([
    [2, 2],
    [3, 1],
  ])("leave a protected volume of slot %i to slot %i", (OwnSlot, slot) => {
    const { tx, read } = recorded(world, ownedBy(OwnSlot))
    expect(liveUsers(tx, read())[0]?.slot).toBe(slot)
  })
})

it("scaling down keeps the replica on the node with the data, although its slot is the higher one", () => {
  const world = new StackWorld().deployStack(db(2)).after(1)
  const [, second] = world.runningOf("db")
  world.commit((tx) => {
    for (const record of [...tx.all("volumes")]) tx.update("volumes", { ...record, Home: second?.NodeID })
  })
  expect(placesOf(world.setReplicas("db", 1).after(5))).toEqual([`2 ${second?.NodeID}`])
})
