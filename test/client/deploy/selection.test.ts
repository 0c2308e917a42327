import { expect, it } from "vitest"
import { Checkout, sleeper } from "./project.ts"

const version = (V: number, more = {}) => ({ ...sleeper, environment: { V }, ...more })
const versions = (shop: Checkout): string => ["app", "db"].map((key) => shop.shell(key, "echo $V")).join(" ")

it("deploys only the named services, as releases that roll back one by one", async () => {
  const shop = new Checkout()
  const depends_on = ["db"]
  shop.save({ app: version(1, { depends_on }), db: version(1) })
  expect(await shop.deploys(1, "app")).toContain("app depends on db, which is not deployed")
  await shop.deploys()

  shop.save({
    app: version(2, { depends_on }),
    db: version(2),
    broken: { build: "nowhere", volumes: ["./typo:/a:ro"] },
  })
  expect(await shop.deploys(0, "app")).not.toContain("--prune")
  expect(versions(shop)).toBe("2 1")
  await shop.deploys(0, "db")
  await shop.run("stack", "rollback", "shop")
  expect(versions(shop)).toBe("2 1")

  shop.save({ app: version(3, { command: "false" }), db: version(3) })
  await shop.deploys(4, "app")
  expect([versions(shop), shop.objects().services.length]).toEqual(["2 1", 2])
})

it("gives a service the same spec alone as with the others", async () => {
  const shop = new Checkout()
  shop.write("app/Dockerfile", "FROM alpine\nRUN touch /built\n")
  const volumes = ["./data:/data"]
  const depends_on = { migrate: { condition: "service_completed_successfully" } }
  shop.save({
    app: { ...sleeper, image: "mine", build: "app", links: ["db:store"], volumes: ["./app:/app:ro"], depends_on },
    migrate: { image: "mine", command: "true", volumes },
    db: { ...sleeper, volumes },
    tool: { ...sleeper, profiles: ["tools"], volumes },
  })
  await shop.deploys()
  for (const key of ["app", "migrate", "db"]) expect(await shop.deploys(0, key)).toContain("is at release 1")
  await shop.deploys(0, "tool")
  expect(shop.started("tool")).toHaveLength(1)
})

it("refuses an unknown service, and to prune beside a named one", async () => {
  const shop = new Checkout()
  shop.save({ app: sleeper })
  expect(await shop.deploys(1, "typo")).toContain("no such service: typo")
  expect(await shop.deploys(1, "--prune", "app")).toContain("--prune needs the whole project")
})
