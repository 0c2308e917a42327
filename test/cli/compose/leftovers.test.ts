import { expect, it } from "vitest"
import { onWorker, Shop, server } from "../../support/shop.ts"

/** A deployed project, of which the manager's engine still has a stopped container. */
async function besideLeftover(db: object = { deploy: onWorker }): Promise<Shop> {
  const shop = new Shop()
  shop.save({ db: { ...server, network_mode: "none" } })
  await shop.does("compose create")
  shop.save({ db: { ...server, ...db } })
  await shop.deploys()
  return shop
}

it("stop, start, restart, run, cp and top reach the deployed project beside a stopped container", async () => {
  const shop = await besideLeftover({ deploy: onWorker, volumes: ["/srv/a:/a"] })
  await shop.does("compose stop --yes")
  expect([shop.tasks("db"), await shop.does("compose top")]).toEqual([[], ""])
  await shop.does("compose start")
  const [first] = shop.tasks("db")
  await shop.does("compose restart")
  expect(shop.tasks("db")[0]?.ID).not.toBe(first?.ID)
  await shop.does("compose run --rm -T db touch /a/ran")
  await shop.does("compose cp compose.yaml db:/a")
  expect(shop.each("db", "ls /a")).toEqual(["compose.yaml ran"])
  expect(await shop.does("compose top")).toMatch(/^db +1 .*sleep 1d/m)
  expect(await shop.does("compose up -d", 1)).toContain("second copy")
  expect(await shop.does("ps -q")).toBe("")
})

it.each(["down --yes", "rm -f"])("%s removes only the stopped container, and fails", async (line) => {
  const shop = await besideLeftover()
  expect(await shop.does(`compose ${line}`, 1)).toContain("still deployed")
  expect([await shop.does("ps -aq"), shop.tasks("db").length]).toEqual(["", 1])
  await shop.does("compose down --yes")
  expect(await shop.does("service ls -q")).toBe("")
})

it("a deploy names the command that removes what compose has left", async () => {
  const shop = new Shop()
  shop.save({ db: server })
  await shop.does("compose create")
  expect(await shop.deploys(1)).toContain("'docker compose down'")
})

it("a filter by name finds a task's container by its container_name", async () => {
  const shop = new Shop({ workers: 0 })
  shop.save({ db: { ...server, container_name: "my-db" }, other: server })
  await shop.deploys()
  for (const pattern of ["^my-db$", "^/my-db$", "my-d"])
    expect(await shop.does(`ps -f name=${pattern} --format {{.Names}}`)).toMatch(/^shop_db\.1\.\w+\n$/)
  expect(await shop.does("ps -q -f name=^my$")).toBe("")
})
