import { macOf } from "../../../core/ip.ts"
import { mayGetConnections, stateOf } from "../endpoint-state.ts"
import type { NetworkRecord } from "../record.ts"
import type { AppliedRecord, NetworkView } from "../view.ts"

/** The work that changes of the view cause on a host, by network, so that it need not reconcile everything. */
export class PendingChanges {
  /** The networks whose settings have changed, or on which a node was added or changed. */
  readonly overlays = new Set<string>()
  /** Networks that nodes have left. */
  readonly left = new Set<string>()
  /** MAC addresses whose location differs from what this host may have learnt. */
  readonly moved = new Map<string, Set<string>>()
  /** The virtual IPs whose endpoints or service have changed, by network. */
  readonly virtualIps = new Map<string, Set<string>>()
  /** Virtual IPs whose UDP flows may lead nowhere: they are new, or have lost an endpoint. */
  readonly staleFlows = new Map<string, Set<string>>()
  /** Networks on which a task has been cut off, or such a task has ended. */
  readonly cutOff = new Set<string>()
  /** Whether virtual IPs may have come or gone. */
  hasOtherServices = false

  /** Notes the work that these changes cause. `view` already includes them. */
  note(view: NetworkView, changes: ReadonlyArray<AppliedRecord>): void {
    for (const { before, after } of changes) {
      this.hasOtherServices ||= (before ?? after)?.kind === "service"
      const hasMoved = placeOf(before) !== placeOf(after)
      if (before?.kind === "peer" && after === undefined) this.left.add(before.networkId)
      if (after?.kind === "service" && (before?.kind !== "service" || before.virtualIp !== after.virtualIp))
        add(this.staleFlows, after.networkId, after.virtualIp)
      if (
        before?.kind === "endpoint" &&
        (hasMoved || isWithdrawn(after) || isCutOff(after) || (before === after && view.unreachable.has(before.nodeId)))
      )
        add(this.staleFlows, before.networkId, view.service(before.networkId, before.serviceId)?.virtualIp)
      for (const record of [before, after]) {
        if (record?.kind === "network" || (record?.kind === "peer" && after)) this.overlays.add(record.networkId)
        if (record?.kind === "service") add(this.virtualIps, record.networkId, record.virtualIp)
        if (record?.kind !== "endpoint") continue
        if (isCutOff(before) !== isCutOff(after)) this.cutOff.add(record.networkId)
        // If `before` and `after` are the same record, its node has stopped or resumed answering probes.
        if (before === after || targetOf(before) !== targetOf(after))
          add(this.virtualIps, record.networkId, view.service(record.networkId, record.serviceId)?.virtualIp)
        if (hasMoved && record.address !== "") add(this.moved, record.networkId, macOf(record.address))
      }
    }
  }
}

/** A text with an endpoint's address and state, to detect changes. Undefined if it may get no new connections. */
const targetOf = (record: NetworkRecord | undefined): string | undefined =>
  record?.kind === "endpoint" && mayGetConnections(record) ? `${record.address} ${stateOf(record)}` : undefined

const isWithdrawn = (record: NetworkRecord | undefined): boolean =>
  record?.kind === "endpoint" && stateOf(record) === "withdrawn"

const isCutOff = (record: NetworkRecord | undefined): boolean => record?.kind === "endpoint" && record.isCutOff === true

const placeOf = (record: NetworkRecord | undefined): string | undefined =>
  record?.kind === "endpoint" ? `${record.nodeId} ${record.address}` : undefined

function add(sets: Map<string, Set<string>>, key: string, value: string | undefined): void {
  if (value === undefined) return
  const set = sets.get(key)
  if (set === undefined) sets.set(key, new Set([value]))
  else set.add(value)
}
