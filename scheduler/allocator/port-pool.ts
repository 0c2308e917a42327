import type { PortConfig } from "../../core/model/endpoint.ts"
import { isIngressPort, portCode, protocolOf } from "./ports.ts"

/** The range of published ports that Swarm chooses itself. */
const dynamicPorts = { first: 30_000, last: 32_767 } as const

/**
 * Ports of the routing mesh, with the services that publish them. Source: swarmkit manager/allocator/portallocator.go.
 */
export class PortPool {
  readonly #owners = new Map<number, string>()
  /** The next dynamic port to try, by protocol. */
  readonly #next = new Map<string, number>()

  /**
   * Records the ports that a service has. Dynamic port numbers continue after these, so that a port that was just freed
   * is not the next one allocated.
   */
  claim(serviceId: string, ports: ReadonlyArray<PortConfig>): void {
    for (const port of ports) {
      if (!isIngressPort(port) || !port.PublishedPort) continue
      this.#owners.set(portCode(port), serviceId)
      if (isDynamic(port) && port.PublishedPort >= this.#nextOf(port))
        this.#next.set(protocolOf(port), after(port.PublishedPort))
    }
  }

  /**
   * Allocates the requested ports, with a number for each that goes through the routing mesh. Dynamic ones keep the
   * number they had, and ports that the service no longer has are freed. Undefined, with nothing changed, if a number
   * belongs to another service or none is left.
   */
  allocate(
    serviceId: string,
    requested: ReadonlyArray<PortConfig>,
    current: ReadonlyArray<PortConfig>,
  ): ReadonlyArray<PortConfig> | undefined {
    const explicit = requested.filter((port) => isIngressPort(port) && port.PublishedPort).map(portCode)
    if (explicit.some((key) => (this.#owners.get(key) ?? serviceId) !== serviceId)) return undefined
    this.release(serviceId, current)
    const taken = new Set(explicit)
    const earlier = new Map<string, Array<PortConfig>>()
    for (const port of current.filter((old) => isIngressPort(old) && isDynamic(old))) {
      const same = earlier.get(purposeOf(port))
      if (same) same.push(port)
      else earlier.set(purposeOf(port), [port])
    }
    const given: Array<PortConfig> = []
    for (const port of requested) {
      const filled =
        isIngressPort(port) && !port.PublishedPort ? this.#fill(port, earlier.get(purposeOf(port)) ?? [], taken) : port
      if (!filled) {
        this.claim(serviceId, current)
        return undefined
      }
      if (isIngressPort(filled)) taken.add(portCode(filled))
      given.push(filled)
    }
    this.claim(serviceId, given)
    return given
  }

  release(serviceId: string, ports: ReadonlyArray<PortConfig>): void {
    for (const port of ports) {
      if (isIngressPort(port) && this.#owners.get(portCode(port)) === serviceId) this.#owners.delete(portCode(port))
    }
  }

  #nextOf(port: PortConfig): number {
    return this.#next.get(protocolOf(port)) ?? dynamicPorts.first
  }

  /**
   * Chooses the number of a dynamic port, and prefers one from `earlier`: the service's former dynamic ports with the
   * same name, target and protocol. Entries of `earlier` are removed as they are tried.
   */
  #fill(port: PortConfig, earlier: Array<PortConfig>, taken: ReadonlySet<number>): PortConfig | undefined {
    const free = (candidate: PortConfig): boolean => {
      const key = portCode(candidate)
      return !taken.has(key) && !this.#owners.has(key)
    }
    for (let before = earlier.shift(); before; before = earlier.shift())
      if (before.PublishedPort && free(before)) return { ...port, PublishedPort: before.PublishedPort }
    const count = dynamicPorts.last - dynamicPorts.first + 1
    for (let tries = 0; tries < count; tries++) {
      const filled = { ...port, PublishedPort: this.#nextOf(port) }
      this.#next.set(protocolOf(port), after(filled.PublishedPort))
      if (free(filled)) return filled
    }
    return undefined
  }
}

const after = (port: number): number => (port === dynamicPorts.last ? dynamicPorts.first : port + 1)

const purposeOf = (port: PortConfig): string => `${port.TargetPort}/${protocolOf(port)} ${port.Name ?? ""}`

const isDynamic = ({ PublishedPort = 0 }: PortConfig): boolean =>
  PublishedPort >= dynamicPorts.first && PublishedPort <= dynamicPorts.last
