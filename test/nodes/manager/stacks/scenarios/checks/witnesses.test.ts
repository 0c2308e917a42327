import { expect, it } from "vitest"
import { asciiGlyphs } from "../../../../../../cli/watch/glyphs.ts"
import { problemsList } from "../../../../../../cli/watch/problems.ts"
import { problemsOf } from "../../../../../../sim/cluster/problems.ts"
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

it("a failing check quotes what other services log meanwhile, errors and dependencies first", async () => {
  const shop = await opened()
  shop.shell("api", "echo Error: refused $TOKEN >/next")
  shop.shell("db", "echo FATAL: too many clients >/next")
  shop.shell("quiet", "echo entering maintenance mode >/next")
  shop.shell("web", "mv /w/cart /w/lost")
  shop.cluster.run("10s")

  const expected = [
    "shop_db logs: FATAL: too many clients",
    "shop_api logs: Error: refused ***",
    "shop_quiet logs: entering maintenance mode",
  ]
  expect((await shop.does("why shop")).match(/shop_\w+ logs: .*/g)).toEqual(expected)
  const frame = problemsList(problemsIn(shop), -1, 100, 6, asciiGlyphs).map((line) =>
    line.map(({ text }) => text).join(""),
  )
  expect(frame.join("\n").match(/shop_\w+ logs: .*\S/g)).toEqual(expected)
  expect(problemsIn(shop)).toMatchObject([{ Kind: "check", LoggedErrors: expected }])
})

it("a service that was scaled to 0 comes before the check that fails without it", async () => {
  const shop = await opened()
  await shop.does("service scale --detach shop_web=0")
  shop.cluster.run("30s")
  expect(problemsIn(shop)).toMatchObject([{ Cause: "shop_web is down: it is scaled to 0" }, { Kind: "check" }])
})

it("any replica is quoted, and an error from just before the last pass is not", async () => {
  const shop = await opened()
  await shop.does("service scale shop_api=3")
  shop.shell("db", "echo ERROR: duplicate key >/next")
  shop.cluster.run("6s")
  shop.shell("web", "mv /w/cart /w/lost")
  shop.cluster.exec(shop.cluster.running("shop_api")[2] ?? expect.unreachable(), "echo pool is empty >/next")
  shop.cluster.run("10s")
  expect(problemsIn(shop)).toMatchObject([{ LoggedErrors: ["shop_api logs: pool is empty"] }])
})

it("a check that fails every second run is a warning with its rate, which costs no further writes", async () => {
  const shop = new CheckedShop({ managers: 1, workers: 0 })
  const test = "[ -e /bad ] || exit 0; rm /odd 2>/dev/null && exit 0; touch /odd; echo no cart; exit 1"
  await shop.push({ web: web(1), check: watching({}, test) })
  shop.shell("check", "touch /bad")
  shop.cluster.run("1m")
  expect(shop.healthLine()).toMatch(/^the check shop_check often fails \(\d of \d+ runs\): no cart$/)
  expect(problemsIn(shop)).toMatchObject([{ Kind: "check", Level: "warning" }])

  const index = shop.cluster.world.bestStore()?.index
  shop.cluster.run("3m")
  expect(shop.cluster.world.bestStore()?.index).toBe(index)
  shop.cluster.converge()

  shop.shell("check", "rm /bad")
  shop.cluster.run("1m")
  expect(shop.healthLine()).toBe("healthy")
})

it("a harmless new line does not hide the error of an incident that has come back", async () => {
  const shop = await opened()
  shop.shell("db", "(echo ERROR long ago; echo checkpoint complete) >/next")
  shop.shell("web", "mv /w/cart /w/lost")
  shop.cluster.run("10s")
  const LoggedErrors = ["shop_db logs: checkpoint complete", "shop_db also logs: ERROR long ago"]
  expect(problemsIn(shop)).toMatchObject([{ LoggedErrors }])
})
