import { expect, it } from "vitest"
import { CheckedShop, script, watching, web } from "./checked-shop.ts"

const open = () => new CheckedShop({ managers: 1, workers: 0 })

it("every deploy warns once of a mistyped label, also a quiet one that changes nothing", async () => {
  const shop = open()
  const services = { web: web(1, false, { labels: { "drydock.checks": "true" } }) }
  for (const flags of [[], ["-q"], ["--dry-run"]])
    expect((await shop.push(services, 0, ...flags)).match(/did you mean drydock.check\?/g)).toHaveLength(1)
})

it("the plan names a release's checks, and says if there is none left", async () => {
  const shop = open()
  const version = (V: number) => ({ web: web(V), check: watching() })
  expect(await shop.push(version(1))).toContain("a check")
  expect(await shop.push(version(2), 0, "web")).toContain("check: must pass")
  expect(await shop.push(version(3), 0, "--skip-checks")).toContain("skipped, so this release is unchecked")
  await shop.does("service scale --detach shop_check=0")
  const text = await shop.push(version(4))
  expect(text).toContain("scaled to 0, so this release is unchecked")
  expect(text).toContain("1 of 1 services converged")
})

it("a check that still waits at the timeout does not quote its earlier run", async () => {
  const shop = open()
  const check = script({ command: "echo the earlier run" })
  await shop.push({ web: web(1), check })
  shop.save({ web: web(2, false, { update_config: { monitor: "5m" } }), check })
  const { text } = await shop.run("deploy", "--timeout", "20s")
  expect(text).toContain("shop_check: timed out")
  expect(text).not.toContain("the earlier run")
})

it("a script that has inherited a healthcheck is told to remove it", async () => {
  expect(await open().push({ web: web(1), check: watching({ command: "true" }) }, 2)).toContain(
    "set healthcheck.disable: true",
  )
})

it.for([
  ["passed", 0],
  ["failed", 2],
] as const)("a skipped script that --rerun-jobs runs after all is reported as %s", async ([result, exitCode]) => {
  const shop = open()
  const services = { web: web(1, result === "failed"), check: script() }
  await shop.push(services, 0, "--skip-checks")
  expect(await shop.push(services)).not.toContain(`check: ${result}`)
  expect(await shop.push(services, exitCode, "--rerun-jobs")).toContain(`check: ${result}`)
  await shop.push(services, 0, "--skip-checks")
  expect(await shop.states()).toEqual(["good"])
})

it("--skip-checks keeps --rerun-jobs from running a script, also if nothing has changed", async () => {
  const shop = open()
  const services = { web: web(1, true), check: script() }
  for (let attempt = 0; attempt < 2; attempt++) await shop.push(services, 0, "--skip-checks", "--rerun-jobs")
  shop.cluster.run("30s")
  expect(shop.started("check")).toHaveLength(0)
  await shop.push(services)
})

it.for([
  ["a watching check", watching(), []],
  ["a script", script(), []],
  ["a script, in a deploy of one service,", script(), ["web"]],
] as const)("%s that has left the file is stopped, and judges again once it is back", async ([, check, named]) => {
  const shop = open()
  await shop.push({ web: web(1), check })

  const text = await shop.push({ web: web(2, true) }, 0, ...named)

  expect(text).toContain("check check is not in the files, so it is stopped")
  expect(text).not.toContain("must pass")
  await shop.push({ web: web(3, true) })
  expect(shop.cluster.running("shop_check")).toEqual([])
  await shop.push({ web: web(4), check })
  await shop.push({ web: web(5, true), check }, 4)
})

it.for([
  ["a watching check", watching()],
  ["a script", script()],
] as const)("stack deploy stops %s that has left the file, and starts it again once it is back", async ([, check]) => {
  const shop = open()
  const push = (services: object, exitCode = 0): Promise<string> => {
    shop.write("stack.yml", JSON.stringify({ services }))
    return shop.does("stack deploy --detach=false -c stack.yml shop", exitCode)
  }
  await push({ web: web(1), check })

  expect(await push({ web: web(2, true) })).toContain("check check is not in the files, so it is stopped")

  await push({ web: web(3, true) })
  expect(shop.cluster.running("shop_check")).toEqual([])
  await push({ web: web(4), check })
  await push({ web: web(5, true), check }, 2)
})
