import { NetworkView } from "../view.ts"
import { hostResolver } from "./host-resolver.ts"
import type { AttachedContainer, CreatedContainer, NamesHost } from "./names.ts"
import { OutsideServers } from "./outside.ts"
import type { NamedNetwork, NameServerMessage } from "./protocol.ts"

interface Pending {
  readonly ruled: Promise<void>
  readonly resolve: () => void
}

/** What the name server knows: whatever a daemon has sent it last. It stays while there is no daemon. */
export class NameState implements NamesHost {
  readonly view = new NetworkView()
  readonly outside = new OutsideServers()
  nodeId = ""
  networks: ReadonlyArray<NamedNetwork> = []
  #resolver = hostResolver()
  /** The running containers, by address. */
  readonly #containers = new Map<string, AttachedContainer>()
  /** The created containers that do not have their rules yet, by ID. */
  readonly #created = new Map<string, CreatedContainer>()
  readonly #pending = new Map<string, Pending>()

  readonly networkIds = (): ReadonlyArray<string> =>
    this.view.networks.filter((id) => !this.view.network(id)?.Spec.Ingress)

  readonly upstream = (): ReadonlyArray<string> => this.#resolver().nameServers

  readonly containerAt = (address: string): AttachedContainer | undefined => this.#containers.get(address)

  readonly containersNamed = (name: string): ReadonlyArray<AttachedContainer> =>
    [...new Set(this.#containers.values())].filter(({ engineNames }) =>
      engineNames?.some((own) => own.toLowerCase() === name),
    )

  readonly createdFor = (taskId: string): CreatedContainer | undefined =>
    [...this.#created.values()].find((container) => container.taskId === taskId)

  readonly ruled = (virtualIp: string): Promise<void> | undefined => this.#pending.get(virtualIp)?.ruled

  receive(message: Exclude<NameServerMessage, { readonly type: "exit" }>): void {
    switch (message.type) {
      case "settings":
        this.nodeId = message.nodeId
        this.#resolver = hostResolver({ nameServers: message.nameServers })
        return
      case "records":
        this.view.apply(message.changes, message.complete)
        return
      case "unreachable":
        this.view.setUnreachable(message.nodes)
        return
      case "created":
        this.#created.set(message.container.id, message.container)
        return
      case "container":
        this.#created.delete(message.container.id)
        this.forgetContainers(({ id }) => id === message.container.id)
        for (const address of message.container.addresses) this.#containers.set(address, message.container)
        return
      case "container-gone":
        this.#created.delete(message.id)
        this.forgetContainers(({ id }) => id === message.id)
        return
      case "pending":
        this.#setPending(new Set(message.virtualIps))
        return
      case "networks":
        this.networks = message.networks
    }
  }

  forgetContainers(isGone: (container: AttachedContainer) => boolean): void {
    for (const [address, container] of this.#containers) if (isGone(container)) this.#containers.delete(address)
  }

  #setPending(virtualIps: ReadonlySet<string>): void {
    for (const [address, { resolve }] of this.#pending) {
      if (virtualIps.has(address)) continue
      this.#pending.delete(address)
      resolve()
    }
    for (const address of virtualIps) {
      if (this.#pending.has(address)) continue
      let resolve = (): void => undefined
      const ruled = new Promise<void>((done) => {
        resolve = done
      })
      this.#pending.set(address, { ruled, resolve })
    }
  }
}
