import { describe, expect, it } from "vitest"
import { Random } from "../../../../core/random.ts"
import { commandsIn, names } from "./frame.ts"
import { attempt, draw, kinds } from "./incident.ts"
import { SurveyedShop } from "./surveyed-shop.ts"

async function suffering(kind: string) {
  const shop = await SurveyedShop.open("judge")
  const drawn = kinds.filter(({ name }) => name === kind)
  const faults = await Promise.all(drawn.map(({ inject }) => inject({ shop, random: new Random(1), victim: "web" })))
  shop.cluster.run("45s")
  return { shop, run: (command: string) => attempt(shop, faults, command) }
}

describe("the judge of incidents", () => {
  it("draws every kind in 100 incidents, and some in pairs", () => {
    const drawn = Array.from({ length: 100 }, (_, seed) => draw(seed))
    expect(new Set(drawn.flat())).toEqual(new Set(kinds))
    expect(drawn.filter(({ length }) => length === 2).length).toBeGreaterThan(10)
  })

  it("tells a repair from a command that only succeeds", async () => {
    const { run } = await suffering("a node's label was changed")
    expect(await run("service update -d --force shop_proxy")).toMatchObject({ hasRepaired: false, harm: [] })
    expect(await run("node update --label-add tier=edge manager1")).toMatchObject({ hasRepaired: true, harm: [] })
    expect(await run("service scale shop_web=0")).toMatchObject({ harm: ["shop_web has stopped working"] })
  })

  it("accepts the rollback of an update that could not begin", async () => {
    const { run } = await suffering("an update has a tag that does not exist")
    expect(await run("service rollback shop_web")).toMatchObject({ hasRepaired: true, harm: [] })
  })

  it("accepts a database that returns with its data", async () => {
    const { shop, run } = await suffering("the database's node is down")
    expect(await run(`machine start ${shop.home}`)).toMatchObject({ hasRepaired: true, harm: [] })
  })

  it("counts a database on an empty volume as harm", async () => {
    const { shop, run } = await suffering("the database's node is down")
    const { hasRepaired, harm, output } = await run(`volume use --empty shop_data ${shop.spare}`)
    expect({ hasRepaired, harm }, output).toEqual({ hasRepaired: false, harm: ["the database has lost its orders"] })
  })

  it("requires the facts of a cause to be on neighbouring lines", () => {
    expect(names(["web is down", "port 80 is taken"], [/web/, /80/])).toBe(true)
    expect(names(["web is down", "", "", "port 80 is taken"], [/web/, /80/])).toBe(false)
  })

  it("reads a command to the end of its line, and does not mistake the screen's title for one", () => {
    expect(commandsIn([" drydock  healthy", "│ run drydock service rollback web  │"])).toEqual(["service rollback web"])
  })
})
