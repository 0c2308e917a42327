import type { Network } from "../../../core/model/network.ts"
import { met, type Precondition } from "./precondition.ts"

/**
 * In Docker's swarm, an engine cannot create a network while a stopping task uses a removed one of that name. It tries
 * again until that task has exited. Source: moby daemon/cluster/executor/container/controller.go Start.
 */
export const freeNetworkNames: Precondition = {
  check({ policy, assignment: { networks = [] }, controllers }) {
    if (policy.forgetsRemovedNetworks) return met
    const isNamesake = (old: Network): boolean =>
      networks.some(({ ID, Spec }) => Spec.Name === old.Spec.Name && ID !== old.ID)
    const isTaken = [...controllers.values()].some((other) => other.ending && other.networks.some(isNamesake))
    return isTaken ? { type: "wait" } : met
  },
}
