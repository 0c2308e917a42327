import { type OfferedFeature, offeredFeatures } from "../../../core/model/features.ts"
import { describeNeed, isMet, type Need } from "../../../core/model/labels/values/needs.ts"
import type { Offer } from "../../../core/model/labels/values/offer.ts"
import type { ServiceSpec } from "../../../core/model/service.ts"

export interface TargetNode {
  readonly name: string
  readonly offer: Offer
  readonly engineVersion?: string | undefined
}

/** The cluster to which a project is deployed. It decides which keys can take effect. */
export interface StackTarget {
  readonly managers: ReadonlyArray<TargetNode>
  /** The nodes that meet a service's constraints, up or not; all nodes if none does. */
  nodesFor(spec: ServiceSpec): ReadonlyArray<TargetNode>
  /** The spec of the deployed service with this name, if there is one. */
  deployed(name: string): ServiceSpec | undefined
}

/** A key of a compose file that has no effect in this deploy. */
export interface DroppedKey {
  /** The service's name as in the file, without the stack's prefix. */
  readonly service: string
  /** The key's path, such as `privileged` or `ports.host_ip`. */
  readonly key: string
  readonly reason: string
  /**
   * Set if the key limits the access or resources of the service. With a target cluster, such a key causes an error
   * instead of being dropped.
   */
  readonly isRestriction?: true
  /**
   * What a node must have for the key to take effect. Absent for a restriction, and for a key that is dropped for
   * another reason than its needs.
   */
  readonly needs?: ReadonlyArray<Need>
}

/**
 * Formats dropped keys as warnings: one line for each key and reason, with the services that have it. "" if there are
 * none.
 */
export function droppedText(dropped: ReadonlyArray<DroppedKey>): string {
  const groups = new Map<string, ReadonlyArray<DroppedKey>>()
  for (const one of dropped) {
    const group = JSON.stringify([one.key, one.reason])
    groups.set(group, [...(groups.get(group) ?? []), one])
  }
  return [...groups.values()]
    .map((group) => {
      const services = [...new Set(group.map(({ service }) => service))].join(", ")
      return `Ignoring ${group[0]?.key} of ${services}: ${group[0]?.reason}\n`
    })
    .join("")
}

/** The node that is assumed without a target: one of this release, started without flags. */
const ordinaryNode: TargetNode = {
  name: "node",
  offer: { features: offeredFeatures, allowed: [], runtimes: ["runc"], devices: [], gpus: [], addresses: [], cpus: 4 },
}

/**
 * Why a cluster's managers cannot enforce a feature, or undefined if they can. Any manager may become the leader, so
 * all of them need it.
 */
export function managersLack(target: StackTarget | undefined, feature: OfferedFeature): string | undefined {
  const older = target?.managers.filter(({ offer }) => !offer.features.includes(feature)) ?? []
  if (older.length === 0) return undefined
  if (older.length === target?.managers.length) return "it has no effect on Docker's swarm or an earlier Drydock"
  return `it needs a newer Drydock on ${older.map(({ name }) => name).join(", ")}`
}

/** The nodes that can run one service. Each key that is kept may narrow them down, but never to none. */
export class Candidates {
  readonly #target: StackTarget | undefined
  readonly all: ReadonlyArray<TargetNode>
  #nodes: ReadonlyArray<TargetNode>

  constructor(target: StackTarget | undefined, spec: ServiceSpec) {
    this.#target = target
    this.all = target?.nodesFor(spec) ?? [ordinaryNode]
    this.#nodes = this.all
  }

  get nodes(): ReadonlyArray<TargetNode> {
    return this.#nodes
  }

  /** Whether the cluster would run the service without the container keys in its label. */
  get ignoresContainerKeys(): boolean {
    return managersLack(this.#target, "container-keys") !== undefined
  }

  /** Whether the `Privileges` of a spec take effect. Engines before Docker 25 ignore most of them. */
  get appliesPrivileges(): boolean {
    const nodes = [...(this.#target?.managers ?? []), ...this.all]
    return nodes.every(({ engineVersion = "" }) => Number.parseInt(engineVersion, 10) >= 25)
  }

  /**
   * Narrows the candidates to the nodes that meet these needs, if at least `count` do. Otherwise it leaves them as they
   * are, and returns the reason.
   */
  require(needs: ReadonlyArray<Need>, count = 1): string | undefined {
    let nodes = this.#nodes
    for (const need of needs) {
      const lack = need.kind === "feature" ? managersLack(this.#target, need.name) : undefined
      if (lack !== undefined) return lack
      nodes = nodes.filter(({ offer }) => isMet(need, offer))
      if (nodes.length === 0) return `no node that can run the service has ${describeNeed(need)}`
    }
    if (this.#target && nodes.length < count)
      return `${count} tasks at a time need ${count} nodes, and there ${nodes.length === 1 ? "is" : "are"} ${nodes.length}`
    this.#nodes = nodes
    return undefined
  }
}
