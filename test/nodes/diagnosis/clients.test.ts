// docs/reference/problems.md, "Clients of a service that is down".

import { describe, expect, it } from "vitest"
import { problemLines } from "../../../nodes/protocol/problem.ts"
import { on, StackWorld } from "../manager/stacks/stack-world.ts"
import { app, commandsOf, problemsOf, type Story } from "./diagnosed.ts"

const calling = (host: string) => ({ environment: { DB_HOST: host } })

/** A database on node2, and its client on node1. */
const shop = (client: object = calling("db"), db: object = app(on("node2"))): StackWorld =>
  new StackWorld().deployStack({ db, app: app(on("node1"), "app:1", client) }).after(600)

const summaryOf = (world: StackWorld): ReadonlyArray<string> =>
  problemsOf(world).map(({ Subject, Services }) => `${Subject.Name}: ${Services.join(" ").replaceAll("shop_", "")}`)

const loseDatabase = (world: StackWorld): StackWorld => world.availability("node2", "drain").after(1)
const merged = ["shop_db: db app"]
const apart = ["shop_db: db", "shop_app: app"]

describe("the crash of a service whose database is down", () => {
  it.each<readonly [string, object, ReadonlyArray<string>]>([
    ["has it in depends_on", { depends_on: ["db"] }, merged],
    ["has its name in a variable", calling("db"), merged],
    ["has its full name in a URL", { environment: { URL: "postgres://me:pw@tasks.shop_db/shop" } }, merged],
    ["has its name in its command", { command: "psql -h db" }, merged],
    ["has its name in its health check", { healthcheck: { test: "nc -z db 5432" } }, merged],
    ["only has a word like its name", { environment: { POSTGRES_DB: "db" }, command: "rails db migrate" }, apart],
    ["calls another host", calling("db.example.com"), apart],
  ])("if it %s, as in %j, is listed as %j", (_, client, expected) => {
    expect(summaryOf(loseDatabase(shop(client)).exit("app").after(1))).toEqual(expected)
  })

  it("is evidence of the database's problem, and brings no advice", () => {
    const text = problemsOf(loseDatabase(shop()).exit("app").after(1)).flatMap(problemLines).join("\n")
    expect(text).toContain("shop_app has failed: it exited with code 1 on node1. It needs shop_db")
    expect(text).not.toContain("correct the command")
  })

  it.each<readonly [string, Story]>([
    ["its program cannot be run", (world) => loseDatabase(world).exit("app", 127).after(1)],
    ["it was crashing before", (world) => loseDatabase(world.setImage("app", "app:crashes").after(300)).after(30)],
  ])("is a problem of its own if %s", (_, story) => {
    const world = shop()
    story(world)
    expect(summaryOf(world).slice(0, 2)).toEqual(apart)
  })

  it("is a consequence although it has crashed once before", () => {
    const world = shop().exit("app").after(100)
    expect(summaryOf(loseDatabase(world).exit("app").after(1))).toEqual(merged)
  })

  it("keeps its log as a witness, which shows if it has a fault of its own", () => {
    const problems = problemsOf(loseDatabase(shop()).exit("app").after(1))
    expect(problems).toMatchObject([{ Subject: { Name: "shop_db" }, Witnesses: [{ Service: "shop_app" }] }])
  })

  it("keeps its log as a witness if the database was only scaled to 0", () => {
    const problems = problemsOf(shop().setReplicas("db", 0).after(1).exit("app").after(1))
    expect(problems).toMatchObject([
      { Cause: "shop_db is down: it is scaled to 0", Witnesses: [{ Service: "shop_app" }] },
    ])
  })
})

describe("the crash of a client is a problem of its own", () => {
  it("while a replica of its database serves", () => {
    const world = shop(calling("db"), app({ replicas: 2, placement: { max_replicas_per_node: 1 } }))
    expect(summaryOf(loseDatabase(world).exit("app").after(1))).toEqual(apart)
  })

  it("if the stack file has its database with 0 replicas", () => {
    expect(
      summaryOf(
        shop(calling("db"), app({ replicas: 0 }))
          .exit("app")
          .after(1),
      ),
    ).toEqual(["shop_app: app"])
  })

  it("if the two call each other", () => {
    const world = shop(calling("db"), app({}, "app:1", calling("app")))
    expect(summaryOf(world.exit("db").exit("app").after(1))).toEqual(["shop_app: app", "shop_db: db"])
  })
})

describe("once its database is back, a client", () => {
  /** Crashes the client every 70 s for six minutes. */
  function crashOften(world: StackWorld): StackWorld {
    for (let round = 0; round < 5; round++) world.exit("app").after(70)
    return world
  }
  const regainDatabase = (world: StackWorld): StackWorld => world.availability("node2", "active").after(600)

  it("has no problem if it has crashed only meanwhile", () => {
    expect(summaryOf(crashOften(loseDatabase(shop())))).not.toContain("shop_app: app")
    expect(summaryOf(regainDatabase(crashOften(loseDatabase(shop()))))).toEqual([])
  })

  it("has no problem either if its spec does not name the database", () => {
    const world = regainDatabase(crashOften(loseDatabase(shop({}))))
    expect(summaryOf(world)).toEqual([])
    expect(summaryOf(world.exit("app").after(600))).toEqual(["shop_app: app"])
  })

  it.each<readonly [string, Story]>([
    ["before", (world) => regainDatabase(loseDatabase(crashOften(world).after(120)))],
    ["afterwards", (world) => crashOften(regainDatabase(loseDatabase(world))).after(600)],
  ])("keeps the warning about the crashes that it had %s", (_, story) => {
    const world = shop()
    story(world)
    expect(problemsOf(world)).toMatchObject([
      { Level: "warning", Subject: { Name: "shop_app" }, Advice: expect.stringContaining("correct the command") },
    ])
  })

  it("is offered a restart if its restart policy has given up meanwhile", () => {
    const client = { ...calling("db"), deploy: { ...on("node1"), restart_policy: { condition: "none" } } }
    const world = regainDatabase(loseDatabase(shop(client)).exit("app").after(30))
    expect(commandsOf(problemsOf(world))).toEqual(["drydock service update --force shop_app"])
  })
})

it("a single crash is not blamed on the command", () => {
  expect(problemsOf(shop().exit("app").after(1))).toMatchObject([{ Advice: "look for the cause in its log" }])
})
