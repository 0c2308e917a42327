// When an update stops a task, and which failures it counts. A task is monitored for 5 s, and restarts after 5 s.

import { describe, expect, it } from "vitest"
import { keepLabel } from "../../../core/model/data/kept-volumes.ts"
import { mayStopFirstLabel } from "../../../core/model/labels/project-labels.ts"
import type { ServiceSpec, UpdateConfig } from "../../../core/model/service.ts"
import { isDesiredRunning } from "../../../scheduler/tasks.ts"
import { MovingWorld } from "../volumes/moving-world.ts"
import { globally, ms, replicas } from "../world.ts"
import { template, WebWorld } from "./web-world.ts"

type Row = readonly [behaviour: string, expected: string, story: () => WebWorld]

function expectUpdate(_: string, expected: string, story: () => WebWorld): void {
  const { updateState, wanted } = story()
  expect(`${updateState} with ${wanted}`).toBe(expected)
}

const web = (spec: Partial<ServiceSpec> = {}, nodes = 2) => new WebWorld(spec, nodes)
const config = (fields: Partial<UpdateConfig>) => ({ UpdateConfig: { Parallelism: 1, ...fields } })
const startFirst = config({ Order: "start-first" })
const neverRestarted = template({ RestartPolicy: { Condition: "none" } })
const ofProject = { Labels: { [keepLabel]: "true", "com.docker.stack.namespace": "shop" } }
const noSuchImage = { Type: "pull-failed" } as const

describe("an update to an image that has to be pulled", () => {
  const pulling = (spec: Partial<ServiceSpec> = {}) => web(spec).withPrefetch().to("new").after(1)

  it.each<Row>([
    ["leaves the old task running meanwhile", "updating with old running", pulling],
    ["replaces it once the image is there", "completed with new running", () => pulling().pulled().after(6)],
    [
      "pauses at once without the image",
      "paused with old running, old running",
      () => pulling(replicas(2)).pulled(noSuchImage),
    ],
    [
      "rolls back without it if told to",
      "rollback_completed with old running",
      () => pulling(config({ FailureAction: "rollback" })).pulled(noSuchImage),
    ],
    [
      "goes on at first if it ignores failures",
      "updating with old running",
      () => pulling(config({ FailureAction: "continue" })).pulled(noSuchImage),
    ],
    [
      "is not complete with an old task left",
      "paused with old running",
      () =>
        pulling(config({ FailureAction: "continue" }))
          .pulled(noSuchImage)
          .after(6),
    ],
    ["does not wait if it starts first", "updating with new running", () => pulling(startFirst)],
    [
      "waits if it starts first and ignores failures",
      "updating with old running",
      () => pulling(config({ Order: "start-first", FailureAction: "continue" })),
    ],
    [
      "monitors a restart that has overtaken it",
      "paused with new ready",
      () => pulling().crash("old").after(6).crash("new").after(1),
    ],
    [
      "stops no task for a pull that ends after a pause",
      "paused with new ready, old running",
      () =>
        pulling({ ...replicas(2), ...config({ Parallelism: 2 }) })
          .pulled()
          .after(1)
          .crash("new")
          .pulled()
          .after(1),
    ],
  ])("%s: %s", expectUpdate)
})

describe("a start-first update without capacity for two tasks", () => {
  const large = { ...startFirst, ...template({ Resources: { Reservations: { MemoryBytes: 10e9 } } }) }
  const mayStopFirst = () =>
    web({ ...large, Labels: { [mayStopFirstLabel]: "true" } }, 1)
      .withPrefetch()
      .to("new")
      .after(1)

  it.each<Row>([
    ["waits, as in Swarm", "updating with old running, new pending", () => web(large, 1).to("new").after(60)],
    ["pulls before it stops a task that may stop first", "updating with old running, new pending", mayStopFirst],
    ["then stops that task", "completed with new running", () => mayStopFirst().pulled().after(6)],
    ["keeps that task without the image", "paused with old running", () => mayStopFirst().pulled(noSuchImage)],
    [
      "stops first if both belong on one node",
      "updating with slow starting",
      () =>
        web({ ...large, Labels: { "drydock.overlap": "true" } })
          .to("slow")
          .after(1),
    ],
  ])("%s: %s", expectUpdate)
})

describe("an update of several slots", () => {
  /** Slot 2 restarts with the new image at 23 s, and its turn comes at 20 s. */
  const overtaken = () => web(replicas(3)).to("slow").after(18).crash("old")
  const missedNode = () =>
    web({ ...globally, ...config({ Parallelism: 0 }) })
      .availability("node2", "pause")
      .to("slow")
      .after(1)

  it.each<Row>([
    [
      "neither shortens nor skips a restart delay",
      "updating with slow running, slow ready, old running",
      () => overtaken().after(4),
    ],
    [
      "goes on when that restart begins",
      "updating with slow running, slow starting, slow starting",
      () => overtaken().after(6),
    ],
    [
      "takes in a node that returns",
      "updating with slow starting, slow starting",
      () => missedNode().availability("node2", "active").after(1),
    ],
    [
      "finishes a begun slot after a pause",
      "paused with old running, slow starting, slow running",
      () =>
        web({ ...replicas(2), ...config({ Order: "start-first", Parallelism: 2 }) })
          .to("slow")
          .after(1)
          .crash("slow")
          .after(21),
    ],
    [
      "counts each slot once when it is repeated",
      "paused with old running, old running",
      () =>
        web({ ...replicas(2), ...neverRestarted, ...config({ Order: "start-first", MaxFailureRatio: 0.4 }) })
          .to("slow")
          .after(1)
          .to("slow")
          .crash("slow"),
    ],
    [
      "counts the slots that the last leader had begun",
      "updating with slow ready, slow starting",
      () =>
        web({ ...replicas(2), ...config({ MaxFailureRatio: 0.5 }) })
          .to("slow")
          .after(1)
          .changeLeader()
          .crash("slow")
          .after(1),
    ],
    [
      "is not made longer by a repetition",
      "completed with new running",
      () => web().to("new").after(4).to("new").after(2),
    ],
  ])("%s: %s", expectUpdate)
})

describe("a new task", () => {
  const started = (spec: Partial<ServiceSpec> = {}) => web(spec, 1).to("new").after(1)
  const rebooted = { State: "failed", Failure: { Type: "node-restarted" } } as const
  const delayed = { ...replicas(2), ...config({ Delay: ms(30_000) }) }

  function drained(world: WebWorld, image = "new"): WebWorld {
    return world.availability(world.taskOf(image).NodeID ?? "", "drain").after(1)
  }

  it.each<Row>([
    ["that finishes for good has worked", "completed with none", () => web(neverRestarted).to("finishing").after(10)],
    [
      "that finishes has failed in Swarm",
      "paused with none",
      () => web(neverRestarted).imitateSwarm().to("finishing").after(10),
    ],
    [
      "that a drain moves has not failed",
      "completed with new running",
      () => drained(web().to("new").after(1)).after(10),
    ],
    [
      "that a drain moves has failed in Swarm",
      "paused with new running",
      () => drained(web().imitateSwarm().to("new").after(1)),
    ],
    [
      "that a drain moves is judged by its replacement",
      "paused with new ready",
      () => drained(web().to("new").after(4)).after(2).crash("new").after(1),
    ],
    [
      "that a drain moves keeps its slot's turn",
      "updating with slow starting, old running",
      () => drained(web(replicas(2), 3).to("slow").after(1), "slow").after(18.5),
    ],
    ["whose host reboots has failed", "paused with new ready", () => started().reports("new", rebooted).after(1)],
    [
      "of a project whose host reboots has not failed",
      "completed with new running",
      () => started(ofProject).reports("new", rebooted).after(11),
    ],
    [
      "of a project holds up the next slot until it is back",
      "updating with slow ready, slow starting, old running",
      () =>
        web({ ...ofProject, ...replicas(3), ...config({ Parallelism: 2 }) })
          .to("slow")
          .after(1)
          .reports("slow", rebooted)
          .after(1),
    ],
    ["of a project that crashes has failed", "paused with new ready", () => started(ofProject).crash("new").after(1)],
    [
      "whose node is lost leaves the proof to its replacement",
      "updating with new pending",
      () => started().down("node1").after(60),
    ],
    [
      "whose node is lost has failed if it gets no replacement",
      "paused with none",
      () => started(neverRestarted).down("node1"),
    ],
    [
      "whose node is lost has not failed if another has survived",
      "updating with new running",
      () =>
        web({ ...delayed, ...neverRestarted })
          .to("new")
          .after(31)
          .down("node2"),
    ],
    [
      "that crashes after its monitor period has not failed in Swarm",
      "updating with old running, new ready",
      () => web(delayed).imitateSwarm().to("new").after(10).crash("new").after(1),
    ],
  ])("%s: %s", expectUpdate)

  /** It crashes at 1 s, and then every 6 s. */
  function besideRestartingDatabase(): WebWorld {
    const world = web(ofProject).behave("db:2", { start: 60_000 })
    const db = world.create("db", ofProject)
    world.after(1).image(db, "db:2")
    return world.to("crashing")
  }

  it.each<Row>([
    ["may crash three times", "updating with crashing ready", () => besideRestartingDatabase().after(15)],
    ["has failed at its fourth crash", "paused with crashing ready", () => besideRestartingDatabase().after(21)],
  ])("whose project restarts its database %s: %s", expectUpdate)
})

describe("a global service whose only new task has left", () => {
  const left = (image: string) => web(globally, 1).to(image).after(0.5).availability("node1", "drain").after(60)

  it.each<Row>([
    ["waits for a node", "updating with none", () => left("new")],
    [
      "monitors the task there",
      "updating with new running",
      () => left("new").availability("node1", "active").after(4),
    ],
    [
      "is updated when that has survived",
      "completed with new running",
      () => left("new").availability("node1", "active").after(6),
    ],
    [
      "has failed when that crashes",
      "paused with crashing ready",
      () => left("crashing").availability("node1", "active").after(2),
    ],
    [
      "is not blamed for a lost node",
      "updating with none",
      () =>
        web({ ...globally, ...neverRestarted }, 1)
          .to("new")
          .after(1)
          .down("node1")
          .after(60),
    ],
  ])("%s: %s", expectUpdate)
})

describe("an update of a service with a protected volume", () => {
  const duringCopy = (world: MovingWorld, image: string) => world.move().setImage("db", image).after(10)

  it.each<readonly [string, string, ReadonlyArray<number>, (world: MovingWorld) => unknown]>([
    ["stops first, whatever its order", "updating", [2], (world) => world.setImage("db", "db:2").after(0)],
    ["waits for a copy of the volume", "updating", [1], (world) => duringCopy(world, "db:2")],
    [
      "monitors the task that the move starts",
      "paused",
      [2],
      (world) => duringCopy(world, "app:crashes").reach("moved").after(3),
    ],
    [
      "does not fail when a move stops its task",
      "completed",
      [2],
      (world) => world.setImage("db", "db:2").after(1).move().reach("moved").after(10),
    ],
  ])("%s: %s", (_, state, versions, story) => {
    const world = new MovingWorld({ update_config: { order: "start-first" } })
    story(world)
    const { ID, UpdateStatus } = world.named("db")
    const wanted = world.tasks(ID).filter(isDesiredRunning)
    expect([UpdateStatus?.State, wanted.map(({ SpecVersion }) => SpecVersion.Index)]).toEqual([state, versions])
  })
})
