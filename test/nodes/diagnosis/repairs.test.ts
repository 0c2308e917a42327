// docs/reference/cli.md, "The list of problems": a problem has a command only if that is safe. The tests in problems/
// run such commands.

import { describe, expect, it } from "vitest"
import { on, placed, StackWorld } from "../manager/stacks/stack-world.ts"
import { app, commandsOf, database, problemsOf, type Story } from "./diagnosed.ts"

/** Release 1 is good. Its data is on node1. */
const opened = (db: object): StackWorld => new StackWorld().deployStack({ db }).after(20)

function offeredAfter(db: object, story: Story) {
  const world = opened(db)
  story(world)
  const problems = problemsOf(world.after(20))
  expect(problems).not.toEqual([])
  return { commands: commandsOf(problems).join("; ") || "none", problems }
}

const crashing = "app:crashes"
const unplaceable = { resources: { reservations: { memory: "900G" } } }
const toRelease = "drydock stack rollback --to 1 shop"
const toRevision = (revision: number): string => `drydock service rollback --to ${revision} shop_db`

describe("the rollback that is offered for a service without data", () => {
  it.each<readonly [string, string, Story]>([
    ["after a bad release", toRelease, (world) => world.deployStack({ db: app({}, crashing) })],
    ["after a release that fits on no node", toRelease, (world) => world.deployStack({ db: app(unplaceable) })],
    ["after a bad update", toRevision(1), (world) => world.setImage("db", crashing)],
    [
      "after two bad updates",
      toRevision(1),
      (world) => world.setImage("db", crashing).after(20).setImage("db", "app:is-missing"),
    ],
    [
      "after a good update and a bad one",
      toRevision(2),
      (world) => world.setImage("db", "app:2").after(20).setImage("db", crashing),
    ],
    [
      "after a bad release that has added another service",
      toRevision(1),
      (world) => world.deployStack({ db: app({}, crashing), cache: app() }),
    ],
    ["after a release that the leader will undo", "none", (world) => world.deploy({ db: app(unplaceable) })],
    [
      "for a crash loop long after an update",
      "none",
      (world) => {
        world.setImage("db", "app:2").after(600)
        world.behaviours.set("app:2", { exit: { after: 1_000, code: 1 } })
        world.exit("db")
      },
    ],
  ])("%s is: %s", (_, expected, story) => {
    expect(offeredAfter(app(), story).commands).toBe(expected)
  })

  it.each([
    ["crashed", app({}, crashing)],
    ["had no node", app(placed("node.labels.a==b"))],
  ])("is none if the release before %s", (_, first) => {
    expect(offeredAfter(first, (world) => world.deployStack({ db: app({}, "app:is-missing") })).commands).toBe("none")
  })
})

describe("the rollback that is offered for a database", () => {
  const db = database("stay")
  /** The same image begins to crash with another setting. */
  const misconfigured = (world: StackWorld, more: object = {}) => {
    world.behaviours.set("db:1", { exit: { after: 1_000, code: 1 } })
    return world.deployStack({ db: { ...db, environment: { A: 1 }, ...more } })
  }

  it.for<readonly [string, string, Story, string?]>([
    ["with a wrong setting", toRelease, misconfigured],
    ["whose new image never ran", toRelease, (world) => world.deployStack({ db: { ...db, image: "app:is-missing" } })],
    ["whose new image has had the data", "none", (world) => world.setImage("db", crashing), "can still read the data"],
    [
      "whose image before the last one has had the data",
      "none",
      (world) => world.setImage("db", crashing).after(20).setImage("db", "app:is-missing"),
      "can still read the data",
    ],
    [
      "that was upgraded by hand before a bad release",
      "drydock stack rollback --to 2 shop",
      (world) =>
        world
          .setImage("db", "db:2")
          .after(20)
          .deployStack({ db: { ...db, image: "app:is-missing" } }),
    ],
    [
      "that has had another mount",
      "none",
      (world) => misconfigured(world, { volumes: ["data:/other"] }),
      "mounts other data",
    ],
  ])("%s is: %s", ([, expected, story, warning = ""]) => {
    const { commands, problems } = offeredAfter(db, story)
    expect([commands, problems[0]?.Evidence.join()]).toEqual([expected, expect.stringContaining(warning)])
  })
})

describe("the command that is offered", () => {
  const never = { restart_policy: { condition: "none" } }
  const activate = "drydock node update --availability active node1"
  const drain = (world: StackWorld) => world.availability("node1", "drain")

  function relabel(world: StackWorld, labels: Record<string, string>): void {
    world.label("node1", { disk: "ssd" })
    world.after(20).label("node1", labels)
  }

  function loseForAWhile(world: StackWorld): void {
    world.withoutProtection().down("node1")
    world.after(30).up("node1")
  }

  const ssd = app(placed("node.labels.disk==ssd"))

  it.each<readonly [string, string, object, Story]>([
    ["for a drained home", activate, database("stay"), drain],
    ["for the drained node of a constraint", activate, app(on("node1")), drain],
    ["for a node that is down", "none", database("stay"), (world) => world.down("node1")],
    ["for a removed label", "drydock node update --label-add disk=ssd node1", ssd, (world) => relabel(world, {})],
    ["for a label that has another value now", "none", ssd, (world) => relabel(world, { disk: "hdd" })],
    [
      "for a killed task",
      "drydock service update --force shop_db",
      database("per-node", never),
      (world) => world.exit("db", 137),
    ],
    ["for a task that has failed by itself", "none", database("per-node", never), (world) => world.exit("db", 1)],
    [
      "for a killed task whose data is on a drained node",
      "none",
      database("per-node", never),
      (world) => drain(world.exit("db", 137)),
    ],
    ["for a database that has started empty", "drydock volume use shop_data node1", database(), loseForAWhile],
    ["while the node with its data is down", "none", database(), (world) => world.down("node1")],
  ])("%s is: %s", (_, expected, db, story) => {
    expect(offeredAfter(db, story).commands).toBe(expected)
  })

  it.each<readonly [string, Story]>([
    ["down", (world) => world.down("node1")],
    ["removed", (world) => world.removeNode("node1")],
  ])("for a home that is %s is none, and an empty volume is the last resort", (_, story) => {
    const { commands, problems } = offeredAfter(database("stay"), story)
    const lastResort = { Command: "drydock volume use --empty shop_data node2", Loses: "all data in shop_data" }
    expect([commands, problems[0]?.LastResort]).toEqual(["none", lastResort])
  })

  it("by a client that sees only what it can list is none", () => {
    const world = opened(app(on("node1")))
    drain(world)
    const problems = problemsOf(world.after(5), { listed: true })
    expect([problems.length, commandsOf(problems)]).toEqual([1, []])
  })
})
