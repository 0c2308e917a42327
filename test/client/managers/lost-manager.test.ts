import { describe, expect, it } from "vitest"
import { Shop, server } from "../../support/shop.ts"

const noLeader = (): Response =>
  Response.json({ message: "rpc error: code = Unknown desc = The swarm does not have a leader." }, { status: 500 })

async function deployed(): Promise<Shop> {
  const shop = new Shop()
  const db = { ...server, volumes: ["data:/data"] }
  shop.save({ db, web: { ...server, depends_on: ["db"] } }, { volumes: { data: {} } })
  await shop.deploys()
  return shop
}

const isWrite = ({ method, url }: Request): boolean => method === "DELETE" || /\/update\?/.test(url)

/**
 * The manager is lost for `span_ms`, at the `nth` request that follows the command's first write.
 * That request still takes effect. Returns whether the command has sent so many.
 */
function loseManager(shop: Shop, nth: number, span_ms: number): () => boolean {
  let sent: number | undefined
  let lostAt: number | undefined
  shop.intercept = async (request, send) => {
    if (lostAt !== undefined) return shop.cluster.now - lostAt < span_ms ? noLeader() : send()
    if (sent !== undefined) sent++
    else if (isWrite(request)) sent = 0
    const response = await send()
    if (sent !== nth) return response
    lostAt = shop.cluster.now
    return noLeader()
  }
  return () => lostAt !== undefined
}

const services = (shop: Shop) => shop.objects().services
const volumes = ({ cluster }: Shop) => cluster.world.hosts.flatMap(({ engine }) => engine.volumes())
const restarts = (shop: Shop) => services(shop).map(({ Spec }) => Object(Spec).TaskTemplate.ForceUpdate ?? 0)

describe.each([
  ["compose stop --yes", 0, (shop: Shop) => expect([...shop.tasks("db"), ...shop.tasks("web")]).toEqual([])],
  ["compose restart", 0, (shop: Shop) => expect(restarts(shop)).toEqual([1, 1])],
  ["compose down --yes --volumes", 0, (shop: Shop) => expect([...services(shop), ...volumes(shop)]).toEqual([])],
  ["stack rm shop", 0, (shop: Shop) => expect(shop.objects().networks).toHaveLength(1)],
  // Their one write is not repeated.
  ["service update --force shop_web", 1, (shop: Shop) => expect(shop.started("web")).toHaveLength(2)],
  ["service scale shop_web=2", 1, (shop: Shop) => expect(shop.tasks("web")).toHaveLength(2)],
])("%s", (command, first, expectResult) => {
  it("finishes, whichever request meets an election", async () => {
    for (let nth = first, isMet = true; isMet; nth++) {
      const shop = await deployed()
      const wasLost = loseManager(shop, nth, 20_000)
      const { code, text } = await shop.run(...command.split(" "))
      expect(code, `request ${nth}: ${text}`).toBe(0)
      expectResult(shop)
      isMet = wasLost()
    }
  })

  it("gives up after a minute without a manager", async () => {
    const shop = await deployed()
    const start = shop.cluster.now
    loseManager(shop, 1, Number.POSITIVE_INFINITY)
    expect(await shop.does(command, 1)).toMatch(/Waiting for a manager: .*does not have a leader/)
    expect(shop.cluster.now - start).toBeGreaterThanOrEqual(60_000)
    expect(shop.cluster.now - start).toBeLessThan(70_000)
  })

  it("fails at once if its first request finds no manager", async () => {
    const shop = await deployed()
    const start = shop.cluster.now
    shop.intercept = async () => noLeader()
    await shop.does(command, 1)
    expect(shop.cluster.now).toBe(start)
  })
})
