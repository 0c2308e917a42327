import { describe, expect, it } from "vitest"
import { type ClusterStep, invariants, runSchedule } from "../../../../sim/chaos/index.ts"
import type { Cluster } from "../../../../sim/index.ts"
import { deploy, play } from "./schedules.ts"

const failureOf = (setup: (cluster: Cluster) => void, ...steps: ReadonlyArray<ClusterStep>) =>
  runSchedule({ target: "cluster", seed: 1, managers: 3, workers: 0, atRest: false, steps }, [invariants()], { setup })
    .failure?.what

const managers = ["manager1", "manager2", "manager3"]

describe("the invariants accept", () => {
  it("a removed service whose container uses a long grace period", () => {
    const setup = (cluster: Cluster): void => {
      const worker = "{ image: alpine, command: [sleep, infinity], stop_grace_period: 30m }"
      cluster.deploy({ text: `services:\n  worker: ${worker}\n` }, "queue")
      cluster.converge()
    }
    expect(failureOf(setup, { do: "remove-service", service: "queue_worker", wait_ms: 0 })).toBeUndefined()
  })

  it("an update that a broken dependency pauses, whatever its own failure action", () => {
    const text = `
services:
  db: { image: nginx, healthcheck: { test: [CMD, "true"], interval: 5s } }
  web:
    image: nginx
    depends_on: { db: { condition: service_healthy } }
    deploy: { update_config: { failure_action: continue } }
`
    const setup = (cluster: Cluster): void => {
      cluster.deploy({ text }, "shop", { compat: "spec" })
      cluster.converge()
    }
    expect(failureOf(setup, { ...deploy(1), broken: "shop_db" })).toBeUndefined()
  })

  it("a deploy that the setup has left under way", () => {
    const Services = [
      {
        Name: "site_web",
        Labels: { "com.docker.stack.namespace": "site" },
        TaskTemplate: { ContainerSpec: { Image: "nginx" } },
      },
    ]
    const stack = { Name: "site", Services, Networks: [], ExternalNetworks: [], Secrets: [], Configs: [] }
    const setup = (cluster: Cluster): void => {
      cluster.apply({ type: "request", host: "manager1", request: { op: "stack.deploy", stack } })
    }
    expect(failureOf(setup, { do: "pause", host: "manager2", wait_ms: 1_000 })).toBeUndefined()
  })

  it.each<ReadonlyArray<ClusterStep>>([
    [{ do: "network", loss: 0.5, wait_ms: 0 }],
    [{ do: "messages", message: "request", effect: "drop", count: 1_000, wait_ms: 0 }],
    managers.map((host) => ({ do: "disk", host, fault: { fsync_ms: 30_000 }, for_ms: 100, wait_ms: 0 })),
    managers.slice(1).map((host) => ({ do: "freeze", host, for_ms: 19_000, wait_ms: 0 })),
  ])("requests that time out because of the step %j", (...faults) => {
    const pauses = managers.map((at): ClusterStep => ({ do: "pause", host: at, at, wait_ms: 0 }))
    expect(failureOf(() => {}, ...faults, ...pauses, { do: "read", host: "manager1", wait_ms: 40_000 })).toBeUndefined()
  })

  it("two deploys in one entry, of which the second overwrites the first", () => {
    const slow = { do: "disk", host: "leader", fault: "slow", wait_ms: 0 } as const
    const hurried = [1, 2, 3].map((version) => ({ ...deploy(version), wait_ms: 0 }))
    expect(play(slow, ...hurried, deploy(4)).failure?.what).toBeUndefined()
  })
})
