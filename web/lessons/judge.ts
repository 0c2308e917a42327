import type { PageCluster } from "../simulation/page-cluster.ts"
import type { Scene } from "../simulation/scene.ts"
import { Activity } from "./activity.ts"
import { checkOf } from "./checks.ts"
import type { Goal } from "./lesson.ts"

/** Decides whether the goal of a lesson's step is reached. It looks at the cluster, and never at the terminal. */
export class Judge {
  readonly #cluster: PageCluster
  /** By step, because a learner may go back and forth. */
  readonly #activities = new Map<number, Activity>()

  constructor(cluster: PageCluster) {
    this.#cluster = cluster
  }

  /** Counts what happens from now on for this step. The function returns the step's index while its goal is reached. */
  begin({ at, until, formerLeader }: Goal): (scene: Scene) => number | undefined {
    const activity = this.#activities.get(at) ?? new Activity()
    this.#activities.set(at, activity)
    this.#cluster.observer = activity
    const check = checkOf(until)
    const { world } = this.#cluster.simulation
    return (scene) => (check({ ...scene, world, activity, formerLeader }) ? at : undefined)
  }
}
