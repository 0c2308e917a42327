// What operators do to servers.
import type { Action } from "../../actions/table.ts"
import { choose } from "../property/draw-steps.ts"
import type { Routine } from "./routine.ts"

const rebalance: Action = { do: "request", request: { op: "rebalance", moves: 3, dryRun: false } }

const reboot: Routine = ({ random, hosts }) => {
  const host = choose(random, hosts)
  const restart: Array<Action> = [
    { do: "shut-down", host },
    { do: "start", host },
  ]
  return random.chance(0.5) ? restart : [{ do: "drain", host }, ...restart, { do: "activate", host }, rebalance]
}

const cancelDrain: Routine = ({ random, hosts }) => {
  const host = choose(random, hosts)
  return [{ do: "drain", host }, { do: "activate", host }, rebalance]
}

const restartEngine: Routine = ({ random, hosts }) => {
  const host = choose(random, hosts)
  return [
    { do: choose(random, ["engine-down", "engine-down", "engine-hangs"]), host },
    { do: "engine-up", host },
  ]
}

/** A worker is retired in order, or removed while it still has tasks. Its host returns as a new node. */
const replaceWorker: Routine = ({ random, workers }) => {
  const host = random.pick(workers)
  if (host === undefined) return []

  const leave: Action = { do: "leave", host }
  const remove: Action = { do: "remove-node", host, force: true }
  const retire = choose<Array<Action>>(random, [
    [{ do: "drain", host }, leave, remove],
    [leave, remove],
    [remove, leave],
  ])
  return [...retire, { do: "join", host, role: "worker" }, rebalance]
}

export const maintenanceRoutines = [reboot, cancelDrain, restartEngine]
export const replacementRoutines = [replaceWorker]
