import { expect, it } from "vitest"
import { Shop } from "../../support/shop.ts"

it("logs takes a service, also a crashed one, or one of its slots, and keeps docker's error for other names", async () => {
  const shop = new Shop({ managers: 1, workers: 1 })
  const create = (name: string, script: string) =>
    shop.run("service", "create", "--detach", "--no-resolve-image", "--name", name, "busybox", "sh", "-c", script)
  await create("s_web", "echo hello; sleep 1000")
  await create("s_bad", "echo goodbye; exit 1")
  shop.cluster.run("20s")

  expect(await shop.does("logs s_web")).toMatch(/^s_web\.1\.\S+ +\| hello\n$/)
  expect(await shop.does("logs s_web.1")).toContain("| hello")
  expect(await shop.does("logs s_bad")).toContain("| goodbye")
  expect(await shop.does("logs s_wbe", 1)).toContain("No such container: s_wbe")
  expect(await shop.does("logs --until 1m s_web", 1)).toContain("--until works only for a container")
})
