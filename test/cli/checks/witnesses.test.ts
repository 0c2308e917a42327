import { expect, it } from "vitest"
import { problemsOf } from "../../../sim/cluster/problems.ts"
import { CheckedShop, watching, web } from "./checked-shop.ts"

const logger = (more: object = {}) => ({
  image: "busybox",
  stop_signal: "SIGKILL",
  environment: { TOKEN: "s3cr3t-of-the-service" },
  command: ["sh", "-c", "echo ERROR long ago; while sleep 1; do cat /next 2>/dev/null; rm -f /next; done"],
  ...more,
})

const problemsIn = ({ cluster: { world } }: CheckedShop) => problemsOf(world, world.bestStore())

async function opened(): Promise<CheckedShop> {
  const shop = new CheckedShop({ managers: 1, workers: 0 })
  const others = { api: logger({ depends_on: ["db"] }), db: logger(), quiet: logger() }
  await shop.push({ ...others, web: web(1), check: watching() })
  shop.cluster.run("1m")
  return shop
}

it("a failing check quotes the errors that other services log meanwhile, those of their dependencies first", async () => {
  const shop = await opened()
  shop.shell("api", "echo Error: refused $TOKEN >/next")
  shop.shell("db", "echo FATAL: too many clients >/next")
  shop.shell("quiet", "echo this cannot hurt >/next")
  shop.shell("web", "mv /w/cart /w/lost")
  shop.cluster.run("10s")

  const expected = ["shop_db logs: FATAL: too many clients", "shop_api logs: Error: refused ***"]
  expect((await shop.does("why shop")).match(/shop_\w+ logs: .*/g)).toEqual(expected)
  expect(problemsIn(shop)).toMatchObject([{ Kind: "check", LoggedErrors: expected }])
})

it("a service that was scaled to 0 comes before the check that fails without it", async () => {
  const shop = await opened()
  await shop.does("service scale --detach shop_web=0")
  shop.cluster.run("30s")
  expect(problemsIn(shop)).toMatchObject([{ Cause: "shop_web is down: it is scaled to 0" }, { Kind: "check" }])
})
