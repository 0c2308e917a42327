// The advice for a volume on a lost node, and what `why` and `history` say after it was followed.

import { describe, expect, it } from "vitest"
import { database, file, Troubled } from "./troubled.ts"

/** Deploys a database with a row, exports its volume, and crashes its host. Returns that host and the other worker. */
async function loseDatabase(world: Troubled): Promise<readonly [lost: string, other: string]> {
  await world.release(file(database("follow")))
  world.shell("app", "echo row > /data/table")
  await world.type("backup --no-encrypt saved")
  const lost = world.home
  world.cluster.act({ do: "crash", host: lost })
  world.cluster.run("5m")
  return [lost, lost === "worker1" ? "worker2" : "worker1"]
}

const output = async (world: Troubled, line: string): Promise<string> => (await world.run(...line.split(" "))).text

describe("for a volume on a lost node", () => {
  it("why offers a backup before an empty volume, and records the import", async () => {
    const world = new Troubled()
    const [lost, other] = await loseDatabase(world)
    const [, command = ""] =
      /without later writes: (.+)\n {2}last resort/.exec(await output(world, "why shop_app")) ?? []
    await world.type(command.replace("FOLDER", "saved"))
    expect(world.shell("app", "cat /data/table")).toBe("row")

    const decision = `the data on ${lost} was given up, and shop_data was restored on ${other} from an archive`
    for (const line of ["why shop_app", "why shop", "history", "history shop_app"])
      expect(await output(world, line)).toMatch(new RegExp(`${decision}.* by a client on manager1`))
  })

  it("why records an empty start, and dates the move to it", async () => {
    const world = new Troubled()
    const [lost, other] = await loseDatabase(world)
    for (const line of ["why shop_app", "history"]) expect(await output(world, line)).not.toContain("moved to")
    const decidedAt = world.cluster.now
    await world.type(`volume use --empty --force shop_data ${other}`)

    const { Statements } = world.cluster.request({ op: "why", name: "shop_app" })
    const timeOf = (text: string): number => Date.parse(Statements.find(({ What }) => What.includes(text))?.At ?? "")
    expect(timeOf(`the data on ${lost} was given up, and shop_data was started empty`)).toBeGreaterThanOrEqual(
      decidedAt,
    )
    expect(timeOf(`moved to ${other}`)).toBeGreaterThan(decidedAt)
  })

  it("a command is offered only to the stack that has the volume", async () => {
    const world = new Troubled()
    const [lost] = await loseDatabase(world)
    await world.type(`service create -d --name other --constraint node.hostname==${lost} nginx`)
    expect(await output(world, "why shop_app")).toContain("volume use --empty shop_data")
    for (const line of ["why other", "why"]) expect(await output(world, line)).not.toContain("drydock volume")
  })
})

it("the history names the volume in which an import has set the earlier files aside", async () => {
  const world = new Troubled()
  await world.release(file(database("follow")))
  world.shell("app", "echo row > /data/table")
  await world.type("volume export -o backup.tar shop_data")
  await world.type("volume import -i backup.tar shop_data")
  expect(await output(world, "history")).toMatch(
    /the files on worker\d were set aside as shop_data\.\S+, and shop_data/,
  )
})

it("a refused volume use leaves no event", async () => {
  const world = new Troubled()
  await world.release(file(database("follow")))
  expect(await world.run("volume", "use", "--force", "shop_data", world.home)).toMatchObject({ code: 1 })
  expect(await output(world, "history")).not.toContain("volume use")
})

it("a request for why without a name has all problems", async () => {
  const world = new Troubled()
  const [lost] = await loseDatabase(world)
  expect(world.cluster.request({ op: "why" }).Problems).toMatchObject([{ Subject: { Name: lost } }])
})
