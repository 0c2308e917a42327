// docs/concepts/data.md, "When a volume cannot move".
import { expect, it } from "vitest"
import { Checkout, sleeper } from "../client/deploy/project.ts"

const withoutRsync = { sizes: { worker2: { labels: { "drydock.volume-copy": "rsync is not installed" } } } }
const stack = ["stack", "deploy", "--compat", "spec", "--detach=false", "-c", "compose.yaml", "shop"]
const labelled = (policy: string) => ({ labels: { "drydock.volume": policy } })
const pinned = { placement: { constraints: ["node.hostname==worker1"] } }

it.each([
  ["no other node could run a stack's service", stack, pinned, {}, 8],
  ["no other node could run a project's service", ["deploy"], pinned, {}, 8],
  ["the label says stay", stack, labelled("stay"), {}, 8],
  ["no node can receive a stack's volume", stack, {}, withoutRsync, 1],
  ["no node can receive a project's volume", ["deploy"], {}, withoutRsync, 8],
  ["no node can receive a volume with the label follow", stack, labelled("follow"), withoutRsync, 8],
  ["the target's disk is full, for a stack", stack, {}, undefined, 1],
  ["the target's disk is full, for a project", ["deploy"], {}, undefined, 1],
])("a drain does what the manual says if %s", async (_, command, deploy, options, exitCode) => {
  const shop = new Checkout({ workers: 2, ...options })
  const { cluster } = shop
  const set = (node: string, availability: string) => shop.run("node", "update", "--availability", availability, node)
  await set("manager1", "drain")
  await set("worker2", "pause")
  shop.save({ app: { ...sleeper, volumes: ["data:/data"], deploy } }, { volumes: { data: {} } })
  expect(await shop.run(...command)).toMatchObject({ code: 0 })
  shop.shell("app", "touch /data/row")
  await set("worker2", "active")
  if (options === undefined) cluster.apply({ type: "disk", host: "worker2", full: true })

  const { code, text } = await shop.run("node", "drain", "worker1")
  const hosts = cluster.running("shop_app").map((task) => cluster.hostOf(task))
  expect({ code, hosts }, text).toEqual({ code: exitCode, hosts: exitCode === 1 ? ["worker1"] : [] })

  await set("worker1", "active")
  cluster.run(60_000)
  expect(shop.shell("app", "ls /data")).toBe("row")
})
