import type { ServiceSpec } from "../../../../core/model/service.ts"
import { versionIn, versionOf } from "../../../actions/stacks.ts"
import type { World } from "../../../world/world.ts"
import type { Checker, CommittedEntry } from "../observation.ts"

const keyOf = (spec: ServiceSpec): string => `${spec.Name} ${versionOf(spec)}`

/** Checks that the leader calls a deploy good only after the engines have started each replica in its version. */
export class GoodReleasesRan implements Checker {
  readonly name = "good releases ran"
  readonly #world: World
  /** The IDs of the containers that have started, by "service version". */
  readonly #started = new Map<string, Set<string>>()
  /** The fewest replicas that a service has had in a version, by the same key. Scaling down leaves less to start. */
  readonly #fewest = new Map<string, number>()

  constructor(world: World) {
    this.#world = world
  }

  committed({ changes, after: store }: CommittedEntry): string | undefined {
    // Reading the engines at each entry misses no container, because one is removed only after an entry has said so.
    if ([...store.all("releases")].some(({ Services }) => Services.some(versionOf))) this.#readEngines()

    for (const { table, after } of changes) {
      if (table !== "services" || after === undefined) continue
      // This entry may have both a scaling and the next release.
      for (const spec of [after.Spec, after.PreviousSpec ?? after.Spec]) this.#noteReplicas(spec)
    }

    for (const { table, before, after } of changes) {
      if (table !== "releases" || after?.Release.Action !== "deploy") continue
      if (after.Release.Outcome?.State !== "good" || before?.Release.Outcome?.State === "good") continue
      const [missing] = after.Services.filter(versionOf).flatMap((spec) => this.#missingReplicas(spec) ?? [])
      if (missing) return `release ${after.Release.Number} of ${after.Stack} counts as good, but ${missing}`
    }
    return undefined
  }

  #readEngines(): void {
    for (const { Id, Request, State } of this.#world.hosts.flatMap(({ engine }) => engine.containers())) {
      if (State.Status === "created") continue
      const key = `${Request.labels["com.docker.swarm.service.name"]} ${versionIn(Request.spec.ContainerSpec?.Env)}`
      this.#started.set(key, (this.#started.get(key) ?? new Set<string>()).add(Id))
    }
  }

  #noteReplicas(spec: ServiceSpec): void {
    const replicas = spec.Mode?.Replicated?.Replicas ?? 0
    this.#fewest.set(keyOf(spec), Math.min(replicas, this.#fewest.get(keyOf(spec)) ?? replicas))
  }

  #missingReplicas(released: ServiceSpec): string | undefined {
    const wanted = this.#fewest.get(keyOf(released)) ?? 0
    const started = this.#started.get(keyOf(released))?.size ?? 0
    return started < wanted
      ? `only ${started} of ${wanted} containers of ${released.Name} have started in its version`
      : undefined
  }
}
