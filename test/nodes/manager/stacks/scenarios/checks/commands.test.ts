// What the commands and the screen say of checks. The leader's rules are in test/nodes/manager/stacks/checks.test.ts.

import { describe, expect, it } from "vitest"
import { ClusterMetrics } from "../../../../../../nodes/daemon/metrics/cluster-metrics.ts"
import { asCheck, CheckedShop, checks, script, watching, web } from "./checked-shop.ts"

describe.for(["script", "watching"] as const)("a %s check", (kind) => {
  const check = checks[kind]()

  it("undoes a broken release of one service, and the deploy prints its output", async () => {
    const shop = new CheckedShop()
    expect(await shop.push({ web: web(1), check })).toMatch(/check:? +passed/)
    const text = await shop.push({ web: web(2, true), check }, 4, "web")
    expect(text).toContain("404 Not Found")
    expect(text).toContain("Release 2 has failed, and was rolled back")
    expect(shop.cart()).toBe(1)
    expect(shop.healthLine()).toBe(kind === "script" ? "all tasks run" : "healthy")
  })

  it("leaves a failed first release in place, until --skip-checks accepts it", async () => {
    const shop = new CheckedShop()
    expect(await shop.push({ web: web(1, true), check }, 2)).toContain("there is no good release")
    expect(shop.tasks("web")).toHaveLength(1)
    expect(shop.healthLine()).toMatch(/^the check shop_check (fails|has failed)/)
    await shop.deploys(2)

    await shop.deploys(0, "--skip-checks")
    expect(await shop.does("stack history shop")).toMatch(/^2 .* good .*checks skipped/m)
  })

  it("that fails after the rollback too clears the release, and can be repaired", async () => {
    const shop = new CheckedShop()
    const needsFile = "wget -qO- http://web/cart && wget -qO- http://files/f"
    const strict = kind === "script" ? script({ command: ["sh", "-c", needsFile] }) : watching({}, needsFile)
    const files = { ...web(0), command: "sh -c 'echo >/tmp/f; exec httpd -f -h /tmp'", healthcheck: { disable: true } }
    await shop.push({ web: web(1), files, check: strict })
    shop.shell("files", "rm /tmp/f")

    expect(await shop.push({ web: web(2), files, check: strict }, 2)).toContain("may not be the cause")
    shop.cluster.run("2m")
    expect([shop.cart(), await shop.states()]).toEqual([1, ["good", "failed", "failed"]])
    expect(await shop.does("why shop")).toContain("may not be the cause")

    await shop.push({ web: web(2), files, check })
    expect(shop.cart()).toBe(2)
  })

  it("is left out under an older manager, and the deploy says so", async () => {
    const features = "container-keys,hooks,depends-on,shipped-images"
    const shop = new CheckedShop({ sizes: { manager1: { labels: { "drydock.features": features } } } })
    expect(await shop.push({ web: web(1, true), check })).toContain("an older leader cannot judge checks")
    expect(shop.started("check")).toEqual([])
    expect(await shop.does("stack deploy --compat spec --resolve-image never shop")).toContain(
      "an older leader cannot judge checks",
    )
  })
})

it("`stack deploy` reports a failed check of a stack file, and undoes nothing", async () => {
  const shop = new CheckedShop()
  shop.save({ web: web(1), check: script() }, { name: undefined, version: "3.8" })
  await shop.does("stack deploy -c compose.yaml --resolve-image never shop")
  shop.save({ web: web(2, true), check: script() }, { name: undefined, version: "3.8" })
  expect(await shop.does("stack deploy -c compose.yaml --resolve-image never shop", 2)).toContain("404 Not Found")
  shop.cluster.run("1m")
  expect([shop.cart(), await shop.states()]).toEqual([0, ["good", "failed"]])
})

it("a script that fails before the leader knows that a node is lost does not undo a good release", async () => {
  const shop = new CheckedShop()
  const on = (role: string) => ({ placement: { constraints: [`node.role==${role}`] } })
  const check = script({
    command: "sh -c 'sleep 1; wget -T 1 -qO- web/cart'",
    restart: "no",
    ...asCheck(on("manager")),
  })
  await shop.push({ web: web(1, false, on("worker")), check })
  await shop.push({ web: web(2, false, on("worker")), check }, 0, "--detach")
  shop.cluster.runUntil(() => shop.started("check").length === 2)

  shop.cluster.act({ do: "crash", host: "worker1" })
  shop.cluster.run("50s")
  expect(shop.started("check").map(({ State }) => State.ExitCode)).toEqual([0, 1])
  shop.cluster.act({ do: "start", host: "worker1" })
  shop.settle()
  expect([shop.cart(), await shop.states()]).toEqual([2, ["good", "good"]])
})

it("a script that runs out of time shows how far it has got", async () => {
  const shop = new CheckedShop()
  const check = script({
    command: "sh -c 'echo logging in; sleep 1d'",
    ...asCheck({}, { "drydock.check.timeout": "20s" }),
  })
  expect(await shop.push({ web: web(1), check }, 2)).toMatch(/has not passed within 20s\n +\| logging in/)
})

it.for([
  ["an unknown image", script({ image: "example/smoke-tests", command: undefined })],
  ["a test runner", script({ image: "node:22", command: "npx playwright test" })],
  ["an unknown program", script({ image: "example/smoke-tests", command: "smoke --all" })],
  ["an unknown health check", watching({ image: "example/probe" }, "probe http://web | grep ok")],
] as const)("in the simulation, a check with %s is not run and decides nothing", async ([, check]) => {
  const shop = new CheckedShop()
  expect(await shop.push({ web: web(1, true), check })).toContain(
    "shop_check decides nothing, because the simulation cannot judge it",
  )
  shop.cluster.converge()
  expect(shop.healthLine()).toBe("all tasks run")
})

describe.for(["script", "watching"] as const)("in the simulation, a %s check that fails", (kind) => {
  const api = (version: number) => ({ image: `example/api:${version}` })
  const asking = (test: string) => (kind === "script" ? script({ command: ["sh", "-c", test] }) : watching({}, test))

  it("at the answer of a placeholder decides nothing", async () => {
    const shop = new CheckedShop()
    const text = await shop.push({ api: api(1), check: asking("wget -qO- http://api/cart | grep -q total") })
    expect(text).toContain("the simulation cannot judge it: it needs an answer from shop_api")
    expect(text).not.toContain("not run")
    shop.cluster.converge()
    expect(shop.healthLine()).toBe("all tasks run")
  })

  it("beside a placeholder that nobody asks undoes the release", async () => {
    const shop = new CheckedShop()
    await shop.push({ web: web(1), api: api(1), check: checks[kind]() })
    await shop.push({ web: web(2, true), api: api(1), check: checks[kind]() }, 4)
    expect(shop.cart()).toBe(1)
  })
})

describe("a watching check that begins to fail", () => {
  async function broken(): Promise<CheckedShop> {
    const shop = new CheckedShop({ managers: 1, workers: 2 })
    const test = "wget -qO- http://web/cart || { echo at $$(date +%s) with $$TOKEN; exit 1; }"
    const check = watching({ environment: { TOKEN: "s3cr3t-of-the-check" } }, test)
    await shop.push({ web: web(1, false, { placement: { constraints: ["node.role==manager"] } }), check })
    expect(shop.healthLine()).toBe("healthy")
    shop.shell("web", "mv /w/cart /w/lost")
    shop.cluster.run("10s")
    return shop
  }

  const metricsOf = ({ cluster }: CheckedShop): Promise<string> =>
    new ClusterMetrics(0).render(cluster.world.bestStore() ?? expect.unreachable(), true)

  it("is a problem in every view, without its secrets, until it passes again", async () => {
    const shop = await broken()
    const why = await shop.does("why shop")
    expect(why).toContain("404 Not Found")
    expect(why).not.toContain("s3cr3t")
    expect(shop.healthLine()).toMatch(/^the check shop_check fails: wget: .* 404 Not Found/)
    expect(why).toMatch(/output: at \d+ with/)
    expect(await metricsOf(shop)).toContain('drydock_check_failing{service="shop_check"} 1')
    expect(() => shop.cluster.converge({ within: "10s" })).toThrow(/shop_check.*404 Not Found/s)
    expect(await shop.deploys(2)).toContain("the check shop_check fails")

    shop.shell("web", "mv /w/lost /w/cart")
    shop.cluster.converge()
    expect(shop.healthLine()).toBe("healthy")
    expect(await metricsOf(shop)).toContain('drydock_check_failing{service="shop_check"} 0')
  })

  it("causes no restart, no rollback and no write, although its output changes", async () => {
    const shop = await broken()
    const state = () => [shop.cluster.world.bestStore()?.index, shop.started("check").map(({ Id }) => Id)]
    const before = state()
    shop.cluster.run("10m")
    expect(state()).toEqual(before)
    expect(await shop.states()).toEqual(["good"])
  })

  it("does not hold up a drain of its node", async () => {
    const shop = await broken()
    const [host] = shop.hosts("check")
    const began = shop.cluster.now
    await shop.does(`node drain ${host}`)
    expect(shop.cluster.now - began).toBeLessThan(30_000)
    expect(shop.hosts("check")).toEqual([expect.not.stringMatching(`^${host}$`)])
  })
})

it("a watching check runs only on nodes that will not stop it", async () => {
  const older = { labels: { "drydock.features": "container-keys,hooks,depends-on,shipped-images" } }
  const shop = new CheckedShop({ workers: 2, sizes: { worker1: older, worker2: older } })
  await shop.push({ web: web(1), check: watching(asCheck({ replicas: 3 })) })
  expect(shop.hosts("check")).toEqual(["manager1"])
})
