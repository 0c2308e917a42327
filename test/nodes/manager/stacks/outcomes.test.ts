// The expected outcomes are those of docs/reference/release-reference.md, "How a release ends" and "When is a service well?".

import { describe, expect, it } from "vitest"
import { minutes, seconds } from "../../../../core/instant.ts"
import { complete } from "../../../../core/work.ts"
import { Examiner } from "../../../../nodes/manager/stacks/examiner.ts"
import { on, StackWorld } from "./stack-world.ts"

type Story = (world: StackWorld) => unknown

const app = (image = "app:1", more: object = {}) => ({ image, restart: "always", ...more })
const script = (image: string) => ({ image })
const unplaceable = app("app:2", { deploy: { resources: { reservations: { memory: "900G" } } } })
const pausing = { deploy: { update_config: { failure_action: "pause" } } }
const pinned = { deploy: on("node2") }
const migrated = (required = true) => ({
  depends_on: { migrate: { condition: "service_completed_successfully", required } },
})

/** Release 1 has long been good. */
const opened = (): StackWorld => new StackWorld().deploy({ web: app(), db: app("db:1", pinned) }).after(600)

/** The outcomes of the releases after the first, as in "failed, good (restores 1)". */
const outcomesOf = ({ releases }: StackWorld): string =>
  releases
    .slice(1)
    .map(({ Release: { Outcome, Restores } }) => `${Outcome?.State}${Restores ? ` (restores ${Restores})` : ""}`)
    .join(", ")

function expectOutcomes(_: string, expected: string, story: Story): void {
  const world = opened()
  story(world)
  expect(outcomesOf(world)).toBe(expected)
}

const undone = "failed, good (restores 1)"

describe("a release", () => {
  it.each<readonly [string, string, Story]>([
    ["within its monitor period", "deploying", (world) => world.deploy({ web: app("app:2") }).after(4)],
    ["after its monitor period", "good", (world) => world.deploy({ web: app("app:2") }).after(6)],
    ["whose service crashes", undone, (world) => world.deploy({ web: app("app:crashes") }).after(30)],
    ["whose service pauses", "failed", (world) => world.deploy({ web: app("app:crashes", pausing) }).after(30)],
    [
      "of `stack deploy` whose service crashes",
      "failed",
      (world) => world.deployStack({ web: app("app:crashes") }).after(30),
    ],
    [
      "whose added service crashes at first",
      "deploying",
      (world) => world.deploy({ api: app("app:crashes") }).after(100),
    ],
    ["whose added service keeps crashing", undone, (world) => world.deploy({ api: app("app:crashes") }).after(150)],
    ["whose node lacks a path", undone, (world) => world.deploy({ api: app("app:lacks-its-path") }).after(15)],
    ["that fits on no node yet", "deploying", (world) => world.deploy({ api: unplaceable }).after(599)],
    ["that fits on no node in ten minutes", undone, (world) => world.deploy({ api: unplaceable }).after(620)],
    ["without a timeout", "deploying", (world) => world.deploy({ api: unplaceable }, { timeout: 0 }).after(3_600)],
    [
      "that has failed and recovers",
      "good",
      (world) => {
        world.deployStack({ api: app("app:1", { deploy: on("node3") }) }, { timeout: seconds(20) }).after(30)
        expect(outcomesOf(world)).toBe("failed")
        world.join("node3")
        world.after(10)
      },
    ],
    [
      "that fails across an election",
      undone,
      (world) => {
        world.deploy({ web: app("app:crashes") }).after(3)
        world.changeLeader()
        world.after(30)
      },
    ],
    [
      "that the next one overtakes",
      "superseded, good",
      (world) =>
        world
          .deploy({ web: app("app:2") })
          .after(1)
          .deploy({ web: app("app:3") })
          .after(10),
    ],
    [
      "that the next one overtakes while it is degraded",
      "failed, good",
      (world) =>
        world
          .deploy({ web: unplaceable })
          .after(1)
          .deploy({ web: app("app:3") })
          .after(10),
    ],
    [
      "that `service update` overtakes",
      "superseded",
      (world) =>
        world
          .deploy({ web: app("app:2") })
          .after(1)
          .setImage("web", "app:3")
          .after(10),
    ],
    [
      "that is scaled up",
      "good",
      (world) =>
        world
          .deploy({ web: app("app:2") })
          .setReplicas("web", 3)
          .after(20),
    ],
    [
      "that is scaled to 0",
      "superseded",
      (world) =>
        world
          .deploy({ web: app("app:2") })
          .setReplicas("web", 0)
          .after(20),
    ],
    [
      "that leaves a service as the release before has broken it",
      "failed, failed",
      (world) =>
        world
          .deploy({ web: app("app:crashes", pausing) })
          .after(30)
          .deploy({ db: app("db:2") })
          .after(30),
    ],
    [
      "beside an unchanged service that has begun to crash",
      "deploying",
      (world) => {
        world.behaviours.set("db:1", { exit: { after: 100, code: 1 } })
        world
          .deploy({ web: app("app:2") })
          .after(1)
          .exit("db")
          .after(30)
      },
    ],
    [
      "beside an unchanged service that was crashing for another reason",
      "good, good",
      (world) => {
        world.behaviours.set("db:1", { exit: { after: 100, code: 1 } })
        world.deploy({ web: app("app:2") }).after(10)
        world
          .exit("db")
          .after(1)
          .deploy({ web: app("app:3") })
          .after(30)
      },
    ],
  ])("%s is: %s", expectOutcomes)
})

describe("a release with a migration", () => {
  const release = (image: string, required = true) => ({
    migrate: { image, restart: "no" },
    web: app("app:2", migrated(required)),
  })

  it.each<readonly [string, string, Story]>([
    ["that finishes", "good", (world) => world.deploy(release("app:finishes")).after(10)],
    ["that fails", undone, (world) => world.deploy(release("app:crashes")).after(30)],
    ["that fails and is optional", "good", (world) => world.deploy(release("app:crashes", false)).after(30)],
    ["that outlasts the timeout", "deploying", (world) => world.deploy(release("app:finishes-after-12m")).after(700)],
    ["that finishes after the timeout", "good", (world) => world.deploy(release("app:finishes-after-12m")).after(740)],
  ])("%s is: %s", expectOutcomes)
})

describe("a release whose node", () => {
  function loseNode(world: StackWorld, span_s: number): StackWorld {
    world.deploy({ db: app("db:2", pinned) }, { timeout: seconds(20) }).after(1)
    world.down("node2")
    return world.after(span_s)
  }

  it.each<readonly [string, string, Story]>([
    ["is down long after the timeout", "deploying", (world) => loseNode(world, 300)],
    [
      "returns long after the timeout",
      "good",
      (world) => {
        loseNode(world, 300).up("node2")
        world.after(30)
      },
    ],
  ])("%s is: %s", expectOutcomes)
})

describe("a good release", () => {
  const late = (world: StackWorld) => world.deploy({ web: app("app:crashes-after-40s") })
  const good = (world: StackWorld) => world.deploy({ web: app("app:2") }).after(10)
  const crashedTwice = (world: StackWorld, key: string) => good(world).exit(key).after(10).exit(key)

  it.each<readonly [string, string, Story]>([
    ["whose service has crashed once", "good", (world) => late(world).after(60)],
    ["whose service crashes in a loop", "failed later", (world) => late(world).after(150)],
    ["whose service has just crashed twice", "failed later", (world) => crashedTwice(world, "web").after(10)],
    ["whose service has recovered", "good", (world) => crashedTwice(world, "web").after(60)],
    ["whose unchanged service crashes twice", "good", (world) => crashedTwice(world, "db").after(10)],
    ["whose service you roll back", "failed later", (world) => good(world).rollBackService("web").after(60)],
    [
      "and the next, which came before the first crash",
      "failed later, failed later",
      (world) =>
        late(world)
          .after(10)
          .deploy({ db: app("db:2") })
          .after(180),
    ],
    [
      "that has failed later, and the next, which crashes",
      `failed later, ${undone}`,
      (world) =>
        late(world)
          .after(120)
          .deploy({ web: app("app:crashes") })
          .after(30),
    ],
    [
      "and its copy from a rollback, when they crash",
      "failed later, failed, failed later (restores 2)",
      (world) =>
        late(world)
          .after(10)
          .deploy({ web: app("app:crashes") })
          .after(180),
    ],
  ])("%s is: %s", expectOutcomes)
})

describe("an automatic rollback past a release that has failed later", () => {
  it.each([
    ["a writable volume", { db: app("db:1", { ...pinned, volumes: ["data:/data"] }) }, "change the volumes of shop_db"],
    ["a service that has worked", { cache: app() }, "remove shop_cache"],
  ])("is left to the user if it would take %s", (_, added, effect) => {
    const world = opened()
    world.deploy({ web: app("app:crashes-after-40s"), ...added }).after(120)
    world.deploy({ web: app("app:crashes"), ...added }).after(30)
    expect(outcomesOf(world)).toBe("failed later, failed")
    const Reason = expect.stringContaining(`${effect}. To return to it: drydock stack rollback --to 1 shop`)
    expect(world.releases.at(-1)?.Release.Outcome?.Undo).toEqual({ State: "refused", Reason })
  })
})

it("an automatic rollback comes five seconds after the failure", () => {
  const world = opened().deploy({ api: app("app:lacks-its-path") })
  expect([outcomesOf(world.after(4.9)), outcomesOf(world.after(1))]).toEqual([
    "failed",
    expect.stringMatching(/restores 1/),
  ])
})

describe("the examiner, 30 s into the release of a script", () => {
  const finished = (world: StackWorld) => world.deploy({ script: script("app:finishes") }).after(10)
  const slow = { script: script("app:finishes-after-1m") }
  const long = { script: script("app:finishes-after-12m") }

  it.each<readonly [string, "waits" | "does not wait", Story]>([
    ["that is new", "does not wait", (world) => world.deploy(slow)],
    ["that finished last time", "waits", (world) => finished(world).deploy(slow)],
    ["whose last run it cuts short", "waits", (world) => finished(world).deploy(long).after(20).deploy(slow)],
    ["after its timeout", "does not wait", (world) => finished(world).deploy(slow, { timeout: seconds(20) })],
    [
      "that was a server at the last timeout",
      "does not wait",
      (world) => finished(world).deploy(long).after(610).deploy(slow),
    ],
    ["that is now always restarted", "does not wait", (world) => finished(world).deploy({ script: app() })],
    [
      "that was a server before a bug made it exit",
      "does not wait",
      (world) => finished(world.deploy({ script: script("app:1") }).after(660)).deploy(slow),
    ],
    [
      "whose last run took longer than it would wait",
      "does not wait",
      (world) => world.deploy(long).after(730).deploy(slow),
    ],
    [
      "whose long last run fits into the timeout",
      "waits",
      (world) =>
        world
          .deploy(long)
          .after(730)
          .deploy(slow, { timeout: minutes(60) }),
    ],
    ["of which only an earlier run was long", "waits", (world) => finished(world.deploy(long).after(730)).deploy(slow)],
    [
      "that a rollback turns into a server again",
      "does not wait",
      (world) =>
        finished(world.deploy({ script: script("app:1") }).after(10)).request({ op: "stack.rollback", name: "shop" }),
    ],
  ])("%s, %s", (_, expected, story) => {
    const world = opened()
    story(world)
    const record = world.after(30).releases.at(-1) ?? expect.unreachable()
    const { failures, undecided } = complete(new Examiner().examine(world.store.begin(world.now), record))
    expect(failures).toEqual([])
    expect(undecided).toMatchObject(expected === "waits" ? [{ Name: "shop_script", Kind: "one-shot" }] : [])
  })
})
