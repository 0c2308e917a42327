import { describe, expect, it } from "vitest"
import type { StackHistory } from "../../../../../../nodes/protocol/release.ts"
import { VersionedShop } from "./versions.ts"

const asksForVerdicts = ({ url }: Request): boolean => url.includes("verdicts=")

/** A shop whose leader gives no verdicts at the looks for which `isMute` holds. */
function ledBy(isMute: (look: number) => boolean): VersionedShop {
  const shop = new VersionedShop()
  let look = 0
  shop.intercept = (request, send) =>
    asksForVerdicts(request) && isMute(look++) ? send(new Request(request.url.replace(/\?.*/, ""), request)) : send()
  return shop
}

describe.each([
  ["gives verdicts", () => false],
  ["gives none", () => true],
  ["gives them only now and then", (look: number) => look < 30 && look % 2 === 0],
])("with a leader that %s", (_, isMute) => {
  it("a deploy exits with 0, 4 after a rollback, and 3 after a pause", async () => {
    const shop = ledBy(isMute)
    await shop.push(1)
    await shop.push(2, { kind: "crashing" }, 4)
    expect(shop.versions()).toEqual([1])
    await shop.push(3, { kind: "crashing", failure_action: "pause" }, 3)
  })

  it("each deploy gives a crashing service that it leaves alone its whole time, and then exits with 2", async () => {
    const shop = ledBy(isMute)
    await shop.push(1, { kind: "late-crashing" })
    shop.cluster.run(150_000)
    for (const _attempt of [1, 2]) {
      const start = shop.cluster.now
      expect(await shop.deploys(2)).toContain("shop_web: failed")
      expect(shop.cluster.now - start).toBeGreaterThan(120_000)
    }
  })
})

it("a deploy takes the leader's verdict, whatever the tasks look like", async () => {
  const shop = new VersionedShop()
  await shop.push(1)
  shop.intercept = async (request, send) => {
    if (!asksForVerdicts(request)) return send()
    const history = (await (await send()).json()) as StackHistory
    return Response.json({ ...history, Verdicts: history.Verdicts?.map(({ ID }) => ({ ID, Verdict: "paused" })) })
  }
  await shop.deploys(3)
})

it("a follower gets verdicts from each leader, and the deploy lists no tasks while nothing changes", async () => {
  const shop = new VersionedShop({ managers: 3 })
  const { cluster } = shop
  const replaceLeader = (): void => {
    const leader = cluster.leader() ?? ""
    cluster.apply({ type: "isolate", host: leader })
    cluster.run(5_000)
    cluster.apply({ type: "heal" })
  }
  if (cluster.leader() === "manager1") replaceLeader()
  cluster.converge()

  const verdictCounts: Array<number | undefined> = []
  let lists = 0
  shop.intercept = async (request, send) => {
    if (request.url.includes("/tasks?")) lists++
    if (!asksForVerdicts(request)) return send()
    if (verdictCounts.length === 5) replaceLeader()
    const history = (await (await send()).json()) as StackHistory
    verdictCounts.push(history.Verdicts?.length)
    return Response.json(history)
  }
  await shop.push(1, { migration_s: 120 })
  expect([...new Set(verdictCounts)]).toEqual([4])
  expect(lists).toBeLessThan(verdictCounts.length / 2)
})
