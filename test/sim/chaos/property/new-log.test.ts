import * as Result from "effect/Result"
import { describe, expect, it } from "vitest"
import { complete } from "../../../../core/work.ts"
import { createBackup } from "../../../../nodes/node/backup/create.ts"
import { encodeHeader } from "../../../../nodes/node/backup/format.ts"
import {
  always,
  type Check,
  type ClusterRun,
  type ClusterStep,
  invariants,
  oneLeaderPerTerm,
  runSchedule,
} from "../../../../sim/chaos/index.ts"
import type { Cluster } from "../../../../sim/index.ts"
import type { Host } from "../../../../sim/world/host.ts"

function setup(cluster: Cluster): void {
  cluster.deploy({ text: "services: { a: { image: nginx, ports: ['80:80'], deploy: { replicas: 3 } } }" }, "s")
  cluster.converge()
}

const play = (steps: ReadonlyArray<ClusterStep>, checks: ReadonlyArray<Check<ClusterRun>>) =>
  runSchedule({ target: "cluster", seed: 1, managers: 3, workers: 2, steps }, checks, { setup })

/** Of the cluster that every run begins with. */
function backup(): string {
  const { header, snapshot } = Result.getOrThrow(
    complete(createBackup(play([], [oneLeaderPerTerm()]).run.cluster.world.bestStore(), 0)),
  )
  return Buffer.concat([encodeHeader(header), snapshot]).toString("base64")
}

const host = "manager1"
const restore = (): ReadonlyArray<ClusterStep> => [
  { do: "leave", host, force: true, wait_ms: 30_000 },
  { do: "restore", host, backup: backup(), wait_ms: 40_000 },
]
const force = (): ReadonlyArray<ClusterStep> => [{ do: "force-new-cluster", host, wait_ms: 40_000 }]

/** Damages the recovered manager once, when a step labels its node. */
function sabotage(damage: (manager: Host) => void): Check<ClusterRun> {
  let isDone = false
  return always<ClusterRun>("sabotage", ({ cluster }) => {
    const manager = cluster.world.host(host)
    if (isDone || !manager?.manager?.store.get("nodes", manager.nodeId)?.Spec.Labels?.recovered) return true
    isDone = true
    damage(manager)
    return true
  })
}

describe.each([
  ["a restore", restore],
  ["a forced new cluster", force],
])("after %s", (_, recover) => {
  const steps = (): ReadonlyArray<ClusterStep> => [
    { do: "force-update", service: "s_a", wait_ms: 2_000 },
    { do: "crash", host: "manager2", wait_ms: 0 },
    { do: "crash", host: "manager3", wait_ms: 0 },
    ...recover(),
    { do: "label", host, labels: { recovered: "yes" }, wait_ms: 100 },
    { do: "scale", service: "s_a", replicas: 1, wait_ms: 5_000 },
    { do: "promote", host: "worker1", wait_ms: 5_000 },
    { do: "crash", host: "worker2", wait_ms: 0 },
  ]

  it("a correct cluster passes, and its failover is checked", () => {
    const { failure, run } = play(steps(), [invariants(), oneLeaderPerTerm()])
    expect(failure).toBeUndefined()
    expect(run.coverage).toMatchObject({ failovers: 1, skippedSteps: 0 })
  })

  it("a manager whose disk forgets its term is caught", () => {
    const forget = sabotage(({ raftStorage }) =>
      raftStorage.save({ hardState: { ...raftStorage.hardState, term: 0 }, entries: [] }),
    )
    expect(play(steps(), [invariants(), forget]).failure?.kind).toBe("monotonic")
  })

  it("a task whose state goes back is caught", () => {
    const rewind = sabotage(({ manager }) => {
      const tasks = [...(manager?.store.all("tasks") ?? [])].filter(({ Status }) => Status.State === "running")
      const changes = tasks.map(
        (task) =>
          ({ op: "put", table: "tasks", object: { ...task, Status: { ...task.Status, State: "starting" } } }) as const,
      )
      manager?.store.apply(changes, manager.store.index)
    })
    expect(play(steps(), [invariants(), rewind]).failure?.kind).toBe("forward only")
  })
})

it("force-new-cluster on a worker is listed as refused", () => {
  const { failure, steps, run } = play([{ do: "force-new-cluster", host: "worker1", wait_ms: 100 }], [invariants()])
  expect(steps.join("\n")).toMatch(
    /worker1 forces a new cluster\n.*force-new-cluster is refused: This node is already part/,
  )
  expect([failure, run.coverage.skippedSteps]).toEqual([undefined, 1])
})
