import type { Service } from "../../core/model/service.ts"
import { isTerminal } from "../../core/model/task.ts"
import { chargeFor } from "../../core/portion.ts"
import type { Applied } from "../../core/store/change.ts"
import { sizeOf } from "../../core/store/size.ts"
import type { Transaction } from "../../core/store/transaction.ts"
import { scan, type Work } from "../../core/work.ts"
import type { ControlLoop, CycleInput } from "../loop.ts"
import { isEqualSpec } from "../spec-equality.ts"
import type { Allocation } from "./allocation.ts"
import { isOverlay, vxlanIds } from "./networks.ts"

/**
 * Allocates subnets for networks, and ports and virtual IPs for services. It also frees these, and the addresses of
 * tasks, when they are no longer used.
 */
export class ServiceAllocator implements ControlLoop {
  readonly name = "allocate services"
  readonly #allocation: Allocation
  /**
   * The IDs of the networks whose allocation has failed and has to be retried. `#services` is the same for services.
   */
  readonly #networks = new Set<string>()
  readonly #services = new Set<string>()
  #lastGeneration = -1

  constructor(allocation: Allocation) {
    this.#allocation = allocation
  }

  *turn({ tx, first, changes }: CycleInput): Work<void> {
    const fresh = new Set<string>()
    if (first) yield* this.#restore(tx, fresh)
    yield* scan(changes, (change) => this.#note(tx, change, fresh))
    if (fresh.size + this.#networks.size + this.#services.size > 0) {
      yield* this.#allocateNetworks(tx, fresh)
      yield* this.#allocateServices(tx, fresh)
    }
    this.#lastGeneration = this.#allocation.generation
  }

  nextWake(): undefined {
    return undefined
  }

  *#restore(tx: Transaction, fresh: Set<string>): Work<void> {
    for (const network of tx.all("networks")) {
      yield
      this.#allocation.claimNetwork(network)
      if (!network.Allocation) fresh.add(network.ID)
    }
    for (const service of tx.all("services")) {
      yield
      this.#allocation.claimService(service)
      fresh.add(service.ID)
    }
    yield* scan(tx.all("tasks"), ({ ID, Status, NetworksAttachments }) => {
      if (NetworksAttachments && !isTerminal(Status.State)) this.#allocation.claimAttachments(ID, NetworksAttachments)
    })
    for (const { ID, NetworksAttachments } of tx.all("attachments")) {
      yield
      this.#allocation.claimAttachments(ID, NetworksAttachments)
    }
    for (const node of tx.all("nodes")) {
      yield
      this.#allocation.claimAttachments(node.ID, node.Attachments)
      this.#allocation.networks.hosts.set(node.ID, node)
    }
  }

  #note(tx: Transaction, { table, id }: Applied, fresh: Set<string>): void {
    if (table === "networks") {
      if (tx.get("networks", id)) fresh.add(id)
      else if (this.#networks.delete(id) || this.#allocation.networks.space(id)) this.#allocation.releaseNetwork(id)
    } else if (table === "services") {
      if (tx.get("services", id)) fresh.add(id)
      else {
        this.#services.delete(id)
        this.#allocation.releaseService(id)
      }
    } else if (table === "nodes") {
      this.#allocation.networks.hosts.set(id, tx.get("nodes", id))
    } else if (table === "tasks") {
      const task = tx.get("tasks", id)
      if (!task || isTerminal(task.Status.State)) this.#allocation.releaseAttachments(id)
    } else if (table === "attachments" && !tx.get("attachments", id)) this.#allocation.releaseAttachments(id)
  }

  /** Allocates the networks' subnets. The ingress network comes first, so that it has the pool's first subnet. */
  *#allocateNetworks(tx: Transaction, fresh: ReadonlySet<string>): Work<void> {
    const again = this.#allocation.generation !== this.#lastGeneration
    const networks = [...new Set([...(again ? this.#networks : []), ...fresh])].flatMap(
      (id) => tx.get("networks", id) ?? [],
    )
    for (const network of networks.sort((a, b) => Number(b.Spec.Ingress ?? false) - Number(a.Spec.Ingress ?? false))) {
      yield
      if (network.Allocation || !isOverlay(network)) continue
      const given = this.#allocation.networks.allocate(tx, network)
      if (!given) {
        this.#networks.add(network.ID)
        continue
      }
      this.#networks.delete(network.ID)
      this.#allocation.generation++
      const options = { ...network.Spec.Options, [vxlanIds]: String(given.VNI) }
      tx.update("networks", { ...network, Allocation: given, DriverState: { Name: "overlay", Options: options } })
    }
  }

  *#allocateServices(tx: Transaction, fresh: ReadonlySet<string>): Work<void> {
    const again = this.#allocation.generation !== this.#lastGeneration
    const ids = new Set([...(again ? this.#services : []), ...fresh])
    const services = [...ids].flatMap((id) => tx.get("services", id) ?? [])
    // Former ports are freed first, because a release may hand a port from one service to another. Explicit ports are
    // allocated before dynamic ones, because the pool might choose the same number.
    yield* scan(services, (service) => this.#allocation.releaseFormerPorts(service))
    for (const service of services.sort((a, b) => Number(wantsAnyPort(a)) - Number(wantsAnyPort(b)))) {
      yield
      const id = service.ID
      const endpoint = this.#allocation.endpoint(tx, service)
      yield* chargeFor(sizeOf(service.Spec.EndpointSpec))
      if (!endpoint) {
        this.#services.add(id)
        continue
      }
      if (this.#services.delete(id)) this.#allocation.generation++
      if (!isEqualSpec(endpoint, service.Endpoint)) tx.update("services", { ...service, Endpoint: endpoint })
    }
  }
}

const wantsAnyPort = ({ Spec }: Service): boolean =>
  (Spec.EndpointSpec?.Ports ?? []).some((port) => !port.PublishedPort)
