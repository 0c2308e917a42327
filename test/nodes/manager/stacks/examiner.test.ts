// One look of a new examiner, as after an election. outcomes.test.ts has what follows for the release.

import { describe, expect, it } from "vitest"
import { minutes, seconds } from "../../../../core/instant.ts"
import { stoppedLabel } from "../../../../core/model/lifecycle.ts"
import type { ReleaseRecord } from "../../../../core/model/stack.ts"
import { complete } from "../../../../core/work.ts"
import { Examiner, type Findings, mustBeUndone } from "../../../../nodes/manager/stacks/examiner.ts"
import { on, StackWorld } from "./stack-world.ts"

type Story = (world: StackWorld) => StackWorld

const app = (image = "app:1", more: object = {}) => ({ image, restart: "always", ...more })
const db = (image = "db:1") => app(image, { deploy: on("node2") })
const web = (image = "app:1", deploy: object = {}) => app(image, { deploy: { ...on("node1"), ...deploy } })
const job = (image: string) => ({ image, deploy: { mode: "replicated-job" } })
const check = { image: "app:finishes", deploy: { labels: { "drydock.check": "true" }, ...on("node1") } }
const migration = (image: string) => ({
  migrate: { image, restart: "no" },
  api: app("app:1", { depends_on: { migrate: { condition: "service_completed_successfully" } } }),
})

/** Release 1 is good. */
const opened = (): StackWorld => new StackWorld().deployStack({ web: web(), db: db() }).after(60)
const updated: Story = (world) => world.deployStack({ web: web("app:2") }).after(1)
const rollsBack = { update_config: { failure_action: "rollback" } }

const lastOf = ({ releases }: StackWorld): ReleaseRecord => releases.at(-1) ?? expect.unreachable()
const remove = (world: StackWorld, key: string) => world.request({ op: "service.remove", name: `shop_${key}` })
const stop = (world: StackWorld, key: string) =>
  world.edit(key, (spec) => ({ ...spec, Labels: { ...spec.Labels, [stoppedLabel]: "true" } }))

const examine = (world: StackWorld, examiner = new Examiner()): Findings =>
  complete(examiner.examine(world.store.begin(world.now), lastOf(world), world.elapsed))

/** As in "web superseded, db awaited". */
const summarize = ({ failures, undecided }: Findings): string =>
  [
    ...failures.map(({ Name, Verdict }) => `${Name} ${Verdict}`),
    ...undecided.map(({ Name, isUnwell }) => `${Name} ${isUnwell ? "unwell" : "awaited"}`),
  ]
    .join(", ")
    .replaceAll("shop_", "") || "nothing"

describe("the examiner", () => {
  const crashing = (world: StackWorld, key: string, image: string) =>
    world.behave(image, { exit: { after: 100, code: 1 } }).exit(key)

  it.each<readonly [string, string, Story]>([
    ["waits for a changed service", "web awaited", updated],
    ["leaves out an unchanged service that was removed", "web awaited", (world) => remove(updated(world), "db")],
    ["leaves out an unchanged service that has lost its node", "web awaited", (world) => updated(world).down("node2")],
    [
      "leaves out a service that was stopped before",
      "web awaited",
      (world) => updated(stop(world.deployStack({ db: db("db:2") }), "db")),
    ],
    [
      "counts an unchanged service that has crashed since",
      "db unwell",
      (world) => crashing(updated(world), "db", "db:1").after(6),
    ],
    [
      "counts it even if only one replica has crashed",
      "db unwell, web awaited",
      (world) => updated(world).exit("db").setReplicas("db", 2).after(1),
    ],
    [
      "accepts a release of no replicas",
      "nothing",
      (world) => world.deployStack({ web: web("app:2", { replicas: 0 }) }).after(6),
    ],
    [
      "blames no service for its lost node",
      "db awaited",
      (world) =>
        world
          .deployStack({ db: db("db:2") })
          .after(1)
          .down("node2"),
    ],
    [
      "blames no crash while another service lacks its node",
      "api awaited",
      (world) =>
        world
          .deployStack({ api: web("app:crashes") })
          .down("node2")
          .after(2),
    ],
    [
      "blames a service that fits nowhere, whatever node is lost",
      "api unwell",
      (world) =>
        world
          .deployStack({ api: web("app:1", on("node9")) })
          .down("node2")
          .after(2),
    ],
    [
      "takes a paused update for a failure, whatever node is lost",
      "web paused",
      (world) =>
        world
          .deployStack({ web: web("app:crashes") })
          .down("node2")
          .after(2),
    ],
    [
      "gives no verdict to a service that waits for a failed migration",
      "migrate unwell, api unwell",
      (world) => world.deployStack(migration("app:crashes")).after(2),
    ],
    [
      "blames a service that waits for nothing meanwhile",
      "web paused, migrate unwell, api unwell",
      (world) => world.deployStack({ ...migration("app:crashes"), web: web("app:crashes") }).after(2),
    ],
    [
      "does not take a waiting check for unwell",
      "web awaited, check awaited",
      (world) => world.deployStack({ web: web("app:2"), check }),
    ],
    [
      "leaves out a job that it did not run, and that has failed since",
      "web awaited",
      (world) =>
        updated(world.deployStack({ job: job("app:finishes") }).after(10))
          .setImage("job", "app:crashes")
          .after(2),
    ],
    [
      "leaves out an unchanged service that had crashed before",
      "web awaited",
      (world) => updated(world.exit("db").after(6)),
    ],
    [
      "accepts a rollback that leads to the release's spec",
      "nothing",
      (world) => updated(world).after(10).setImage("web", "app:3").after(10).rollBackService("web").after(10),
    ],
  ])("%s: %s", (_, expected, story) => {
    expect(summarize(examine(story(opened())))).toBe(expected)
  })
})

describe("a changed service", () => {
  const byHand = "another command has changed it"

  it.each<readonly [string, string, string, Story]>([
    ["that was removed", "superseded", "it was removed", (world) => remove(updated(world), "web")],
    ["that was stopped", "superseded", byHand, (world) => stop(updated(world), "web")],
    ["that was scaled to 0", "superseded", byHand, (world) => updated(world).setReplicas("web", 0)],
    [
      "that the user has rolled back",
      "rolled back",
      "it was rolled back",
      (world) => updated(world).rollBackService("web"),
    ],
    [
      "whose update has rolled back",
      "rolled back",
      "exit",
      (world) => world.deployStack({ web: web("app:crashes", rollsBack) }).after(2),
    ],
    [
      "whose update has paused",
      "paused",
      "update paused due to failure",
      (world) => world.deployStack({ web: web("app:crashes") }).after(2),
    ],
  ])("%s is %s", (_, Verdict, reason, story) => {
    const { failures } = examine(story(opened()))
    expect(failures).toEqual([{ Name: "shop_web", Verdict, Reason: expect.stringContaining(reason) }])
  })

  it.each<readonly [string, object, Story]>([
    [
      "that runs is being monitored",
      { Reason: "it is being monitored", Kind: "other" },
      (world) => world.deployStack({ api: app() }).after(1),
    ],
    ["in its update says so", { Reason: "it is updating", Kind: "other" }, updated],
    [
      "that waits for its own migration is no special wait",
      { Kind: "other" },
      (world) => world.deployStack(migration("app:1")).after(1),
    ],
    [
      "that waits for an earlier migration says so",
      { Kind: "migration" },
      (world) => world.deploy(migration("app:1")).after(1).deploy(migration("app:2")).after(1),
    ],
  ])("%s", (_, expected, story) => {
    expect(examine(story(opened())).undecided).toContainEqual(expect.objectContaining(expected))
  })
})

it.each([
  ["one of its services has failed", [["shop_web", "failed"]], true],
  ["that service was only changed by hand", [["shop_web", "superseded"]], false],
  ["the service has another failure action", [["shop_db", "paused"]], false],
  [
    "one of two failures asks for it",
    [
      ["shop_db", "paused"],
      ["shop_web", "failed"],
    ],
    true,
  ],
] as const)("whether a release must be undone if %s", (_, verdicts, expected) => {
  const record = { ...lastOf(opened()), Trial: { Unproven: [], UndoFor: ["shop_web"] } }
  const failures = verdicts.map(([Name, Verdict]) => ({ Name, Verdict, Reason: "" }))
  expect(mustBeUndone(record, { failures })).toBe(expected)
})

it.each([
  ["of a rollback gets a fourth attempt", true, 15, "migrate unwell"],
  ["of a rollback is given up after that", true, 22, "migrate failed"],
  ["of a deploy gets more", false, 22, "migrate unwell"],
])("a failing job %s", (_, isRollback, after_s, expected) => {
  const release = (image: string) => ({
    migrate: { image, deploy: { mode: "replicated-job", labels: { "drydock.rollback": "rerun" } } },
  })
  const world = opened().behave("job:1", { exit: { after: 100, code: 0 } })
  world.deployStack(release("job:1")).after(10).deployStack(release("app:finishes")).after(10)
  world.behave("job:1", { exit: { after: seconds(1), code: 1 } })
  if (isRollback) world.request({ op: "stack.rollback", name: "shop" })
  else world.deployStack(release("job:1"))
  expect(summarize(examine(world.after(after_s)))).toBe(expected)
})

describe("a service that had converged and now crashes in a loop", () => {
  it.each([
    ["is not blamed while a job that it may need is at work", "app:1", "deploying"],
    ["fails its release when nothing else is starting", "app:finishes-after-1m", "failed"],
  ])("%s", (_, image, expected) => {
    const world = opened()
      .deployStack({ api: app("api:1"), job: job(image) })
      .after(50)
    world
      .behave("api:1", { exit: { after: seconds(1), code: 1 } })
      .exit("api")
      .after(30)
    expect(lastOf(world).Release.Outcome?.State).toBe(expected)
  })
})

describe("a check", () => {
  const script = (image: string) => ({ script: { image } })
  const knownScript = (world: StackWorld) => world.deploy(script("app:finishes")).after(10)
  const checked = (world: StackWorld, more: object = {}) => world.deploy({ api: web(), check, ...more }).after(10)

  it.each<readonly [string, "starts" | "waits", Story]>([
    ["beside a job of its release", "waits", (world) => checked(world, { job: job("app:1") })],
    ["beside a job of the release before", "starts", (world) => checked(world.deploy({ job: job("app:1") }).after(1))],
    [
      "beside both kinds of jobs",
      "waits",
      (world) => checked(world.deploy({ job: job("app:1") }).after(1), { other: job("app:1") }),
    ],
    ["beside a script of its release", "waits", (world) => checked(knownScript(world), script("app:1"))],
    [
      "beside a script of the release before",
      "starts",
      (world) => checked(knownScript(world).deploy(script("app:1")).after(1)),
    ],
    [
      "beside a server that the release before has left crashing",
      "waits",
      (world) => checked(world.deploy({ other: web("app:crashes") }).after(1)),
    ],
  ])("%s %s", (_, expected, story) => {
    const [run] = lastOf(story(opened())).Trial?.Checks ?? []
    expect(run && (run.StartedAt === undefined ? "waits" : "starts")).toBe(expected)
  })
})

describe("the examiner looks again", () => {
  const unplaceable = { api: web("app:1", on("node9")) }
  const script = (world: StackWorld, timeout: number) =>
    world
      .deploy({ script: { image: "app:finishes" } })
      .after(10)
      .deploy({ script: { image: "app:1" } }, { timeout })

  it.each<readonly [string, number | undefined, Story]>([
    ["at the timeout", seconds(30), (world) => world.deployStack(unplaceable, { timeout: minutes(1) })],
    [
      "not for a timeout that has come",
      undefined,
      (world) => world.deployStack({ api: job("app:1") }, { timeout: seconds(30) }),
    ],
    ["when a script counts as a server at the timeout", seconds(30), (world) => script(world, minutes(1))],
    ["after ten minutes of a script without a timeout", seconds(570), (world) => script(world, 0)],
  ])("%s", (_, expected, story) => {
    const world = story(opened()).after(10)
    const examiner = new Examiner()
    examine(world, examiner)
    const { until } = examine(world.after(20), examiner)
    expect(until && until - world.elapsed).toBe(expected)
  })
})

describe("an examiner's memory", () => {
  const failedService = () =>
    opened()
      .deployStack({ api: { image: "app:crashes", deploy: { restart_policy: { condition: "none" } } } })
      .after(2)

  it("goes to its copy", () => {
    const [world, examiner] = [failedService(), new Examiner()]
    examine(world, examiner)
    expect(summarize(examine(world.after(2), examiner.copy()))).toBe("api failed")
  })

  it("does not change by the looks of its copy", () => {
    const [world, examiner] = [failedService(), new Examiner()]
    examine(world, examiner.copy())
    expect(summarize(examine(world.after(2), examiner))).toBe("api unwell")
  })

  it("has the services that have converged, which it does not read again", () => {
    const [world, examiner] = [updated(opened()).after(10), new Examiner()]
    examiner.settled = new Set()
    examine(world, examiner)
    expect(summarize(examine(world.exit("web"), examiner))).toBe("nothing")
    examiner.settled.delete(world.named("web").ID)
    expect(summarize(examine(world, examiner))).toBe("web unwell")
  })
})

it.each([
  [0, "api awaited"],
  [1, "nothing"],
])("with a slack of %i s, the examiner finds in the last second of a monitor period: %s", (slack_s, expected) => {
  const world = opened().deployStack({ api: app() }).after(4.5)
  expect(summarize(examine(world, new Examiner(undefined, seconds(slack_s))))).toBe(expected)
})

describe("a waiting client", () => {
  /** By the keys of the services. */
  function verdictsIn(world: StackWorld, failsFast?: boolean, awaited?: string) {
    const record = lastOf(world)
    const WaitsFor = [{ Name: `shop_${awaited}`, Reason: "not yet", Kind: "other" as const }]
    const release = awaited ? { ...record.Release, At: record.CreatedAt, Images: {}, WaitsFor } : undefined
    const verdicts = complete(new Examiner().verdicts(world.store.begin(world.now), record, release, 0, failsFast))
    const keyOf = (id: string) => world.service(id).Spec.Name.replace("shop_", "")
    return Object.fromEntries(verdicts.map(({ ID, Verdict, Reason }) => [keyOf(ID), Verdict ?? Reason ?? "open"]))
  }

  it.each<readonly [string, object, Story]>([
    ["also learns of unchanged services", { web: "open", db: "converged" }, updated],
    ["learns nothing of a removed service", { web: "open" }, (world) => remove(updated(world), "db")],
    [
      "learns of a change by hand",
      { web: "superseded", db: "converged" },
      (world) => updated(world).setImage("web", "app:3"),
    ],
    [
      "learns that a check has passed",
      { web: "converged", db: "converged", check: "completed" },
      (world) => world.deployStack({ check }).after(10),
    ],
  ])("%s", (_, expected, story) => {
    expect(verdictsIn(story(opened()))).toEqual(expected)
  })

  it.each([
    ["learns why the release waits for a check", "check", "not yet"],
    ["does not take another service's wait for the check's", "web", "completed"],
  ])("%s", (_, awaited, expected) => {
    expect(verdictsIn(opened().deployStack({ check }).after(10), false, awaited).check).toBe(expected)
  })

  it("gives up a hopeless service only if it asks to fail fast", () => {
    const world = opened()
      .deployStack({ api: app("app:lacks-its-path") })
      .after(1)
    expect([verdictsIn(world, true).api, verdictsIn(world).api]).toEqual(["failed", expect.stringContaining("/srv/a")])
    expect(summarize(examine(world))).toBe("api unwell")
  })
})
