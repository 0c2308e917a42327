// Which tasks are replaced, and what a replacement takes over. The restart delay is 5 s.

import { describe, expect, it } from "vitest"
import { runOnceLabel } from "../../../core/model/labels/values/dependencies.ts"
import type { ServiceSpec } from "../../../core/model/service.ts"
import type { Transaction } from "../../../core/store/transaction.ts"
import { database, MovingWorld } from "../volumes/moving-world.ts"
import { globally, job } from "../world.ts"
import { WebWorld } from "./web-world.ts"

type Row = readonly [behaviour: string, expected: string, story: () => WebWorld]

const expectTasks = (_: string, expected: string, story: () => WebWorld): void => expect(story().wanted).toBe(expected)

const web = (spec: Partial<ServiceSpec> = {}, nodes = 2) => new WebWorld(spec, nodes)
const migration = { ...job(1), Labels: { [runOnceLabel]: "true" } }
const startFirst = { UpdateConfig: { Parallelism: 1, Order: "start-first" } } as const

/** Its replacement needs ten minutes to start. */
const handingOver = () => web(startFirst).behave("old", { start: 600_000 }).availability("node1", "drain").after(1)

describe("a task", () => {
  it.each<Row>([
    ["of a job is replaced when its node is lost", "old ready", () => web(job(1)).down("node1").after(1)],
    ["of a migration is not, because it may still run", "old running", () => web(migration).down("node1").after(1)],
    ["of a migration is replaced when it has failed", "old ready", () => web(migration).crash("old").after(1)],
    ["of a job stays when it has completed", "old complete", () => web(job(1)).reports("old", { State: "complete" })],
    [
      "of a global service is replaced when it exits with 0",
      "old ready",
      () => web(globally, 1).reports("old", { State: "complete" }).after(1),
    ],
    [
      "of a global service is not replaced on a paused node",
      "none",
      () => web(globally, 1).availability("node1", "pause").crash("old"),
    ],
    [
      "needs no replacement once its drain is called off",
      "old running",
      () => handingOver().availability("node1", "active"),
    ],
    [
      "that crashes beside the task of an update needs no other",
      "slow starting",
      () => web(startFirst).to("slow").after(1).crash("old").after(1),
    ],
  ])("%s: %s", expectTasks)
})

describe("a new leader", () => {
  function finds(write: (tx: Transaction, world: WebWorld) => void): WebWorld {
    const world = web()
    return world.changeLeader((tx) => write(tx, world)).after(1)
  }

  it.each<Row>([
    [
      "replaces a task that has failed",
      "old ready",
      () =>
        finds((tx, world) =>
          tx.update("tasks", { ...world.taskOf("old"), Status: { Timestamp: tx.timestamp, State: "failed" } }),
        ),
    ],
    [
      "replaces a task whose node is down",
      "old ready",
      () =>
        finds((tx, world) =>
          tx.update("nodes", { ...world.get("node1"), Status: { ...world.get("node1").Status, State: "down" } }),
        ),
    ],
    ["gives the task of an update no restart delay", "new running", () => web().to("new").changeLeader().after(1)],
    [
      "keeps the restart delay in a slot that was updated before",
      "new ready",
      () => web().to("new").after(10).crash("new").changeLeader().after(4),
    ],
    [
      "calls off the handover of a node that is active again",
      "old running",
      () => {
        const world = handingOver()
        const node = world.get("node1")
        return world.changeLeader((tx) =>
          tx.update("nodes", { ...node, Spec: { ...node.Spec, Availability: "active" } }),
        )
      },
    ],
  ])("%s: %s", expectTasks)
})

describe("a replacement", () => {
  const neverHealthy = (world: WebWorld) => world.reports("old", { State: "failed", NeverHealthy: true }).after(6)

  it.each<readonly [string, number | undefined, (world: WebWorld) => WebWorld]>([
    ["counts the starts before it that never became healthy", 2, (world) => neverHealthy(neverHealthy(world))],
    ["counts none after a task that was healthy", undefined, (world) => neverHealthy(world).crash("old")],
    ["counts none of another spec", undefined, (world) => neverHealthy(world.withPrefetch().to("new"))],
  ])("%s", (_, expected, story) => {
    const world = story(web())
    expect(world.tasks(world.web).at(-1)?.FailedStarts).toBe(expected)
  })

  const Volumes = [{ Name: "0a1b", Target: "/data" }]

  it.each([
    ["gets the anonymous volumes of a task that a recovery has stopped", "shutdown", { NodeID: "node1", Volumes }],
    ["does not get those of a task that has crashed", "failed", undefined],
  ] as const)("%s", (_, State, expected) => {
    const world = web()
    world.commit((tx) => {
      for (const cluster of [...tx.all("clusters")]) tx.update("clusters", { ...cluster, RestoredAt: world.now })
    })
    expect(world.reports("old", { State, Volumes }).taskOf("old").Inherited).toEqual(expected)
  })
})

it.each<readonly [string, string, (world: MovingWorld) => unknown]>([
  ["stays while its volumes are copied", "node1", () => {}],
  [
    "leaves when they no longer follow it",
    "node2",
    (world) => world.deployStack({ db: database({ labels: { "drydock.volume": "per-node" } }) }),
  ],
])("a task on a drained node %s", (_, node, story) => {
  const world = new MovingWorld().drain()
  story(world)
  expect(world.after(1).runningOf("db")).toMatchObject([{ NodeID: node }])
  expect(world.tasks(world.named("db").ID)).toHaveLength(node === "node1" ? 1 : 2)
})
