import type { Duplex } from "node:stream"
import { setTimeout as pause } from "node:timers/promises"
import type { MovePeer } from "../../../core/model/data/volume-orders.ts"
import type { VolumeArchives } from "../../engine/archives.ts"
import type { VolumeHost, VolumeJob } from "../../engine/volumes.ts"
import type { StreamHeader } from "../../transport/links/links.ts"
import { showHostPort } from "../config.ts"
import type { NodeLinks } from "../platform/links.ts"
import { type NodeStreamOptions, openDirectly } from "../platform/node-streams.ts"

/** The `type` in the header of a stream with a volume's copy. */
export const copyType = "volume-copy"

/** The volumes of a daemon's engine. */
export interface DaemonVolumes {
  readonly execute: VolumeHost
  readonly archives: VolumeArchives
  /**
   * Takes a stream that the node `from` has opened for a copy. The stream is destroyed unless an order names that node
   * and that move.
   */
  readonly take: (from: string, header: StreamHeader, stream: Duplex) => void
}

export interface CopyStreams {
  /** Lets a node connect to this one directly. Workers do not listen until they are asked to. */
  invite(peer: MovePeer): void
  open(peer: MovePeer, job: VolumeJob): Promise<Duplex>
}

/** How long a copy waits for a direct link. Without one it passes through the leader, and breaks with an election. */
const link_ms = 3_000
const poll_ms = 50

/**
 * Opens the streams for copies. `port` is where workers listen. They do not report it, so it is assumed to be the same
 * as this node's.
 */
export function copyStreams(
  own: () => NodeStreamOptions & { readonly links: Pick<NodeLinks, "linkTo"> },
  port: () => number,
): CopyStreams {
  const addressOf = ({ addr, managerAddr }: MovePeer): string =>
    managerAddr ?? showHostPort({ host: addr, port: port() })
  const isLinked = ({ nodeId }: MovePeer): boolean =>
    own()
      .links.peers()
      .some(({ id }) => id === nodeId)
  const invite = (peer: MovePeer): void => {
    if (!isLinked(peer)) own().links.linkTo(peer.nodeId, addressOf(peer))
  }
  return {
    invite,
    async open(peer, { name, id }) {
      for (let waited = 0; waited < link_ms && !isLinked(peer); waited += poll_ms) {
        invite(peer)
        await pause(poll_ms)
      }
      return openDirectly(own(), peer.nodeId, { type: copyType, name, id }, addressOf(peer)).on(
        "error",
        () => undefined,
      )
    },
  }
}
