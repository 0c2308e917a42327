// A drain moves a volume, and with it the new task of an update. The update has to judge the task that follows.

import { expect, it } from "vitest"
import { Cluster } from "../../../sim/index.ts"

function file(script: string) {
  const db = {
    image: "alpine",
    command: ["sh", "-c", script],
    stop_signal: "SIGKILL",
    volumes: ["data:/data"],
    healthcheck: { test: "cat /ready", interval: "2s", start_period: "1m" },
    deploy: { labels: { "drydock.volume": "follow" }, update_config: { monitor: "20s", failure_action: "rollback" } },
  }
  return { text: JSON.stringify({ services: { db }, volumes: { data: {} } }) }
}

it.each([
  ["a good task starts", "completed", "sleep 10; touch /ready; exec sleep 1d"],
  ["a good task is monitored", "completed", "touch /ready; exec sleep 2d"],
  ["a bad task starts", "rollback_completed", "sleep 10; exit 1"],
  ["a bad task is monitored", "rollback_completed", "touch /ready; sleep 15; exit 1"],
])("a drain while %s ends the update as %s", (_, state, script) => {
  const cluster = new Cluster({ seed: 1, managers: 1, workers: 1, strict: true })
  cluster.deploy(file("touch /ready; exec sleep 1d"), "s")
  cluster.converge()
  const home = cluster.containers("s_db")[0]?.host ?? ""

  cluster.deploy(file(script), "s")
  cluster.run("7s")
  cluster.drain(home)
  cluster.run("90s")
  expect(cluster.service("s_db").UpdateStatus?.State).toBe(state)
  expect(cluster.running("s_db").map((task) => cluster.hostOf(task) === home)).toEqual([false])
})
