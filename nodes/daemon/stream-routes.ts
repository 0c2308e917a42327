// Which part of the daemon takes a stream that another node has opened, and who may open it.

import type { Duplex } from "node:stream"
import { framesHeader } from "../network/tunnel/frame-tunnel.ts"
import type { StreamHeader } from "../transport/links/links.ts"
import { copyType } from "./copier/streams.ts"
import type { EngineRunner } from "./engine/engine-runner.ts"
import { doctorHeader, mayExamine, type NetworkDoctor } from "./network/network-doctor.ts"
import type { NodeIngress } from "./platform/ingress.ts"
import type { LiveNodeOptions } from "./platform/node.ts"
import { type NodeStreamOptions, senderOf } from "./platform/node-streams.ts"
import type { LinkedNodes } from "./remote/linked-nodes.ts"
import { requestType } from "./remote/requests.ts"

type Route = LiveNodeOptions["stream"]

interface Takers {
  readonly streams: () => NodeStreamOptions
  readonly isManager: (nodeId: string) => boolean
  readonly nodes: LinkedNodes
  readonly runner: EngineRunner
  readonly doctor: NetworkDoctor
  readonly ingress: NodeIngress
}

export function routeStreams({ streams, isManager, nodes, runner, doctor, ingress }: Takers): Route {
  /** Gives a route the stream's sender, which need not be the peer, because the leader may have relayed the stream. */
  const withSender =
    (take: (sender: string, header: StreamHeader, stream: Duplex) => unknown): Route =>
    (peer, header, stream) => {
      const sender = senderOf(streams(), peer, header, stream)
      if (sender !== undefined) take(sender, header, stream)
    }

  const routes = new Map<unknown, Route>([
    [requestType, (peer, header, stream) => nodes.server.take(peer, header, stream)],
    [copyType, withSender((sender, header, stream) => runner.volumes.take(sender, header, stream))],
    [
      doctorHeader.type,
      withSender((sender, header, stream) =>
        mayExamine(sender, header, isManager, runner.examiner?.()) ? doctor.take(header, stream) : stream.destroy(),
      ),
    ],
    [
      framesHeader.type,
      withSender((sender, _, stream) => (runner.takeFrames ? runner.takeFrames(sender, stream) : stream.destroy())),
    ],
  ])
  const toPublishedPort: Route = (_, header, stream) => ingress.take(header, stream)
  return (peer, header, stream) => (routes.get(header.type) ?? toPublishedPort)(peer, header, stream)
}
