import fc from "fast-check"
import { expect, it } from "vitest"
import type { FaultKind } from "../../../../sim/actions/row.ts"
import {
  always,
  assertProperty,
  ChaosError,
  type ClusterRun,
  type ClusterSchedule,
  clusterSchedules,
  runSchedule,
} from "../../../../sim/chaos/index.ts"
import type { Cluster } from "../../../../sim/index.ts"

const nginx = { image: "nginx:1.27" }

const deploying = (services: object) => ({
  setup(cluster: Cluster) {
    cluster.deploy({ text: JSON.stringify({ services }) }, "shop")
    cluster.converge()
  },
})

const keepsItsTasks = always<ClusterRun>("web keeps its tasks", ({ cluster }) =>
  cluster.tasks("shop_web").every(({ DesiredState }) => DesiredState === "running"),
)

function printedSchedule(kind: FaultKind, services: object): ClusterSchedule {
  const schedules = clusterSchedules(fc, { managers: 1, workers: 1, faults: [kind] })
  try {
    assertProperty(fc, schedules, [keepsItsTasks], { ...deploying(services), seed: 1 })
  } catch (error) {
    if (!(error instanceof ChaosError)) throw error
    const printed = JSON.parse(error.message.split("\n").at(-1) ?? "")
    expect(error.schedule).toEqual(printed)
    return printed
  }
  return expect.unreachable()
}

it.each<[string, FaultKind, object, object]>([
  ["service", "update", nginx, { service: "shop_web" }],
  ["replica", "kill", nginx, { container: "shop_web.1" }],
  [
    "global task",
    "kill",
    { ...nginx, deploy: { mode: "global" } },
    { container: "shop_web", host: expect.any(String) },
  ],
  ["stack", "deploy", nginx, { stack: "shop" }],
])("a printed schedule names its %s, and still fails once the stack has other services", (_, kind, web, names) => {
  const schedule = printedSchedule(kind, { web })

  expect(schedule.steps).toMatchObject([names])
  expect(JSON.stringify(schedule)).not.toContain('"#')
  for (const services of [
    { admin: nginx, web },
    { admin: nginx, web, worker: nginx },
  ])
    expect(runSchedule(schedule, [keepsItsTasks], deploying(services)).failure?.kind).toBe(keepsItsTasks.name)
})
