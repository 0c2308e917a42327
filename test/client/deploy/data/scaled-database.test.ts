import { expect, it } from "vitest"
import { Checkout } from "../project.ts"

it("a project that scales up its database is told to keep one replica, and is not offered per-node", async () => {
  const shop = new Checkout()
  const db = {
    image: "postgres:17",
    environment: { POSTGRES_PASSWORD: "x" },
    volumes: ["data:/var/lib/postgresql/data"],
  }
  const save = (replicas: number) => shop.save({ db: { ...db, deploy: { replicas } } }, { volumes: { data: {} } })
  save(1)
  await shop.deploys()
  shop.shell("db", "touch /var/lib/postgresql/data/row")

  save(3)
  const refusal = await shop.deploys(1)
  expect(refusal).toContain("Set deploy.replicas to 1")
  expect(refusal).not.toContain("per-node")

  save(1)
  await shop.deploys()
  expect(shop.shell("db", "ls /var/lib/postgresql/data")).toContain("row")
})
