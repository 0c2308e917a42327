import { type Instant, seconds } from "../../../../core/instant.ts"
import type { Network, NetworkAttachment } from "../../../../core/model/network.ts"
import type { Service } from "../../../../core/model/service.ts"
import { isTerminal, type Task } from "../../../../core/model/task.ts"
import { isActive } from "../../../../nodes/network/endpoint-state.ts"
import type { NetworkRecord } from "../../../../nodes/network/record.ts"
import { Memo } from "../../../world/memo.ts"
import type { Checker, CommittedEntry, ObservedEngines } from "../observation.ts"

/**
 * Checks that a published port belongs to one service at a time, a subnet to one network, and an address to one task,
 * node or virtual IP.
 */
export class AllocatedOnce implements Checker {
  readonly name: string = "allocated once"
  readonly #holders = new Map<string, string>()
  readonly #held = new Map<string, ReadonlyArray<string>>()
  #hasAllocatedForService = false

  get isTested(): boolean {
    return this.#hasAllocatedForService
  }

  committed({ changes }: CommittedEntry): string | undefined {
    // What an entry releases may be allocated again in the same entry.
    for (const change of changes) this.#release(change.id)
    for (const { table, id, after } of changes) {
      if (!after) continue
      const things =
        table === "services"
          ? ofService(after)
          : table === "tasks"
            ? ofTask(after)
            : table === "networks"
              ? ofNetwork(after)
              : table === "nodes"
                ? attached(after.Attachments)
                : table === "attachments"
                  ? attached(after.NetworksAttachments)
                  : []
      for (const thing of things) {
        const other = this.#holders.get(thing)
        if (other !== undefined && other !== id) return `${thing} is held by ${other} and by ${id}`
        this.#holders.set(thing, id)
      }
      this.#hasAllocatedForService ||= table === "services" && things.length > 0
      if (things.length > 0) this.#held.set(id, things)
    }
    return undefined
  }

  /** The ID of the object that holds an address on a network. `address` is in CIDR form. */
  protected holderOf(address: string, networkId: string): string | undefined {
    return this.#holders.get(`address ${address} of ${networkId}`)
  }

  #release(id: string): void {
    for (const thing of this.#held.get(id) ?? []) if (this.#holders.get(thing) === id) this.#holders.delete(thing)
    this.#held.delete(id)
  }
}

const ofService = ({ Endpoint }: Service): ReadonlyArray<string> => [
  ...(Endpoint.Ports ?? [])
    .filter(({ PublishMode, PublishedPort }) => PublishMode !== "host" && PublishedPort)
    .map(({ PublishedPort, Protocol }) => `port ${PublishedPort}/${Protocol ?? "tcp"}`),
  ...(Endpoint.VirtualIPs ?? []).flatMap(({ NetworkID, Addr }) => (Addr ? [`address ${Addr} of ${NetworkID}`] : [])),
]

/** The addresses that a task holds: none once it has ended. */
const ofTask = (task: Task): ReadonlyArray<string> =>
  isTerminal(task.Status.State) ? [] : attached(task.NetworksAttachments)

const attached = (attachments: ReadonlyArray<NetworkAttachment> = []): ReadonlyArray<string> =>
  attachments.flatMap(({ NetworkID, Addresses }) => Addresses.map((address) => `address ${address} of ${NetworkID}`))

const ofNetwork = ({ Allocation }: Network): ReadonlyArray<string> =>
  (Allocation?.IPAM.Config ?? []).flatMap(({ Subnet }) => (Subnet ? [`subnet ${Subnet}`] : []))

/**
 * How long a stale record is tolerated. A node that is cut off from the managers keeps its records until they mark it
 * as down.
 */
const timeout_ms = seconds(30)

/** Checks that no ready node keeps sending to an address that has since been given to something else. */
export class AddressesFollowed extends AllocatedOnce {
  override readonly name = "addresses followed"
  readonly #since = new Map<string, Instant>()
  /** The first task to which a node has sent at each address. */
  readonly #firstTasks = new Map<string, string>()
  readonly #stale = new Memo<ReadonlyArray<string>>()
  #hasSeenReuse = false

  override get isTested(): boolean {
    return this.#hasSeenReuse
  }

  engines({ quorumTime: at, views, store }: ObservedEngines): string | undefined {
    const inputs: Array<unknown> = [store, store.index, views]
    for (const view of views.values()) inputs.push(view.revision)
    const stale = this.#stale.get(inputs, () => this.#findStale(views, store))
    for (const what of stale) {
      const since = this.#since.get(what) ?? at
      this.#since.set(what, since)
      if (at - since > timeout_ms) return `${what} since ${at - since} ms`
    }
    for (const what of this.#since.keys()) if (!stale.includes(what)) this.#since.delete(what)
    return undefined
  }

  #findStale(views: ObservedEngines["views"], store: ObservedEngines["store"]): ReadonlyArray<string> {
    const stale: Array<string> = []
    for (const [nodeId, view] of views) {
      if (store.get("nodes", nodeId)?.Status.State !== "ready") continue
      for (const record of view.records.values()) {
        const other = this.#otherHolder(record, store.get("networks", record.networkId)?.Allocation?.IPAM.Config)
        if (other === undefined || record.kind !== "endpoint") continue
        stale.push(`node ${nodeId} sends to ${record.address} for task ${record.taskId}, though ${other} has it`)
      }
    }
    return stale
  }

  #otherHolder(record: NetworkRecord, [config]: ReadonlyArray<{ readonly Subnet?: string }> = []): string | undefined {
    if (record.kind !== "endpoint" || !isActive(record) || record.address === "") return undefined

    const key = `${record.address} ${record.networkId}`
    if (!this.#firstTasks.has(key)) this.#firstTasks.set(key, record.taskId)
    this.#hasSeenReuse ||= this.#firstTasks.get(key) !== record.taskId

    const holder = this.holderOf(`${record.address}/${config?.Subnet?.split("/")[1]}`, record.networkId)
    return holder === record.taskId ? undefined : holder
  }
}
