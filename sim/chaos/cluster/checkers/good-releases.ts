import type { ServiceSpec } from "../../../../core/model/service.ts"
import type { Reader } from "../../../../core/store/reader.ts"
import { versionIn, versionOf } from "../../../actions/stacks.ts"
import type { World } from "../../../cluster/world.ts"
import type { Checker, CommittedEntry } from "../observation.ts"

/** The leader calls a deploy good only after the engines have started each replica in its version. */
export class GoodReleasesRan implements Checker {
  readonly name = "good releases ran"
  readonly #world: World
  /** The IDs of the containers that have started, by "service version". */
  readonly #started = new Map<string, Set<string>>()

  constructor(world: World) {
    this.#world = world
  }

  committed({ changes, after: store }: CommittedEntry): string | undefined {
    // A container is removed only after an entry has said so, so none is missed.
    if ([...store.all("releases")].some(({ Services }) => Services.some(versionOf))) this.#readEngines()

    for (const { table, before, after } of changes) {
      if (table !== "releases" || after?.Release.Action !== "deploy") continue
      if (after.Release.Outcome?.State !== "good" || before?.Release.Outcome?.State === "good") continue
      const [missing] = after.Services.filter(versionOf).flatMap((spec) => this.#missingReplicas(store, spec) ?? [])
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

  #missingReplicas(store: Reader, released: ServiceSpec): string | undefined {
    // It may have been scaled down meanwhile, and this entry may already have the next release.
    const [service] = store.find("services", "name", released.Name)
    const specs = [released, service?.Spec, service?.PreviousSpec ?? released]
    const wanted = Math.min(...specs.map((spec) => spec?.Mode?.Replicated?.Replicas ?? 0))
    const started = this.#started.get(`${released.Name} ${versionOf(released)}`)?.size ?? 0
    return started < wanted
      ? `only ${started} of ${wanted} containers of ${released.Name} have started in its version`
      : undefined
  }
}
