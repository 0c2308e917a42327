import type { StreamHeader } from "../transport/links/links.ts"
import type { NodeLinks } from "./platform/links.ts"
import type { LiveNode } from "./platform/node.ts"

/**
 * Gives access to the node to the parts of the daemon that are created before it. Until the node has started, calls do
 * nothing.
 */
export class NodeHandle {
  #live: LiveNode | undefined
  readonly #failed: (error: unknown) => void

  constructor(failed: (error: unknown) => void) {
    this.#failed = failed
  }

  started(live: LiveNode): void {
    this.#live = live
  }

  get node(): LiveNode["node"] | undefined {
    return this.#live?.node
  }

  /** Calls into the node from a timer or the engine. An exception there ends the daemon. */
  guarded(act: (node: LiveNode["node"]) => void): void {
    try {
      if (this.#live) act(this.#live.node)
    } catch (error) {
      this.#failed(error)
    }
  }

  readonly links: Pick<NodeLinks, "openStream" | "peers" | "linkTo"> = {
    openStream: (to: string, header: StreamHeader) => this.#live?.links.openStream(to, header),
    peers: () => this.#live?.links.peers() ?? [],
    linkTo: (to: string, addr: string) => this.#live?.links.linkTo(to, addr),
  }

  /** The ID of the manager that the node's agent is connected to. */
  readonly leader = (): string | undefined => this.node?.agent?.manager

  readonly isManager = (id: string): boolean =>
    id === this.leader() || this.node?.identity?.managers.some(({ nodeId }) => nodeId === id) === true

  /** What is needed to open a stream to another node. The ID is empty outside a swarm. */
  readonly streams = (): { readonly nodeId: string } & Pick<NodeHandle, "links" | "leader"> => ({
    nodeId: this.node?.identity?.nodeId ?? "",
    links: this.links,
    leader: this.leader,
  })
}
