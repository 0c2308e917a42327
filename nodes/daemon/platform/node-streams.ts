import { Duplex } from "node:stream"
import type { Peer } from "../../protocol/peer.ts"
import { joinStreams } from "../../transport/join-streams.ts"
import type { StreamHeader } from "../../transport/links/links.ts"
import type { NodeLinks } from "./links.ts"

/** What this node needs to open streams to other nodes. */
export interface NodeStreamOptions {
  readonly nodeId: string
  readonly links: Pick<NodeLinks, "openStream" | "peers">
  /** The manager that this node's agent is connected to. It has a link to every node. */
  readonly leader: () => string | undefined
}

/**
 * Opens a stream to another node: over the direct link if there is one, or else through the leader. If neither is
 * possible, the stream is destroyed with an error.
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
 * Like `openToNode`, but for large amounts of data, which should not pass through the leader. It dials the node, and a
 * stream through the leader is destroyed as soon as there is a direct link.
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
 * Relays a stream to its target over a direct link, and destroys it if there is none. A stream is never relayed twice.
 */
export function relayStream(links: NodeStreamOptions["links"], header: StreamHeader, to: string, stream: Duplex): void {
  stream.on("error", () => undefined)
  const onward = links.peers().some(({ id }) => id === to) ? links.openStream(to, header) : undefined
  if (onward) joinStreams(stream, onward)
  else stream.destroy()
}

/**
 * Returns the node that opened a stream to this one: the peer, as its certificate shows, or the node for which the
 * leader relays it. A stream for another node is relayed, and an invalid one is destroyed. Both return undefined.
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
  // A stream that a former leader has relayed is refused. Its sender opens it again through the new leader.
  if (to === nodeId || typeof to !== "string") stream.destroy()
  else relayStream(links, { ...header, from: peer.id }, to, stream)
  return undefined
}

function unreachable(to: string): Duplex {
  const stream = new Duplex({ read: () => undefined, write: (_, __, done) => done() })
  process.nextTick(() => stream.destroy(new Error(`no connection to node ${to}`)))
  return stream
}
