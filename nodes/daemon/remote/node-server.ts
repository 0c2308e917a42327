import type { Duplex } from "node:stream"
import * as Effect from "effect/Effect"
import * as Result from "effect/Result"
import type { ApiError } from "../../../core/errors.ts"
import { homeElsewhere } from "../../../scheduler/data/outside.ts"
import type { ContainerStart } from "../../api/backend.ts"
import { startMovedReplica } from "../../api/guards/replica-starts.ts"
import type { SwarmNode } from "../../node/swarm-node.ts"
import type { Peer } from "../../protocol/peer.ts"
import type { ClusterUsage, NodeUsage } from "../../protocol/usage.ts"
import { joinStreams } from "../../transport/join-streams.ts"
import type { StreamHeader } from "../../transport/links/links.ts"
import type { EngineRunner } from "../engine/engine-runner.ts"
import { replicaHost } from "../engine/replica-host.ts"
import type { Log } from "../logging/log.ts"
import type { NodeStreamOptions } from "../platform/node-streams.ts"
import { type ArchiveRequest, serveArchive } from "./archive-streams.ts"
import { serveExecSession } from "./engine-exec.ts"
import { describeImage, pullAhead } from "./engine-image.ts"
import { killTask, listProcesses } from "./engine-processes.ts"
import { measureTasks } from "./engine-stats.ts"
import { describeVolume, listVolumes, removeVolume } from "./engine-volumes.ts"
import { describeFolder } from "./host-folder.ts"
import { HostUsage } from "./host-usage.ts"
import { awaitLink, decodeRequest, type NodeRequest, notAnswering, requestType, sendAnswer } from "./requests.ts"

export interface NodeServerOptions {
  /** Returns the node, or undefined while the daemon starts. */
  readonly node: () => SwarmNode | undefined
  readonly streams: () => NodeStreamOptions
  readonly runner: Pick<EngineRunner, "address" | "isSimulated" | "usage" | "volumes" | "holdNetwork">
  readonly log: Log
  /** Runs work in the background until the daemon stops. */
  readonly fork: (work: Effect.Effect<void>) => void
}

/** Answers what managers ask of this node: commands in its tasks, its volumes, and what it and its tasks use. */
export class NodeServer {
  readonly #options: NodeServerOptions
  readonly #clusterUsage: () => ClusterUsage
  readonly usage: Effect.Effect<NodeUsage>

  constructor(options: NodeServerOptions, clusterUsage: () => ClusterUsage) {
    this.#options = options
    this.#clusterUsage = clusterUsage
    const { usage } = options.runner
    this.usage = usage ? Effect.sync(usage) : new HostUsage().measure
  }

  /** Takes a stream with a request that a peer has opened, either for this node or to be passed on. */
  take(peer: Peer, header: StreamHeader, stream: Duplex): void {
    const { nodeId } = this.#options.streams()
    const { to, relayed } = header
    const request = decodeRequest(header)
    if (Result.isFailure(request)) stream.destroy()
    else if (request.success.op === "volume-home") this.#nameHome(peer, request.success.name, stream)
    // The peer must be a manager even for a request that is only relayed, because the target sees only this node's
    // certificate.
    else if (!this.#isManager(peer)) stream.destroy()
    else if (to === nodeId) this.#answer(request.success, stream)
    else if (typeof to === "string" && relayed === undefined) this.#relay(request.success, to, stream)
    else stream.destroy()
  }

  exec({ taskId, containerId, by }: Extract<NodeRequest, { op: "exec" }>, stream: Duplex): void {
    // The command is not logged, because its arguments may hold secrets.
    this.#options.log.info("exec in a task", { task: taskId, manager: by })
    void serveExecSession(this.#options.runner, { taskId, containerId }, stream)
  }

  archive(request: ArchiveRequest, stream: Duplex): void {
    void serveArchive(this.#options.runner.volumes.archives, request, stream, this.#options.log)
  }

  kill(containerId: string): Effect.Effect<null, ApiError> {
    const { runner, log } = this.#options
    return Effect.tap(killTask(runner.address, containerId), () =>
      Effect.sync(() => log.info("a manager killed a task", { container: containerId })),
    )
  }

  removeVolume(name: string): Effect.Effect<null, ApiError> {
    const { runner, log } = this.#options
    return Effect.tap(removeVolume(runner.address, name), () =>
      Effect.sync(() => log.info("a manager removed a volume", { volume: name })),
    )
  }

  /** Starts a moved replica. This continues if the manager gives up, so that a restart does not end after its stop. */
  startReplica(request: ContainerStart): Effect.Effect<null, ApiError> {
    const { runner, node } = this.#options
    const host = replicaHost(runner.address, node()?.agent?.followReplica, runner.holdNetwork)
    return Effect.uninterruptible(startMovedReplica(host, request))
  }

  #relay(request: NodeRequest, to: string, stream: Duplex): void {
    const open = Effect.suspend(() => {
      const onward = this.#options.streams().links.openStream(to, { ...request, type: requestType, to, relayed: true })
      return onward?.destroyed === false ? Effect.succeed(onward) : Effect.fail(notAnswering(to))
    })
    const relay = Effect.match(awaitLink(request, open), {
      onSuccess: (onward) => (stream.destroyed ? void onward.destroy() : joinStreams(stream, onward)),
      onFailure: () => void stream.destroy(),
    })
    this.#options.fork(relay)
  }

  #nameHome(peer: Peer, volume: string, stream: Duplex): void {
    const store = this.#options.node()?.manager?.store
    if (store?.get("nodes", peer.id)) sendAnswer(stream, Effect.succeed(homeElsewhere(store, volume, peer.id)))
    else stream.destroy()
  }

  #answer(request: Exclude<NodeRequest, { op: "volume-home" }>, stream: Duplex): void {
    if (request.op === "exec") this.exec(request, stream)
    else if (request.op === "export-volume" || request.op === "stage-volume" || request.op === "copies")
      this.archive(request, stream)
    else if (request.op === "usage") sendAnswer(stream, this.usage)
    else if (request.op === "cluster-usage") sendAnswer(stream, Effect.sync(this.#clusterUsage))
    else if (request.op === "image")
      sendAnswer(stream, describeImage(this.#options.runner.address, request.name, request.data))
    else if (request.op === "pull")
      sendAnswer(stream, pullAhead(this.#options.runner.address, request.image, request.auth))
    else if (request.op === "folder") sendAnswer(stream, describeFolder(this.#options.runner, request.path))
    else if (request.op === "processes")
      sendAnswer(stream, listProcesses(this.#options.runner.address, request.containerId))
    else if (request.op === "kill") sendAnswer(stream, this.kill(request.containerId))
    else if (request.op === "volumes") sendAnswer(stream, listVolumes(this.#options.runner.address))
    else if (request.op === "volume")
      sendAnswer(stream, describeVolume(this.#options.runner.volumes.execute, request.name))
    else if (request.op === "remove-volume") sendAnswer(stream, this.removeVolume(request.name))
    else if (request.op === "start-replica") sendAnswer(stream, this.startReplica(request))
    else sendAnswer(stream, measureTasks(this.#options.runner.address, request))
  }

  /** Whether a peer is a manager. Its certificate is not enough, because it stays valid after a demotion. */
  #isManager(peer: Peer): boolean {
    const node = this.#options.node()
    if (node === undefined || peer.role !== "manager") return false
    if (node.manager) return node.manager.isManager(peer)
    return node.identity?.managers.some(({ nodeId }) => nodeId === peer.id) === true
  }
}
