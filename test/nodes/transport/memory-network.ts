import { drydockVersion } from "../../../core/version.ts"
import type { FrameSocket, FrameSocketEvents } from "../../../nodes/transport/connection/frame-socket.ts"
import type { LinkTiming } from "../../../nodes/transport/connection/link.ts"
import type { Identity } from "../../../nodes/transport/credentials.ts"
import { LinkTable } from "../../../nodes/transport/links/link-table.ts"
import type { LinksHandlers, RemovedPeer } from "../../../nodes/transport/links/links.ts"

export interface MemoryNode {
  readonly identity: Identity
  readonly handlers: LinksHandlers
  readonly removed?: RemovedPeer
  readonly timing?: LinkTiming
  /** Address for other nodes. Without one, the node can only dial. */
  readonly address?: string
  /** The release that it says it runs. */
  readonly release?: string
}

/**
 * Links between nodes within one process, without sockets or certificates. From frames upwards the code is the same.
 */
export class MemoryNetwork {
  readonly #listening = new Map<
    string,
    { readonly links: LinkTable; readonly identity: Identity; readonly instanceId: string; readonly release: string }
  >()
  #instances = 0

  /** Adds a node, until its close(). */
  node({
    identity,
    handlers,
    removed = () => false,
    timing,
    address,
    release = drydockVersion,
  }: MemoryNode): LinkTable {
    const instanceId = `instance ${++this.#instances}`
    const links: LinkTable = new LinkTable({
      self: () => identity,
      handlers,
      removed,
      ...(timing ? { timing } : {}),
      dialer: {
        dial: async (id, to) => {
          const other = this.#listening.get(to)
          if (other?.identity.id !== id) throw new Error(`no ${id} at ${to}`)
          const [near, far] = socketPair()
          other.links.accept({ socket: far, peer: identity, instanceId, release })
          return { socket: near, peer: other.identity, instanceId: other.instanceId, release: other.release }
        },
      },
    })
    if (address !== undefined) this.#listening.set(address, { links, identity, instanceId, release })
    return links
  }

  /** Makes an address unreachable. Present links stay. */
  unlisten(address: string): void {
    this.#listening.delete(address)
  }
}

/** Two connected sockets in memory. Frames arrive later, as copies. */
function socketPair(): readonly [MemorySocket, MemorySocket] {
  const near = new MemorySocket()
  const far = new MemorySocket()
  near.join(far)
  far.join(near)
  return [near, far]
}

class MemorySocket implements FrameSocket {
  #events: FrameSocketEvents | undefined
  #other: MemorySocket | undefined
  #inbox: (() => void)[] = []
  #paused = false
  #running = false
  #isClosed = false
  /** Whether everything sent is lost, as on a broken network. */
  cut = false
  buffered = 0

  join(other: MemorySocket): void {
    this.#other = other
  }

  attach(events: FrameSocketEvents): void {
    this.#events = events
    this.#run()
  }

  send(frame: Uint8Array): void {
    if (this.#isClosed || this.cut) return
    const copy = Uint8Array.from(frame)
    this.buffered += copy.length
    this.#other?.deliver(() => {
      this.buffered -= copy.length
      if (!this.#isClosed) this.#events?.drained()
      this.#other?.receive(copy)
    })
  }

  cork(): void {}
  uncork(): void {}

  ping(number: number): void {
    if (this.cut) return
    this.#other?.deliver(() => this.#other?.pong(number))
  }

  pause(): void {
    this.#paused = true
  }

  resume(): void {
    this.#paused = false
    this.#run()
  }

  close(reason: string): void {
    if (this.#isClosed) return
    this.#isClosed = true
    if (!this.cut) this.#other?.deliver(() => this.#other?.end(reason))
  }

  destroy(): void {
    this.close("the connection was cut")
  }

  deliver(what: () => void): void {
    this.#inbox.push(what)
    this.#run()
  }

  receive(frame: Uint8Array): void {
    if (!this.#isClosed) this.#events?.frame(frame)
  }

  pong(number: number): void {
    if (!this.cut && !this.#isClosed) this.#other?.deliver(() => this.#other?.answered(number))
  }

  answered(number: number): void {
    if (!this.#isClosed) this.#events?.alive(number)
  }

  end(reason: string): void {
    if (this.#isClosed) return
    this.#isClosed = true
    this.#events?.closed(reason)
  }

  #run(): void {
    if (this.#running) return
    this.#running = true
    setImmediate(() => {
      this.#running = false
      for (let turns = this.#inbox.length; turns > 0 && !this.#paused && this.#events; turns--) this.#inbox.shift()?.()
      if (this.#inbox.length > 0 && !this.#paused && this.#events) this.#run()
    })
  }
}
