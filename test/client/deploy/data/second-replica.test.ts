import { expect, it } from "vitest"
import { Checkout, sleeper } from "../project.ts"

it("runs a second replica on the data of the first, once the whole advice of its refusal is followed", async () => {
  const shop = new Checkout()
  const save = (deploy: object) => shop.save({ web: { ...sleeper, volumes: ["./uploads:/uploads"], deploy } })
  save({ replicas: 1 })
  await shop.deploys()
  shop.shell("web", "echo kept > /uploads/file")

  save({ replicas: 2 })
  const [, constraint, label = ""] = /constraint (\S+), and "(\S+): per-node"/.exec(await shop.deploys(1)) ?? []
  const placement = { constraints: [constraint] }
  save({ replicas: 2, placement })
  expect(await shop.deploys(1)).toContain("only one replica of shop_web can run")

  save({ replicas: 2, placement, labels: { [label]: "per-node" } })
  await shop.deploys()
  expect(shop.cluster.running("shop_web")).toHaveLength(2)
  expect(shop.shell("web", "cat /uploads/file")).toBe("kept")
})
