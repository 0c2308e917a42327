import { existsSync, mkdtempSync, readFileSync, rmSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import { afterAll, expect, it } from "vitest"
import { drydockAt } from "../../../cli/container/session.ts"
import { eventually } from "../../../support/eventually.ts"
import { LiveWorld } from "../live-world.ts"

const folder = mkdtempSync(join(tmpdir(), "drydock-alerts-"))
const read = (name: string): string => readFileSync(join(folder, name), "utf8")

// Its first run hangs.
const onProblem = `cd '${folder}'; mkdir tried 2>/dev/null && sleep 1000; echo "$DRYDOCK_MESSAGE" >>messages; cat >>json`
const world = new LiveWorld(2, (at) => (at === 0 ? { onProblem } : {}))
afterAll(async () => {
  await world.end()
  rmSync(folder, { recursive: true })
})

it("a daemon reports a problem as data, after a command that hangs, and then its end", {
  timeout: 900_000,
}, async () => {
  await world.start()
  const [first = expect.unreachable(), second = expect.unreachable()] = world.machines
  const drydock = (...args: Array<string>) => drydockAt(first.host, args)
  await drydock("swarm", "init")
  const program = "/no/$(touch ran)/hunter2hunter2"
  await drydock("service", "create", "-d", "--name", "broken", "-e", "PASSWORD=hunter2hunter2", "busybox", program)

  const slowly = { timeout_ms: 300_000, every_ms: 500 }
  const alert = await eventually("it is reported", () => JSON.parse(read("json")), slowly)
  expect(alert).toMatchObject({ State: "firing", Kind: "task", Services: ["broken"] })
  expect(read("json")).toContain("$(touch ran)/***")
  expect(first.lines.join()).toContain("it was killed after 30 s")

  await drydock("service", "rm", "broken")
  await eventually("it is over", () => read("messages").includes("Resolved"), slowly)
  expect(read("messages")).toMatch(/^Problem: broken .*\nResolved: broken .*\n$/)
  expect(read("messages") + read("json")).not.toContain("hunter2")
  expect(existsSync(join(folder, "ran"))).toBe(false)

  const token = (await drydock("swarm", "join-token", "-q", "manager")).stdout.trim()
  await drydockAt(second.host, ["swarm", "join", "--token", token, `${first.address}:2377`])
  await eventually("why warns", async () =>
    (await drydock("why")).stdout.includes(`no alert is sent while ${second.name} leads`),
  )
})
