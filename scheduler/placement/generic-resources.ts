import type { GenericResource } from "../../core/model/resources.ts"

/** The kind of a generic resource, whether it is counted or named. */
const kindOf = (resource: GenericResource): string =>
  resource.DiscreteResourceSpec?.Kind ?? resource.NamedResourceSpec?.Kind ?? ""

/**
 * Generic resources claimed by the tasks of one node. Resources that the node offers by name are claimed by name,
 * others by number. Source: swarmkit api/genericresource.
 */
export class GenericClaims {
  /** The names that are taken, by kind. */
  readonly #names = new Map<string, Set<string>>()
  readonly #numbers = new Map<string, number>()

  /** Chooses a task's share of the node's resources; undefined if there is too little of a kind. */
  choose(
    offered: ReadonlyArray<GenericResource>,
    requested: ReadonlyArray<GenericResource>,
  ): ReadonlyArray<GenericResource> | undefined {
    const chosen: Array<GenericResource> = []
    for (const resource of requested) {
      const part = this.#chooseOne(offered, resource)
      if (!part) return undefined
      chosen.push(...part)
    }
    return chosen
  }

  reserve(resources: ReadonlyArray<GenericResource>, by: 1 | -1): void {
    for (const { NamedResourceSpec: named, DiscreteResourceSpec: discrete } of resources) {
      if (named) {
        const names = this.#names.get(named.Kind) ?? new Set()
        this.#names.set(named.Kind, names)
        if (by > 0) names.add(named.Value)
        else names.delete(named.Value)
      }
      if (discrete) this.#numbers.set(discrete.Kind, (this.#numbers.get(discrete.Kind) ?? 0) + by * discrete.Value)
    }
  }

  #chooseOne(
    offered: ReadonlyArray<GenericResource>,
    resource: GenericResource,
  ): ReadonlyArray<GenericResource> | undefined {
    const kind = kindOf(resource)
    const taken = this.#names.get(kind)
    const free = offered.filter(({ NamedResourceSpec: named }) => named?.Kind === kind && !taken?.has(named.Value))
    if (resource.NamedResourceSpec) {
      const one = free.find(({ NamedResourceSpec: named }) => named?.Value === resource.NamedResourceSpec?.Value)
      return one && [one]
    }
    const count = resource.DiscreteResourceSpec?.Value ?? 0
    const byNumber = offered.find(({ DiscreteResourceSpec: discrete }) => discrete?.Kind === kind)?.DiscreteResourceSpec
    if (!byNumber) return free.length >= count ? free.slice(0, count) : undefined
    return byNumber.Value - (this.#numbers.get(kind) ?? 0) >= count
      ? [{ DiscreteResourceSpec: { Kind: kind, Value: count } }]
      : undefined
  }
}
