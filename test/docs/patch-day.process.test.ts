import { spawnSync } from "node:child_process"
import { mkdtempSync, rmSync, writeFileSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import { expect, it, onTestFinished } from "vitest"
import { main } from "../support/processes.ts"
import { patchDay } from "./patch-day.ts"

/** A cluster of a manager and two workers with simulated engines, which runs these services on the workers. */
function cluster(services: object) {
  const home = mkdtempSync(join(tmpdir(), "drydock-patched-"))
  const host = `unix://${home}/up/manager1.sock`
  const env = { PATH: process.env.PATH, HOME: home, DOCKER_HOST: host }
  function drydock(line: string): string {
    const ran = spawnSync(process.execPath, [main, ...line.split(" ")], { cwd: home, env, encoding: "utf8" })
    expect(ran.status, ran.stdout + ran.stderr).toBe(0)
    return ran.stdout
  }
  onTestFinished(() => {
    drydock("down --state-dir up")
    rmSync(home, { recursive: true })
  })
  writeFileSync(join(home, "stack.yml"), JSON.stringify({ services }))
  drydock("up --engine sim: --managers 1 --workers 2 --state-dir up")
  drydock("node pause manager1")
  drydock("stack deploy -q --resolve-image never -c stack.yml shop")
  return { host, drydock }
}

const image = "nginx:alpine"
const pinnedTo = (node: string) => ({ constraints: [`node.hostname==${node}`] })

it("the script for patch day reboots each node when it is empty, and goes on once the replicas are back", async () => {
  const { host, drydock } = cluster({
    first: { image, deploy: { placement: pinnedTo("worker1") } },
    web: { image, deploy: { replicas: 2 } },
  })
  const seen: Array<string> = []
  const { code, output } = await patchDay(host, ["worker1", "worker2"], async (node) => {
    const states = drydock(`node ps --format {{.CurrentState}} ${node}`)
    const replicas = drydock("service ls --format {{.Replicas}}").trim().split("\n").join(" ")
    seen.push(`${node}: ${states.includes("Running") ? "occupied" : "empty"}, ${replicas}`)
  })
  expect([code, seen], output).toEqual([0, ["worker1: empty, 0/1 2/2", "worker2: empty, 1/1 2/2"]])
  expect(output).toContain("worker1 is drained, but shop_first.1 waits for its return")
})

it("the script for patch day stops without a reboot if a drain fails", async () => {
  const { host } = cluster({
    once: { image, deploy: { placement: pinnedTo("worker1"), restart_policy: { condition: "none" } } },
  })
  const { code, output } = await patchDay(host, ["worker1", "worker2"], () => expect.unreachable("a reboot"))
  expect([code, output.split("\n").at(-1)]).toEqual([1, "The drain of worker1 has failed: shop_once.1 is down"])
})
