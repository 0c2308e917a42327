// The expected outcomes are those of docs/guides/checks.md. Scripted agents have no health checks, so a story sets their results.

import { describe, expect, it } from "vitest"
import { seconds } from "../../../../core/instant.ts"
import { on, StackWorld } from "./stack-world.ts"
import { asProject, type Services } from "./wanted.ts"

type Story = (world: CheckedWorld) => unknown

const app = (image = "app:1", more: object = {}) => ({ image, restart: "always", ...more })
const labels = { "drydock.check": "true" }
const script = (more: object = {}, deploy: object = {}) => ({
  image: "check:1",
  ...more,
  deploy: { labels, ...deploy },
})
const watching = (deploy: object = {}) => script({ image: "watch:1", healthcheck: { test: "true" } }, deploy)
const pausing = { update_config: { failure_action: "pause" } }
const db = app("db:1", { deploy: on("node2") })
const web = (version: number) => app(`app:${version}`, { deploy: on("node1") })

class CheckedWorld extends StackWorld {
  constructor() {
    super()
    this.scriptsExit(0)
  }

  /** From now on. Without a code they never end. */
  scriptsExit(code?: number): this {
    this.behaviours.set("check:1", code === undefined ? {} : { exit: { after: seconds(1), code } })
    return this
  }

  /** The node of the watching check reports a result. */
  reports(result: "passing" | "failing"): this {
    this.commit((tx) => {
      for (const task of this.runningOf("check")) {
        const Check = { Number: (task.Status.Check?.Number ?? 0) + 1, IsFailing: result === "failing" }
        tx.update("tasks", { ...task, Status: { ...task.Status, Check } })
      }
    })
    return this
  }

  /** Until the last release has failed, and its rollback has begun. */
  untilUndone(): this {
    for (let waited = 0; waited < 600 && !this.releases.at(-1)?.Release.Undoes; waited++) this.after(1)
    return this
  }

  /** How many containers the check has had in its present run. */
  get attempts(): number {
    const { ID, JobStatus } = this.named("check")
    const isOfRun = (index: number | undefined): boolean => index === JobStatus?.JobIteration.Index
    return this.tasks(ID).filter(({ JobIteration, Status }) => isOfRun(JobIteration?.Index) && Status.ContainerStatus)
      .length
  }

  /** Of the releases after the first, as in "failed, good (restores 1)". */
  get outcomes(): string {
    return this.releases
      .slice(1)
      .map(({ Release: { Outcome, Restores } }) => `${Outcome?.State}${Restores ? ` (restores ${Restores})` : ""}`)
      .join(", ")
  }
}

/** Release 1 has passed the check. */
function opened(check: object): CheckedWorld {
  const world = new CheckedWorld()
    .deploy({ web: web(1), db, check })
    .after(10)
    .reports("passing")
    .after(60)
  expect(world.releases.map(({ Release }) => Release.Outcome?.State)).toEqual(["good"])
  return world
}

const expectOutcomesWith =
  (check: object) =>
  (_: string, expected: string, story: Story): void => {
    const world = opened(check)
    story(world)
    expect(world.outcomes).toBe(expected)
  }

const undone = "failed, good (restores 1)"
const next: Services = { web: web(2) }

describe("a release of one service, with an unchanged script", () => {
  it.each<readonly [string, string, Story]>([
    ["that passes", "good", (world) => world.deploy(next).after(10)],
    ["that still runs", "deploying", (world) => world.scriptsExit().deploy(next).after(300)],
    ["that runs for five minutes", "failed", (world) => world.scriptsExit().deploy(next).after(308)],
    ["that fails", undone, (world) => world.scriptsExit(1).deploy(next).untilUndone().scriptsExit(0).after(20)],
    [
      "that passes at its second attempt",
      "good",
      (world) => world.scriptsExit(1).deploy(next).after(9).scriptsExit(0).after(20),
    ],
    [
      "that fails after the rollback too",
      "failed, failed (restores 1)",
      (world) => world.scriptsExit(1).deploy(next).after(600),
    ],
    [
      "that fails across an election",
      undone,
      (world) => {
        world.scriptsExit(1).deploy(next).after(9).changeLeader()
        world.untilUndone().scriptsExit(0).after(20)
      },
    ],
    ["that fails in `stack deploy`", "failed", (world) => world.scriptsExit(1).deployStack(next).after(60)],
    [
      "that has failed, and passes in a repeated deploy",
      "good",
      (world) => world.scriptsExit(1).deployStack(next).after(60).scriptsExit(0).deployStack(next).after(10),
    ],
    [
      "that has failed, and is scaled by hand before the next one",
      "failed, failed, good",
      (world) =>
        world
          .scriptsExit(1)
          .deployStack(next)
          .after(60)
          .setReplicas("web", 2)
          .after(20)
          .scriptsExit(0)
          .deploy({ web: web(3) })
          .after(30),
    ],
    ["that is skipped", "good", (world) => world.scriptsExit(1).deploy(next, { skipChecks: true }).after(6)],
    [
      "that is pruned",
      "good",
      (world) =>
        world
          .scriptsExit(1)
          .deploy({ ...next, db }, { prune: true })
          .after(6),
    ],
    [
      "that a manual rollback runs",
      "good, failed (restores 1)",
      (world) => world.deploy(next).after(10).scriptsExit(1).request({ op: "stack.rollback", name: "shop" }).after(600),
    ],
    [
      "while a service that it depends on waits for its node",
      "deploying",
      (world) => {
        world.down("node2")
        world
          .scriptsExit(1)
          .deploy({ web: { ...web(2), depends_on: ["db"] }, db })
          .after(3_600)
      },
    ],
    [
      "that fails while a node is lost, and passes when that is back",
      "good",
      (world) => {
        world.scriptsExit(1).deploy(next).after(7).down("node2")
        world.after(900).scriptsExit(0).up("node2")
        world.after(30)
      },
    ],
    [
      "beside a service that has long been crashing",
      "good, good",
      (world) => {
        world.deploy({ web: web(3) }).after(3_600)
        world.behaviours.set("db:1", { exit: { after: 100, code: 1 } })
        world.exit("db").after(60).deploy(next).after(30)
      },
    ],
  ])("%s, is: %s", expectOutcomesWith(script()))

  it("stays if the script's failure_action is pause", () => {
    expect(opened(script({}, pausing)).scriptsExit(1).deploy(next).after(60).outcomes).toBe("failed")
  })

  it("has the time of the script's label", () => {
    const world = opened(script({}, { labels: { ...labels, "drydock.check.timeout": "20m" } }))
    expect(world.scriptsExit().deploy(next).after(1_200).outcomes).toBe("deploying")
    expect(world.after(8).outcomes).toBe("failed")
  })
})

describe("a release of one service, with an unchanged watching check", () => {
  it.each<readonly [string, string, Story]>([
    ["that has only passed before the release", "deploying", (world) => world.deploy(next).after(60)],
    ["that passes", "good", (world) => world.deploy(next).after(10).reports("passing").after(1)],
    [
      "that fails",
      undone,
      (world) => world.deploy(next).after(10).reports("failing").after(20).reports("passing").after(1),
    ],
    [
      "that fails only during the rollout",
      "good",
      (world) => world.deploy(next).after(2).reports("failing").after(10).reports("passing").after(1),
    ],
    [
      "that fails after it has passed",
      "good",
      (world) => world.deploy(next).after(10).reports("passing").after(1).reports("failing").after(600),
    ],
    ["without a result in five minutes", "failed", (world) => world.deploy(next).after(308)],
    [
      "whose container does not stay up",
      "failed",
      (world) => {
        world.behaviours.set("watch:1", { exit: { after: 100, code: 1 } })
        world.deployStack(next).after(30)
      },
    ],
  ])("%s, is: %s", expectOutcomesWith(watching()))
})

describe("a failing check", () => {
  const needing = (service: string) => ({ depends_on: [service] })
  const isUndone = (world: CheckedWorld): boolean => world.releases.some(({ Release }) => Release.Undoes)

  it.each<readonly [string, boolean, object, object]>([
    ["nothing depends on it", true, {}, {}],
    ["the check depends on it through another", false, needing("api"), {}],
    ["a changed service depends on it through another", false, {}, needing("api")],
  ])("gives up on a service that had lost its node before, if %s: %s", (_, expected, ofCheck, ofWeb) => {
    const others = { db, api: { ...web(1), ...needing("db") }, check: script(ofCheck) }
    const world = new CheckedWorld().deploy({ ...others, web: { ...web(1), ...ofWeb } }).after(60)
    world.down("node2")
    world
      .after(30)
      .scriptsExit(1)
      .deploy({ ...others, web: { ...web(2), ...ofWeb } })
    expect(world.after(200).outcomes).toBe("deploying")
    world.changeLeader()
    expect(isUndone(world.after(160))).toBe(expected)
  })

  it("keeps waiting for a node that is lost during the release", () => {
    const world = opened(script()).scriptsExit(1).deploy(next).after(1)
    world.down("node2")
    expect(world.after(3_600).outcomes).toBe("deploying")
  })

  it.each([
    ["unchanged", script()],
    ["changed", script({ command: "new" })],
    ["waiting for that service", script({ depends_on: { db: { condition: "service_healthy" } } })],
  ])("undoes a release that also crashes an unchanged service, if it is %s", (_, check) => {
    const world = opened(script())
      .scriptsExit(1)
      .deploy({ ...next, db, check })
      .after(1)
    world.behaviours.set("db:1", { exit: { after: 100, code: 1 } })
    expect(isUndone(world.exit("db").untilUndone())).toBe(true)
  })

  it("waits for a long job only in the release that has started it", () => {
    const job = { image: "report:1", deploy: { mode: "replicated-job" } }
    const world = opened(script()).scriptsExit(1)
    world.behaviours.set("report:1", {})
    expect(world.deploy({ job }).after(60).outcomes).toBe("deploying")
    expect(world.deploy(next).after(60).releases[2]?.Release.Outcome?.Failures).toMatchObject([{ IsCheck: true }])
  })
})

describe("a manual change, with a watching check", () => {
  const change = (world: CheckedWorld, replicas = 2) => world.after(5).setReplicas("web", replicas).after(20)
  it.each<readonly [string, string, Story]>([
    ["that passes", "good", change],
    ["that has failed since", "failed", (world) => change(world).reports("failing")],
    ["that a second change has not repaired", "failed", (world) => change(change(world).reports("failing"), 3)],
    ["that failed before it", "good", (world) => change(world.reports("failing"))],
    ["that passes again", "good", (world) => change(world).reports("failing").reports("passing")],
  ])("%s, is: %s", (_, expected, story) => {
    const world = opened(watching())
    story(world)
    expect(world.deploy(next).outcomes).toBe(`${expected}, deploying`)
  })
})

describe("a script", () => {
  it.each([
    ["by default", 3, script()],
    ["with restart: always", 3, script({ restart: "always" })],
    ['with restart: "no"', 1, script({ restart: "no" })],
    ["with max_attempts: 5", 5, script({}, { restart_policy: { max_attempts: 5 } })],
    ["with max_attempts: 1", 1, script({}, { restart_policy: { max_attempts: 1 } })],
  ])("%s gets %i attempts", (_, attempts, check) => {
    expect(new CheckedWorld().scriptsExit(1).deploy({ web: app(), check }).after(120).attempts).toBe(attempts)
  })

  it("starts only when the other services have survived their monitor period", () => {
    const world = new CheckedWorld().deploy({
      web: app("app:1", { deploy: { update_config: { monitor: "30s" } } }),
      check: script(),
    })
    expect([world.after(29).attempts, world.after(3).attempts]).toEqual([0, 1])
  })

  it("does not start in a release whose service fails, and is not left waiting", () => {
    const world = opened(script()).deployStack({ web: app("app:crashes"), check: script({ command: "new" }) })
    expect([world.after(60).attempts, world.named("check").Hold, world.outcomes]).toEqual([0, undefined, "failed"])
  })

  it("does not run in a deploy that changes nothing", () => {
    const world = opened(script())
    const before = world.named("check").JobStatus
    expect(
      world
        .deploy({ web: web(1), db, check: script() })
        .after(30)
        .named("check").JobStatus,
    ).toEqual(before)
  })

  it("can become a watching check, and an ordinary service", () => {
    const world = opened(script()).deploy({ check: watching() }).after(10).reports("passing").after(1)
    expect(world.deploy({ check: script() }).after(10).deploy({ check: app() }).after(10).outcomes).toBe(
      "good, good, good",
    )
  })
})

describe("a deploy is refused", () => {
  it.each<readonly [string, string, Services]>([
    [
      "if a service depends on a check",
      "web cannot depend on check",
      { web: app("app:1", { depends_on: ["check"] }), check: script() },
    ],
    ["for another value", 'must be "true" or "false"', { check: script({}, { labels: { "drydock.check": "yes" } }) }],
    ["for a label of the container", "belongs in deploy.labels", { check: { image: "check:1", labels } }],
    [
      "for a time without a unit",
      "must be a duration",
      { check: script({}, { labels: { ...labels, "drydock.check.timeout": "5" } }) },
    ],
    ["for a watching job", "cannot be a job", { check: watching({ mode: "replicated-job" }) }],
  ])("%s", (_, message, services) => {
    expect(() => asProject(services)).toThrow(message)
  })

  it("if it makes a check of what a deployed service depends on", () => {
    const world = new CheckedWorld().deploy({ web: app("app:1", { depends_on: ["check"] }), check: app() }).after(10)
    expect(() => world.deploy({ check: script() })).toThrow("shop_web cannot depend on shop_check")
  })
})

describe("a check that is added", () => {
  const open = (published: number) => ({ ports: [{ target: 80, published, mode: "host" }] })
  const mounting = (mount: string) => ({ volumes: [mount] })

  it.each<readonly [string, Services, object]>([
    ["on the host's network", { a: app("app:1", open(80)), b: app("app:1", open(81)) }, { network_mode: "host" }],
    ["with a writable volume of a database", { a: app("app:1", mounting("data:/d")), b: app() }, mounting("data:/d")],
    [
      "with the volumes of two",
      { a: app("app:1", mounting("one:/d")), b: app("app:1", mounting("two:/d")) },
      { volumes: ["one:/a", "two:/b"] },
    ],
    [
      "with a volume that replicas read",
      { a: app("app:1", { ...mounting("data:/d:ro"), deploy: { replicas: 2 } }) },
      mounting("data:/d"),
    ],
  ])("%s moves no task and no volume", (_, services, more) => {
    const world = new CheckedWorld().deploy(services).after(30)
    const places = () => ({
      tasks: Object.keys(services).flatMap((key) => world.runningOf(key).map(({ ID }) => ID)),
      volumes: [...world.store.all("volumes")].flatMap(({ ID, Fixed, Home, Move }) =>
        Fixed ? [[ID, Home, Move]] : [],
      ),
    })
    const before = places()
    world.deploy({ ...services, check: { ...watching(on("node2")), ...more } }, { skipChecks: true }).after(120)
    expect(places()).toEqual(before)
  })
})
