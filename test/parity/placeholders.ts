import { machine } from "node:os"
import { withoutPrefix } from "../../core/ip.ts"
import { hostFolder } from "./case.ts"
import { networks } from "./cases/networks.ts"
import type { ParitySwarm, SwarmState } from "./swarm.ts"

/** IDs and addresses differ from run to run. Probes and their output name them by role instead: `<address of web.1 on front>`. */
export class Placeholders {
  /** Values by placeholder. A value that is part of another comes after it. */
  readonly #values: Array<readonly [placeholder: string, value: string]> = []

  constructor(swarm: ParitySwarm, { nodes, services, tasks }: SwarmState) {
    const networkName = (id: string) => [...swarm.ids].find(([, known]) => known === id)?.[0] ?? "ingress"
    for (const { ID, Spec, Endpoint } of services) {
      for (const task of tasks.filter(({ ServiceID }) => ServiceID === ID)) {
        // Which slot runs on which host is left to chance.
        const host = nodes.find((node) => node.ID === task.NodeID)?.Description.Hostname
        const role =
          (Spec.Mode?.Replicated?.Replicas ?? 1) > 1 ? `${Spec.Name}@${host}` : `${Spec.Name}.${task.Slot ?? 0}`
        this.#add(`name of ${role}`, `${Spec.Name}.${task.Slot || task.NodeID}.${task.ID}`)
        this.#add(`task ${role}`, task.ID)
        this.#add(`container ${role}`, task.Status.ContainerStatus?.ContainerID?.slice(0, 12))
        for (const { Network, Addresses = [] } of task.NetworksAttachments ?? [])
          this.#add(`address of ${role} on ${Network.Spec.Name}`, withoutPrefix(Addresses[0] ?? ""))
      }
      this.#add(`service ${Spec.Name}`, ID)
      for (const { NetworkID, Addr = "" } of Endpoint.VirtualIPs ?? [])
        this.#add(`virtual IP of ${Spec.Name} on ${networkName(NetworkID)}`, withoutPrefix(Addr))
    }
    for (const { ID, Description } of nodes) this.#add(`node ${Description.Hostname}`, ID)
    for (const { name, address } of swarm.fleet.cluster.nodes) this.#add(`address of ${name}`, address)
    for (const [name, id] of swarm.ids) this.#add(`ID of ${name}`, id)
    this.#add("container guest", swarm.guest.id.slice(0, 12))
    this.#add("address of guest on front", swarm.guest.address)
    this.#add("architecture", machine())
    this.#values.push([hostFolder, swarm.folder])
  }

  fillIn(command: string): string {
    return this.#values.reduce((text, [placeholder, value]) => text.replaceAll(placeholder, value), command)
  }

  /** Output with placeholders for its IDs and addresses. A line of nothing but addresses is sorted. */
  normalise(output: string): string {
    const named = output.replace(/\b\d+\.\d+\.\d+\.\d+\b/g, (address) => this.#nameAddress(address))
    return this.#values
      .filter(([, value]) => !/^[\d.]+\.\d+$/.test(value))
      .reduce((text, [placeholder, value]) => text.replaceAll(value, placeholder), named)
      .replace(/^(?:<(?:address|virtual IP) [^>]+> ?)+$/gm, (line) => (line.match(/<[^>]+>/g) ?? []).sort().join(" "))
      .trimEnd()
  }

  #nameAddress(address: string): string {
    const known = this.#values.find(([, value]) => value === address)?.[0]
    if (known !== undefined) return known
    const prefix = address.replace(/\d+$/, "")
    const network = networks.find(({ IPAM }) => IPAM.Config[0]?.Subnet.startsWith(prefix))
    if (network !== undefined) return `<subnet of ${network.Name}>`
    // The engine takes the subnets of its own bridges from 172.16.0.0/12.
    return address.startsWith("172.") ? "<subnet of a local bridge>" : address
  }

  #add(role: string, value: string | undefined): void {
    if (value) this.#values.push([`<${role}>`, value])
  }
}
