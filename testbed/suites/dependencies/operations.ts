import { type Choice, nth } from "../../../sim/actions/cluster-row.ts"
import type { Action } from "../../../sim/actions/table.ts"
import type { Operations } from "../../../sim/chaos/cluster/operation.ts"
import { listContainers } from "../../../sim/cluster/containers.ts"
import type { World } from "../../../sim/world/world.ts"
import type { Deployer } from "./deployer.ts"
import type { StartOrder } from "./start-order.ts"

/** The steps of a dependency run: releases, and the table's actions aimed at the leader and the migration. */
export const dependencyOperations = (deployer: Deployer, order: StartOrder): Operations => ({
  deploy: { weight: 4, pick: () => void deployer.beginNext() },
  "deploy again": { weight: 2, pick: () => void deployer.begin(deployer.release) },
  "deploy a failing migration": { weight: 2, pick: () => void deployer.beginNext({ fails: true }) },
  "deploy an invalid file": { weight: 1, pick: () => void deployer.beginNext({ isInvalid: true }) },
  "deploy two releases at once": {
    weight: 2,
    pick() {
      deployer.beginNext()
      deployer.beginNext()
      return undefined
    },
  },
  "deploy a new database": {
    weight: 1,
    pick: () => void deployer.beginNext({ database: deployer.release.database + 1 }),
  },
  "crash the leader": { weight: 3, pick: () => ({ do: "crash", host: "leader" }) },
  "isolate the leader": { weight: 2, pick: () => ({ do: "isolate", host: "leader" }) },
  "transfer leadership": { weight: 2, pick: () => ({ do: "transfer" }) },
  "crash the migration's host": { weight: 1, pick: (choice) => atMigration(choice, "crash") },
  "isolate the migration's host": { weight: 2, pick: (choice) => atMigration(choice, "isolate") },
  "drain the migration's host": { weight: 1, pick: (choice) => atMigration(choice, "drain") },
  "kill a container": {
    weight: 2,
    pick({ world, n }) {
      const chosen = nth(listContainers(world), n)
      return chosen && { do: "exit", host: chosen.host, container: chosen.id }
    },
  },
  "roll back": {
    weight: 1,
    pick() {
      order.wasRolledBack = true
      return { do: "rollback", service: "shop_app", at: "leader" }
    },
  },
  scale: { weight: 1, pick: ({ n }) => ({ do: "scale", service: "shop_app", replicas: 1 + (n % 3), at: "leader" }) },
  recover: { weight: 6, pick: ({ world }) => repairs(world) },
})

function atMigration({ world }: Choice, action: "crash" | "isolate" | "drain"): Action | undefined {
  const [migration] = listContainers(world, "shop_migrate")
  return migration && { do: action, host: migration.host }
}

/** Undoes what the other steps do to hosts and nodes. */
export function repairs(world: World): ReadonlyArray<Action> {
  const actions: Array<Action> = [{ do: "heal" }]
  for (const { name: host, running, nodeId } of world.hosts) {
    if (!running) actions.push({ do: "start", host })
    const isDrained = world.bestStore()?.get("nodes", nodeId)?.Spec.Availability === "drain"
    if (isDrained) actions.push({ do: "activate", host, at: "leader" })
  }
  return actions
}
