// The commands by which a script learns whether all is well.

import { describe, expect, it } from "vitest"
import { prepareChange } from "../../../cli/watch/app/prepare-change.ts"
import * as api from "../../../client/api/index.ts"
import { ConnectionError } from "../../../client/errors.ts"
import { Checkout, sleeper } from "../../client/deploy/project.ts"
import { script, watching } from "../../nodes/manager/stacks/scenarios/checks/checked-shop.ts"

const onWorker = { ...sleeper, restart: "always", deploy: { placement: { constraints: ["node.role==worker"] } } }
const crashing = { image: "alpine", command: "sh -c 'echo no database; exit 1'", restart: "always" }

async function deployed(services: object, ...flags: ReadonlyArray<string>): Promise<Checkout> {
  const shop = new Checkout({ workers: 2 }, { servesMachines: true })
  shop.save(services)
  await shop.deploys(0, ...flags)
  return shop
}

const wait = (shop: Checkout) => shop.run("stack", "wait", "--timeout", "2m", "shop")

describe("stack wait", () => {
  it("returns when a detached deploy is healthy, whatever other services do, and changes nothing", async () => {
    const shop = await deployed({ app: { ...onWorker, healthcheck: { test: "true", interval: "40s" } } }, "--detach")
    await shop.run("service", "create", "--detach", "--name", "other", "alpine", "false")
    const before = shop.objects()
    expect(await wait(shop)).toMatchObject({ code: 0, text: expect.stringContaining("stack shop: converged") })
    expect(shop.started("app").map(({ State }) => State.Health)).toEqual(["healthy"])
    expect(shop.objects()).toEqual(before)
  })

  it("does not believe the managers about a node that has just crashed", async () => {
    const shop = await deployed({ app: onWorker })
    const [first] = shop.cluster.running("shop_app")
    // A real manager does not know of the crash.
    shop.intercept = async (request, send) => {
      const response = await send()
      if (!request.url.includes("/drydock/status")) return response
      return Response.json({ ...Object(await response.json()), simulation: undefined })
    }
    shop.cluster.run("10s")
    shop.cluster.world.host(first?.NodeID ?? "")?.crash()
    expect(await wait(shop)).toMatchObject({ code: 0, text: expect.stringContaining("does not respond") })
    expect(shop.cluster.running("shop_app").some(({ NodeID }) => NodeID !== first?.NodeID)).toBe(true)
  })

  it.each([
    [5, crashing],
    [2, { ...crashing, deploy: { restart_policy: { condition: "none" } } }],
  ])("exits with %d and the cause if the stack does not become healthy", async (code, app) => {
    const shop = await deployed({ app }, "--detach")
    expect(await wait(shop)).toMatchObject({ code, text: expect.stringContaining("no database") })
  })

  it("waits for a rollback, and says that there was one", async () => {
    const shop = await deployed({ app: onWorker })
    shop.save({ app: crashing })
    await shop.deploys(0, "--detach")
    expect(await wait(shop)).toMatchObject({ code: 0, text: expect.stringContaining("release 2 of shop has failed") })
  })

  it.each([
    [5, [], "shop_check: it has not run"],
    [0, ["--skip-checks"], "Warning: release 1 of shop failed"],
  ])("exits with %d if a failed release with %j was repaired by hand, and never checked", async (code, flags, text) => {
    const shop = new Checkout({}, { servesMachines: true })
    shop.save({ app: crashing, check: script() })
    await shop.deploys(2, ...flags)
    await shop.run("service", "scale", "--detach", "shop_app=0")
    expect(await wait(shop)).toMatchObject({ code, text: expect.stringContaining(text) })
  })

  it("warns of a check that often fails", async () => {
    const shop = await deployed({ app: onWorker, check: watching({}, "rm /odd || ! touch /odd") })
    shop.cluster.run("1m")
    expect(await wait(shop)).toMatchObject({ code: 0, text: expect.stringContaining("often fails") })
  })

  it("asks again if its first list gets no response, as without a leader", async () => {
    const shop = await deployed({ app: onWorker })
    let lists = 0
    shop.intercept = (request, send) =>
      request.url.includes("/services") && lists++ === 0 ? Promise.reject(new ConnectionError("silence")) : send()
    expect(await wait(shop)).toMatchObject({ code: 0, text: expect.stringContaining("waiting: ") })
  })

  it("refuses a stack that does not exist", async () => {
    expect(await wait(new Checkout())).toMatchObject({ code: 1, text: "nothing found in stack: shop\n" })
  })
})

it("why without a name exits with 1 while paused nodes leave a task without a place", async () => {
  const shop = await deployed({ app: onWorker })
  await shop.run("node", "pause", "worker1", "worker2")
  expect(await shop.run("why")).toEqual({ code: 0, text: "no problems found\n" })

  await shop.run("service", "scale", "--detach", "shop_app=2")
  shop.cluster.run("20s")
  expect(await shop.run("why")).toMatchObject({ code: 1, text: expect.stringMatching(/^shop_app .*paused/) })
  expect(JSON.parse((await shop.run("why", "--json")).text).Problems).toMatchObject([{ Services: ["shop_app"] }])

  expect(await shop.run("node", "activate", "worker1")).toEqual({ code: 0, text: "Node worker1 is active.\n" })
  shop.cluster.run("20s")
  expect((await shop.run("why")).code).toBe(0)
})

it("the screen promotes a node after a dry run that counts the managers, and never demotes the last", async () => {
  const engine = new Checkout().engine()
  const change = async (name: string, to: "manager" | "worker") =>
    prepareChange(engine, { type: "role", id: (await api.inspectNode(engine, name)).ID, name, to })
  await expect(change("manager1", "worker")).rejects.toThrow("last manager")
  const promotion = await change("worker1", "manager")
  expect(promotion.lines[0]).toEqual({ warning: expect.stringContaining("with 2 managers") })
  expect((await api.inspectNode(engine, "worker1")).Spec.Role).toBe("worker")
  await promotion.apply(engine)
  expect((await api.inspectNode(engine, "worker1")).Spec.Role).toBe("manager")
})
