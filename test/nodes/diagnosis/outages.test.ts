// docs/reference/problems.md, "Lasting outages" and "Repeated crashes".

import { describe, expect, it } from "vitest"
import { hours, minutes } from "../../../core/instant.ts"
import { stoppedLabel } from "../../../core/model/lifecycle.ts"
import { networkFaultLabels } from "../../../core/model/node.ts"
import type { TaskStatus } from "../../../core/model/task.ts"
import { clockStepsOf } from "../../../nodes/diagnosis/facts.ts"
import { on, StackWorld } from "../manager/stacks/stack-world.ts"
import { app, problemsOf, type Story } from "./diagnosed.ts"

function newWorld(): StackWorld {
  const world = new StackWorld()
  world.behaviours.set("app:hangs", { start: hours(999) })
  world.behaviours.set("app:pulls", { prepare: hours(999) })
  return world
}

function summaryAfter(story: Story): string {
  const world = newWorld()
  story(world)
  return problemsOf(world, { now: world.now + clockStepsOf(world.store) })
    .map(({ Level, Cause, Services }) => `${Level} of ${Services.join(" ")}: ${Cause}`)
    .join("\n")
}

const minute = 60
const hanging = app({}, "app:hangs")
const running = (world: StackWorld, service: object = app()) => world.deployStack({ web: service }).after(5 * minute)
const hang = (world: StackWorld, service?: object) => running(world, service).setImage("web", "app:hangs")
const waitsFor = (name: string, condition: string) => app({}, "app:1", { depends_on: { [name]: { condition } } })
const setStopped = (world: StackWorld, isStopped: boolean) =>
  world.edit("web", (spec) => ({ ...spec, Labels: { ...spec.Labels, [stoppedLabel]: String(isStopped) } }))
const slowStart = app({}, "app:1", { healthcheck: { test: "true", start_period: "20m" } })

/** Its next task hangs, whatever its image. */
const hangNext = (world: StackWorld, image = "app:1"): void => void world.behaviours.set(image, { start: hours(999) })

describe("a service without a ready replica", () => {
  it.each<readonly [string, Story, RegExp]>([
    ["is no problem for nine minutes", (world) => hang(world).after(9 * minute), /^$/],
    [
      "is a failure after ten",
      (world) => hang(world).after(11 * minute),
      /^failure of shop_web: .* no ready replica.*$/,
    ],
    ["has its start period on top", (world) => hang(world, slowStart).after(29 * minute), /^$/],
    ["is a failure after that", (world) => hang(world, slowStart).after(31 * minute), /^failure/],
    [
      "is a warning if it has never run",
      (world) => running(world, hanging).after(6 * minute),
      /^warning.*not become ready.*$/,
    ],
    ["is no problem while it is stopped", (world) => setStopped(running(world), true).after(60 * minute), /^$/],
    [
      "is no problem at 0 replicas",
      (world) =>
        running(world)
          .setReplicas("web", 0)
          .after(60 * minute),
      /^$/,
    ],
    [
      "gets its ten minutes when it is started again",
      (world) => {
        setStopped(running(world), true).after(60 * minute)
        hangNext(world)
        setStopped(world, false).after(9 * minute)
      },
      /^$/,
    ],
    [
      "is no problem if it has finished",
      (world) =>
        running(world, app({ restart_policy: { condition: "on-failure" } }, "app:finishes")).after(60 * minute),
      /^$/,
    ],
    [
      "is no problem in its restart delay, or as it starts after that",
      (world) => {
        running(world, app({ restart_policy: { delay: "1h" } }, "app:finishes"))
        hangNext(world, "app:finishes")
        world.after(60 * minute)
      },
      /^$/,
    ],
    ["is no problem if the clock was only set forward", (world) => hang(world).after(minute).stepClock(hours(1)), /^$/],
    [
      "has only the problem that says why",
      (world) => running(world, app(on("node9"))).after(60 * minute),
      /^failure of shop_web: (?!.*ready).*$/,
    ],
    [
      "has one problem, and no mere warning, behind a pull",
      (world) =>
        running(world)
          .setImage("web", "app:pulls")
          .after(11 * minute),
      /^failure of shop_web: .*still pulling its image or creating its container$/,
    ],
    [
      "names the migration that it waits for",
      (world) =>
        world
          .deployStack({ migrate: app(), web: waitsFor("migrate", "service_completed_successfully") })
          .after(11 * minute),
      /^warning of shop_web: .*waiting for shop_migrate to complete$/,
    ],
    [
      "joins the outage of the service that it waits for",
      (world) => world.deployStack({ db: hanging, web: waitsFor("db", "service_started") }).after(11 * minute),
      /^warning of shop_db shop_web: shop_db .*$/,
    ],
    [
      "does not get another ten minutes from an update that waits too",
      (world) =>
        world
          .deployStack({ migrate: app(), web: waitsFor("migrate", "service_completed_successfully") })
          .after(6 * minute)
          .setImage("web", "app:2")
          .after(5 * minute),
      /^warning of shop_web/,
    ],
    [
      "stays a failure when its node is back, and its task hangs there",
      (world) => {
        running(world, app(on("node1"))).down("node1")
        hangNext(world)
        world.after(20 * minute).up("node1")
        world.after(minute)
      },
      /^failure of shop_web: .* no ready replica.*$/,
    ],
  ])("%s", (_, story, expected) => expect(summaryAfter(story)).toMatch(expected))
})

it.each([
  ["service_completed_successfully", true],
  ["service_healthy", false],
])("the advice for a wait for %s names --stop-migrations: %s", (condition, isNamed) => {
  const first = { ...slowStart, image: "app:hangs" }
  const world = newWorld().deployStack({ first, web: waitsFor("first", condition) })
  const advice = problemsOf(world.after(11 * minute)).map(({ Advice }) => Advice.includes("--stop-migrations"))
  expect(advice).toEqual([isNamed])
})

/** Ends one replica after each of these numbers of minutes. */
function end(world: StackWorld, gaps: ReadonlyArray<number>, status: Partial<TaskStatus> = {}): StackWorld {
  for (const gap of gaps) {
    const [task] = world.after(gap * minute).runningOf("web")
    if (task === undefined) throw new Error("no task runs")
    const ended = { State: "failed", ContainerStatus: { ExitCode: 1 }, ...status } as const
    world.commit((tx) => tx.update("tasks", { ...task, Status: { Timestamp: tx.timestamp, ...ended } }))
  }
  return world.after(3 * minute)
}

const uneven = [3, 11, 5]
const cleanExit = { State: "complete", ContainerStatus: { ExitCode: 0 } } as const

describe("crashes", () => {
  it.each<readonly [string, Story, RegExp]>([
    ["are no problem twice", (world) => end(running(world), [3, 11]), /^$/],
    ["are a warning three times", (world) => end(running(world), uneven), /^warning of shop_web: .*3 times.*code 1.*$/],
    [
      "for lack of memory are called that",
      (world) => end(running(world), uneven, { Failure: { Type: "out-of-memory" } }),
      /^warning.*out of memory/,
    ],
    ["are forgotten after an hour", (world) => end(running(world), uneven).after(45 * minute), /^$/],
    ["count once within a minute", (world) => end(running(world), [3, 0.3, 0.3, 9]), /^$/],
    ["must be as many as the replicas", (world) => end(running(world, app({ replicas: 4 })), uneven), /^$/],
    ["count if they are", (world) => end(running(world, app({ replicas: 4 })), [...uneven, 7]), /4 times/],
    ["are not clean exits", (world) => end(running(world), uneven, cleanExit), /^$/],
    ["are not docker stop", (world) => end(running(world), uneven, { WasStopped: true }), /^$/],
    ["are not reboots", (world) => end(running(world), uneven, { Failure: { Type: "node-restarted" } }), /^$/],
    ["start at zero in a new version", (world) => end(end(running(world), uneven).setImage("web", "app:2"), [4]), /^$/],
    ["outlast scaling", (world) => end(running(world), uneven).setReplicas("web", 2).after(minute), /3 times/],
  ])("%s", (_, story, expected) => expect(summaryAfter(story)).toMatch(expected))

  it("are not a restart of Docker and a power cut, also if both tasks lived equally long", () => {
    const world = end(running(newWorld()), [0], { ...cleanExit, WasStopped: true })
    expect(problemsOf(end(world, [2], { Failure: { Type: "node-restarted" } }))).toEqual([])
  })

  it("of long ago do not return when their node is lost from sight", () => {
    const world = end(running(newWorld(), app(on("node1"))), [0, 1]).after(20 * minute)
    const problems = problemsOf(world, { hosts: new Map([["node1", "no engine"]]) })
    expect(problems).toMatchObject([{ Kind: "node", Services: ["shop_web"] }])
  })
})

it("a process that is killed for memory in a container that lives on is a warning for an hour", () => {
  const world = running(newWorld(), app({ resources: { limits: { memory: "24M" } } }))
  world.commit((tx) => {
    for (const task of world.runningOf("web"))
      tx.update("tasks", { ...task, Status: { ...task.Status, OutOfMemoryAt: tx.timestamp } })
  })
  const Cause = expect.stringMatching(/process of shop_web was killed.*memory.*24 MiB/)
  expect(problemsOf(world)).toMatchObject([{ Level: "warning", Cause }])
  expect(problemsOf(world, { now: world.now + minutes(61) })).toEqual([])
})

it.each([
  ["nat", /node1 cannot reach the outside/],
  ["dns", /node1 cannot resolve names/],
] as const)("a host's fault of %s names the services there", (fault, cause) => {
  const world = newWorld()
    .deployStack({ web: app(on("node1")), db: app(on("node2")) })
    .after(5)
  const Labels = { [networkFaultLabels[fault]]: world.runningOf("web")[0]?.NetworksAttachments?.[0]?.NetworkID ?? "" }
  world.changeNode("node1", ({ Description, ...node }) => ({
    ...node,
    Description: { ...Description, Engine: { ...Description.Engine, Labels } },
  }))
  expect(problemsOf(world)).toMatchObject([
    { Level: "failure", Services: ["shop_web"], Cause: expect.stringMatching(cause) },
  ])
})
