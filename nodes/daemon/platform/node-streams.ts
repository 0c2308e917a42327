import { Duplex } from "node:stream"
import type { Peer } from "../../protocol/peer.ts"
import { joinStreams } from "../../transport/join-streams.ts"
import type { StreamHeader } from "../../transport/links/links.ts"
import type { NodeLinks } from "./links.ts"

/** What streams to other nodes need of this one. */
export interface NodeStreamOptions {
  readonly nodeId: string
  readonly links: Pick<NodeLinks, "openStream" | "peers">
  /** The manager that this node's agent is connected to. It has a link to every node. */
  readonly leader: () => string | undefined
}

/**
 * A stream to another node: over the link to it if there is one, else by way of the leader. Destroyed with an error
 * when there is no way.
 */
export function openToNode({ nodeId, links, leader }: NodeStreamOptions, to: string, header: StreamHeader): Duplex {
  const direct = links.peers().some(({ id }) => id === to)
  const via = direct ? to : leader()
  const stream = via === undefined || via === nodeId ? undefined : links.openStream(via, { ...header, to })
  return stream ?? unreachable(to)
}

const check_ms_min = 1_000
const check_ms_max = 60_000

/**
 * Like `openToNode`, but for large amounts of data, which should not pass through the leader. A stream that does is
 * ended as soon as there is a direct link.
 */
export function openDirectly(
  options: NodeStreamOptions & { readonly links: Pick<NodeLinks, "linkTo"> },
  to: string,
  header: StreamHeader,
  addr: string,
): Duplex {
  const { links } = options
  const stream = openToNode(options, to, header)
  let wait_ms = check_ms_min
  let timer: NodeJS.Timeout | undefined
  const check = (): void => {
    if (links.peers().some(({ id }) => id === to)) return void stream.destroy()
    links.linkTo(to, addr)
    timer = setTimeout(check, wait_ms).unref()
    wait_ms = Math.min(2 * wait_ms, check_ms_max)
  }
  if (!links.peers().some(({ id }) => id === to)) check()
  stream.once("close", () => clearTimeout(timer))
  return stream
}

/**
 * Passes a stream on over a direct link, and never relays it twice: it came here because this node has a link to its
 * target.
 */
export function relayStream(links: NodeStreamOptions["links"], header: StreamHeader, to: string, stream: Duplex): void {
  stream.on("error", () => undefined)
  const onward = links.peers().some(({ id }) => id === to) ? links.openStream(to, header) : undefined
  if (onward) joinStreams(stream, onward)
  else stream.destroy()
}

/**
 * Returns the node that opened a stream to this one: the peer, as its certificate shows, or the node for which the
 * leader relays it. A stream for another node is passed on.
 */
export function senderOf(
  { nodeId, links, leader }: NodeStreamOptions,
  peer: Peer,
  header: StreamHeader,
  stream: Duplex,
): string | undefined {
  const { to, from } = header
  if (to === nodeId && from === undefined) return peer.id
  if (to === nodeId && typeof from === "string" && peer.id === leader()) return from
  // A stream by way of a former leader is opened again by way of the new one.
  if (to === nodeId || typeof to !== "string") stream.destroy()
  else relayStream(links, { ...header, from: peer.id }, to, stream)
  return undefined
}

function unreachable(to: string): Duplex {
  const stream = new Duplex({ read: () => undefined, write: (_, __, done) => done() })
  process.nextTick(() => stream.destroy(new Error(`no connection to node ${to}`)))
  return stream
}
