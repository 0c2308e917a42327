import { describe, expect, it } from "vitest"
import { Random } from "../../../../core/random.ts"
import { Alerts, alertLook_ms } from "../../../../nodes/diagnosis/alerts.ts"
import { problemsOf } from "../../../../sim/cluster/problems.ts"
import { kinds } from "./incident.ts"
import { app, SurveyedShop } from "./surveyed-shop.ts"

/** Looks at the problems as often as a manager does. */
function listen({ cluster: { world } }: SurveyedShop) {
  const alerts = new Alerts()
  const heard = { firstProblemAt: Infinity, alerts: [] as Array<{ at: number; cause: string }> }
  const look = () => {
    const problems = problemsOf(world, world.bestStore())
    if (problems.length > 0) heard.firstProblemAt = Math.min(heard.firstProblemAt, world.now)
    alerts.see(problems, world.leader() !== undefined)
    for (const alert of alerts.take(world.now)) {
      heard.alerts.push({ at: world.now, cause: alert.problem.Cause })
      alerts.sent(world.now, alert, true)
    }
    world.queue.after(alertLook_ms, look)
  }
  look()
  return heard
}

describe("alerts about a simulated shop", () => {
  it.each(kinds)("come within a minute of a problem: $name", async (kind) => {
    const shop = await SurveyedShop.open(`alert ${kind.name}`)
    const heard = listen(shop)
    await kind.inject({ shop, random: new Random(1), victim: "web" })
    shop.cluster.run("2m")

    // Under `on-failure`, that is a script which has completed, and no problem.
    if (kind.name.startsWith("a server exits with 0"))
      return expect(heard).toEqual({ firstProblemAt: Infinity, alerts: [] })
    expect((heard.alerts[0]?.at ?? Infinity) - heard.firstProblemAt).toBeLessThanOrEqual(60_000)
  })

  it("do not come for 100 good deploys and drains", async () => {
    const shop = await SurveyedShop.open("no alerts")
    const heard = listen(shop)
    for (let round = 0; round < 50; round++) {
      await shop.release({ web: { ...app(), environment: { DB_HOST: `db${round}` } } })
      const node = [shop.spare, "manager2", "manager3"][round % 3]
      await shop.must(`node update --availability drain ${node}`)
      shop.cluster.run("45s")
      await shop.must(`node update --availability active ${node}`)
    }
    expect(heard.alerts).toEqual([])
  })
})
