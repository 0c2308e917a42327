import { limits } from "../../core/limits.ts"
import type { Network } from "../../core/model/network.ts"
import { type Policy, policies } from "../../core/store/policy.ts"
import { digestOf } from "../network/digest.ts"
import { type NetworkRecord, noChanges, type RecordChanges, type ServiceRecord } from "../network/record.ts"
import { byNetwork, RecordLog } from "../network/record-log.ts"
import { NetworkView } from "../network/view.ts"
import type { AssignmentMessage } from "../protocol/dispatcher.ts"
import { originsOf } from "../protocol/shared-records.ts"

const sharedViews = new WeakMap<RecordLog, NetworkView>()

/** The parts of `NodeNetworks` that can be read without making the node index all endpoints. */
export type NetworkOutline = Pick<NodeNetworks, "networks" | "published" | "ingress">

/**
 * What a node knows of its networks. It keeps only cheap logs of records until `view` is first read, and only that
 * indexed view from then on, because most nodes of a large simulation never look up a name or an address.
 */
export class NodeNetworks {
  readonly #logs = new Map<string, RecordLog>()
  #view: NetworkView | undefined
  #unreachable: ReadonlyArray<string> = []
  readonly #policy: Policy

  constructor(view?: NetworkView, policy = policies.drydock) {
    this.#policy = policy
    this.#view = view
  }

  get view(): NetworkView {
    if (this.#view) return this.#view
    this.#view = this.#viewOf(this.#logs.values())
    this.#logs.clear()
    return this.#view
  }

  #viewOf(logs: Iterable<RecordLog>): NetworkView {
    const view = new NetworkView(this.#policy)
    view.setUnreachable(this.#unreachable)
    for (const { records } of logs) view.apply({ ...noChanges, put: records })
    return view
  }

  /** Applies a message. Returns its changes, with the records of the networks that it lists as unchanged. */
  take({ networks = noChanges, unchanged = [], complete }: AssignmentMessage): RecordChanges | undefined {
    const known = unchanged.length > 0 ? this.#view?.byNetwork() : undefined
    const kept = unchanged.map((id) => known?.get(id) ?? this.#logs.get(id)?.records ?? [])
    const changes = kept.length > 0 ? { ...networks, put: networks.put.concat(...kept) } : networks
    if (changes === noChanges && !complete) return undefined

    if (this.#view) this.#view.apply(changes, complete)
    else this.#log(networks, complete ? unchanged : undefined)
    return changes
  }

  #log(changes: RecordChanges, kept: ReadonlyArray<string> | undefined): void {
    if (kept) for (const id of this.#logs.keys()) if (!kept.includes(id)) this.#logs.delete(id)
    for (const origin of originsOf(changes))
      for (const [id, own] of byNetwork(origin)) {
        const log = (this.#logs.get(id) ?? RecordLog.empty).after(own)
        if (log.outline.length > 0 || log.records.length > 0) this.#logs.set(id, log)
        else this.#logs.delete(id)
      }
  }

  /** The digests of the node's networks, for a registration, so that the leader can skip the unchanged ones. */
  digests(): { readonly networks?: Readonly<Record<string, string>> } {
    const digests = [...(this.#view?.byNetwork() ?? this.#logs)]
      .slice(0, limits.networkDigestsPerNode)
      .map(([id, known]) => [id, known instanceof RecordLog ? known.digest : digestOf(known)] as const)
    return digests.length === 0 ? {} : { networks: Object.fromEntries(digests) }
  }

  /** Sets the unreachable nodes. Returns whether they have changed. */
  setUnreachable(nodes: ReadonlyArray<string>): boolean {
    const before = new Set(this.#unreachable)
    this.#unreachable = nodes
    this.#view?.setUnreachable(nodes)
    return before.size !== new Set(nodes).size || nodes.some((node) => !before.has(node))
  }

  get networks(): ReadonlyArray<Network> {
    const view = this.#view
    if (view) return view.networks.flatMap((id) => view.network(id) ?? [])
    return this.#outline.flatMap((record) => (record.kind === "network" ? record.network : []))
  }

  /** The services that publish ports through the routing mesh. */
  get published(): ReadonlyArray<ServiceRecord> {
    const view = this.#view
    if (view) return this.networks.flatMap(({ ID, Spec }) => (Spec.Ingress ? view.services(ID) : []))
    return this.#ingressLog.outline.filter((record) => record.kind === "service")
  }

  /** A view that has at least the ingress network. It is valid only until the next message. */
  get ingress(): NetworkView {
    if (this.#view) return this.#view
    const log = this.#ingressLog
    if (this.#unreachable.length > 0) return this.#viewOf([log])
    const view = sharedViews.get(log) ?? this.#viewOf([log])
    sharedViews.set(log, view)
    return view
  }

  get #ingressLog(): RecordLog {
    for (const log of this.#logs.values())
      if (log.outline.find((record) => record.kind === "network")?.network.Spec.Ingress) return log
    return RecordLog.empty
  }

  /** The IDs of a node's attached containers that are not tasks. */
  attachedOn(nodeId: string): ReadonlyArray<string> {
    if (this.#view) return this.#view.attachedOn(nodeId)
    return this.#outline.flatMap((record) =>
      record.kind === "endpoint" && record.nodeId === nodeId ? record.taskId : [],
    )
  }

  get #outline(): ReadonlyArray<NetworkRecord> {
    return ([] as ReadonlyArray<NetworkRecord>).concat(...Array.from(this.#logs.values(), ({ outline }) => outline))
  }
}
