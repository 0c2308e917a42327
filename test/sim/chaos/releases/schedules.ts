// Written schedules on the shop of the manual's example.
import { type ClusterStep, invariants, runSchedule } from "../../../../sim/chaos/index.ts"
import type { Cluster } from "../../../../sim/index.ts"

function setup(cluster: Cluster): void {
  cluster.deploy({ path: "examples/testing/shop.yml" }, "shop")
  cluster.converge()
}

export const play = (...steps: ReadonlyArray<ClusterStep>) =>
  runSchedule({ target: "cluster", seed: 1, managers: 3, workers: 2, steps }, [invariants()], { setup, strict: true })

export const deploy = (version: number) => ({ do: "deploy-stack", stack: "shop", version, wait_ms: 40_000 }) as const

export const rollBack = { do: "rollback-stack", stack: "shop", wait_ms: 1_000 } as const

/** At least one of the two managers is a follower. */
export const lostAnswer = ["manager1", "manager2"].flatMap(
  (at, i): ReadonlyArray<ClusterStep> => [
    { do: "cut", host: "leader", other: at, oneWay: true, for_ms: 2_000, wait_ms: 0 },
    { do: "scale", service: "shop_web", replicas: 4 + i, at, wait_ms: 5_000 },
  ],
)
