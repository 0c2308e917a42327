import { Duplex } from "node:stream"
import type { Instant } from "../../../core/instant.ts"
import { taskIdLabel } from "../../../nodes/agent/container-request.ts"
import { NodeNetworks } from "../../../nodes/agent/node-networks.ts"
import type { TaskAddress } from "../../../nodes/network/ingress/dial.ts"
import { NetworkView } from "../../../nodes/network/view.ts"
import { baseOf, isUp } from "../engine/containers/container.ts"
import { DataPlane, type DataPlaneHost } from "../engine/networks/data-plane.ts"
import type { SimulatedEngine } from "../engine/simulated-engine.ts"
import { openStream } from "../http/stream.ts"

/** The network of a daemon's simulated containers. It ends at this node, because other nodes are other processes. */
export class DaemonNetwork implements DataPlaneHost {
  readonly name = "own"
  readonly running = true
  readonly view = new NetworkView()
  readonly outline = new NodeNetworks(this.view)
  readonly dataPlane: DataPlane
  /** The node's ID, which is known from the agent's first command. */
  nodeId = ""
  /** True from the first records of networks until the node leaves. */
  isInSwarm = false
  readonly #engine: () => SimulatedEngine
  readonly #now: () => Instant

  constructor(engine: () => SimulatedEngine, now: () => Instant) {
    this.#engine = engine
    this.#now = now
    this.dataPlane = new DataPlane(this, {
      now,
      after: (delay_ms, act) => void setTimeout(act, delay_ms).unref(),
      hosts: () => [this],
      passes: () => true,
      packet_ms: () => 0,
      namesStandIns: true,
    })
  }

  get engine(): SimulatedEngine {
    return this.#engine()
  }

  /** How the routing mesh reaches a task. */
  addressOf(taskId: string): TaskAddress | undefined {
    const { servers } = this.engine
    const container = this.engine
      .containers()
      .find(({ Request, State }) => Request.labels[taskIdLabel] === taskId && isUp(State))
    if (container === undefined) return undefined

    return (port) => {
      if (!servers.listens(this.#now(), container.Id, port, [port])) return undefined
      const socket = openStream({
        state: "open",
        server: { standsFor: baseOf(container), ...servers.at(container, port) },
      })
      const stream = new Duplex({
        read: () => {},
        write: (chunk: Buffer, _, done) => done(void socket.send(chunk.toString("latin1"))),
        final: (done) => done(void socket.shutDown()),
        destroy: (error, done) => {
          socket.close()
          done(error)
        },
      })
      socket.receive((data) => void stream.push(data === "" ? null : Buffer.from(data, "latin1")))
      return stream
    }
  }
}
