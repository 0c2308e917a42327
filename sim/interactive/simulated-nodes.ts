import * as Effect from "effect/Effect"
import * as Result from "effect/Result"
import * as Stream from "effect/Stream"
import { type Answer, type ApiError, apiError, notFound } from "../../core/errors.ts"
import { pullsOf } from "../../core/model/logins.ts"
import { taskIdLabel } from "../../nodes/agent/container-request.ts"
import type { ArchiveUpload, NodeAccess } from "../../nodes/api/backend.ts"
import { startMovedReplica } from "../../nodes/api/guards/replica-starts.ts"
import { fromAnswer } from "../../nodes/api/http/route.ts"
import { contentOf } from "../../nodes/engine/volumes.ts"
import { nodeVolume } from "../../nodes/protocol/node-volumes.ts"
import { type ClusterUsage, type NodeUsage, notMeasuredYet } from "../../nodes/protocol/usage.ts"
import { homeElsewhere } from "../../scheduler/data/outside.ts"
import { folderStateOf } from "../../scheduler/folders/orders.ts"
import type { LinkedEngine, SimulatedGateway } from "../docker/api/local-engine.ts"
import { listProcesses } from "../docker/api/processes.ts"
import { kill, replicaHost } from "../docker/api/start-stop.ts"
import { measureTasks } from "../docker/api/stats.ts"
import { removeVolume } from "../docker/api/volumes.ts"
import { UsageMeter } from "../docker/engine/containers/usage-meter.ts"
import { inspectCopy, packCopies } from "../docker/engine/volumes/export-copies.ts"
import { plainVolume } from "../docker/engine/volumes/mounts.ts"
import { packVolume } from "../docker/engine/volumes/volume-archives.ts"
import { inspect } from "../docker/engine/volumes/volume-host.ts"
import type { Host } from "../world/host.ts"
import type { World } from "../world/world.ts"
import { describeImage, pullAhead } from "./node-images.ts"

/** The hosts that a request passes, from the manager to the node. */
type Path = ReadonlyArray<Host>

const archive_bytes_max = 64 * 2 ** 20

/** Simulated time between two measurements of a host. */
const measureEvery_ms = 1_000
/** How many hosts one call measures, which bounds its cost in a large cluster. The others keep their last values. */
const measuredAtOnce_max = 200

/**
 * How simulated managers reach the engines of other nodes: by the same paths as daemons, so crashes and cuts apply.
 * The bytes do not travel through the simulated network, which has no streams.
 */
export class SimulatedNodes {
  readonly #world: World
  readonly #gateway: (host: Host) => SimulatedGateway
  readonly #meters = new WeakMap<Host, { readonly meter: UsageMeter; at: number; usage: NodeUsage }>()
  #nextHost = 0

  constructor(world: World, gateway: (host: Host) => SimulatedGateway) {
    this.#world = world
    this.#gateway = gateway
  }

  accessFrom(manager: Host): NodeAccess {
    const linkTo = (nodeId: string) => Effect.suspend(() => fromAnswer(this.link(manager, nodeId)))
    const hostOf = (nodeId: string) =>
      Effect.suspend(() => fromAnswer(this.#route(manager, nodeId))).pipe(Effect.map(({ host }) => host))
    return {
      image: (nodeId, name, data) =>
        Effect.flatMap(linkTo(nodeId), ({ engine }) => fromAnswer(describeImage(engine, name, data))),
      pull: (nodeId, serviceId) =>
        Effect.forEach(pullsOf(manager.manager?.store.get("services", serviceId)), ({ image, auth }) =>
          Effect.flatMap(linkTo(nodeId), ({ engine }) => pullAhead(engine, image, auth)),
        ),
      folder: (nodeId, name) =>
        Effect.suspend(() => fromAnswer(this.#route(manager, nodeId))).pipe(
          Effect.map(({ host }) => inspect(host.engine, { name, id: "" })),
          Effect.map(({ found, isEmpty }) => ({ State: folderStateOf(found, isEmpty), IsSimulated: true as const })),
        ),
      processes: (nodeId, containerId) =>
        Effect.flatMap(linkTo(nodeId), ({ engine }) => listProcesses(engine, containerId)),
      kill: (nodeId, containerId) =>
        Effect.flatMap(linkTo(nodeId), ({ engine }) =>
          engine.containers().find(({ Id }) => Id === containerId)?.Request.labels[taskIdLabel]
            ? Effect.as(kill(engine, containerId, "SIGKILL"), null)
            : Effect.fail(apiError(403, `container ${containerId} is not a task`)),
        ),
      volumes: (nodeId) => Effect.map(linkTo(nodeId), ({ engine }) => engine.volumes().map(nodeVolume)),
      volume: (nodeId, name) =>
        Effect.suspend(() => fromAnswer(this.#route(manager, nodeId))).pipe(
          Effect.map(({ host }) => contentOf(inspect(host.engine, { name, id: "" }))),
        ),
      homeElsewhere: (name) => Effect.sync(() => this.#homeElsewhere(manager, name)),
      removeVolume: (nodeId, name) => Effect.flatMap(linkTo(nodeId), ({ engine }) => removeVolume(engine, name, true)),
      exportVolume: (nodeId, request) =>
        Effect.suspend(() => fromAnswer(this.#route(manager, nodeId))).pipe(
          Effect.flatMap(({ host: { engine } }) =>
            fromAnswer(packVolume(engine, request, inspect(engine, { ...request, id: "" }))),
          ),
          Effect.map((archive) => ({ facts: { size: archive.length, paused_ms: 0 }, content: Stream.make(archive) })),
        ),
      inspectCopies: (nodeId, names) =>
        Effect.map(hostOf(nodeId), ({ engine }) => names.map((name) => inspectCopy(engine, name, this.#world.now))),
      exportCopies: (nodeId, { copies }) =>
        Stream.fromIterableEffect(
          Effect.flatMap(hostOf(nodeId), ({ engine }) => fromAnswer(packCopies(engine, copies))),
        ),
      installCopies: (nodeId, copies) =>
        Effect.flatMap(linkTo(nodeId), ({ engine }) => engine.request({ op: "install-copies", copies })).pipe(
          Effect.flatMap(fromAnswer),
          Effect.map(({ asides }) => asides),
        ),
      stageVolume: (nodeId, volume) => Effect.sync(() => this.#upload(linkTo(nodeId), volume)),
      startReplica: (nodeId, request) =>
        Effect.suspend(() => fromAnswer(this.#route(manager, nodeId))).pipe(
          Effect.map(({ host }) => this.#gateway(host)),
          Effect.flatMap((gateway) => startMovedReplica(replicaHost(gateway, gateway.engine), request)),
        ),
      usage: () => this.#usage(manager),
      taskStats: (nodeId, wanted) =>
        Effect.suspend(() => fromAnswer(this.#route(manager, nodeId))).pipe(
          Effect.flatMap(({ host }) => measureTasks(this.#gateway(host), wanted)),
        ),
    }
  }

  link(manager: Host, nodeId: string): Answer<LinkedEngine> {
    return Result.map(this.#route(manager, nodeId), ({ host, path }) => {
      // A host that restarts has a new node, and none of its former connections.
      const nodes = path.map(({ node }) => node)
      const failure = (): ApiError | undefined =>
        this.#isOpen(path) && host.hasEngine && path.every(({ node }, index) => node === nodes[index])
          ? undefined
          : apiError(503, `lost the connection to node ${host.name}: the command may still be running`)
      return { engine: this.#gateway(host).engine, failure }
    })
  }

  /** The home of a volume, if it is another node. A manager reads its own store, and a worker asks its leader. */
  #homeElsewhere(host: Host, volume: string): string | undefined {
    const asked = host.manager ? host : this.#world.host(host.node?.agent?.manager ?? "")
    const store = asked && this.#isOpen([host, asked]) ? asked.manager?.store : undefined
    return store && homeElsewhere(store, volume, host.node?.identity?.nodeId ?? "")
  }

  /** Collects an uploaded archive, which becomes one input so that a recording has it. */
  #upload(link: Effect.Effect<LinkedEngine, ApiError>, name: string): ArchiveUpload {
    const chunks: Array<Uint8Array> = []
    let size = 0
    return {
      write: (bytes) =>
        Effect.suspend(() => {
          chunks.push(bytes)
          size += bytes.length
          return size > archive_bytes_max
            ? Effect.fail(apiError(413, `a simulation imports at most ${archive_bytes_max / 2 ** 20} MiB`))
            : Effect.void
        }),
      finish: Effect.flatMap(link, ({ engine }) => {
        const archive = Buffer.concat(chunks).toString("base64")
        return Effect.flatMap(
          engine.request({ op: "create-volume", volume: plainVolume(name, this.#world.now), archive }),
          fromAnswer,
        )
      }),
    }
  }

  #route(manager: Host, nodeId: string): Answer<{ readonly host: Host; readonly path: Path }> {
    const node = manager.manager?.store.get("nodes", nodeId)
    if (node === undefined) return Result.fail(notFound("node", nodeId))
    const name = node.Description.Hostname || nodeId
    const host = this.#world.host(nodeId)
    const path = host && this.#pathTo(manager, host)
    if (!host || !path) return Result.fail(apiError(503, `node ${name} is unreachable`))
    if (!host.hasEngine) return Result.fail(apiError(502, `node ${name}: its engine does not answer`))
    return Result.succeed({ host, path })
  }

  /** An open path from a manager to a host. Managers have links to each other, and the leader has one to every node. */
  #pathTo(manager: Host, host: Host): Path | undefined {
    if (host === manager) return host.running ? [host] : undefined
    const leader = this.#world.host(manager.manager?.leaderId ?? "")
    const paths = [
      ...(leader === manager || host.role === "manager" ? [[manager, host]] : []),
      ...(leader && leader !== manager ? [[manager, leader, host]] : []),
    ]
    return paths.find((path) => this.#isOpen(path))
  }

  #isOpen(path: Path): boolean {
    const { network } = this.#world
    return path.every(({ name, running }, index) => {
      const before = path[index - 1]?.name ?? name
      return running && (before === name || (network.connected(before, name) && network.connected(name, before)))
    })
  }

  #usage(manager: Host): ClusterUsage {
    this.#measureSome()
    const usage: Record<string, NodeUsage> = {}
    for (const { ID } of manager.manager?.store.all("nodes") ?? []) {
      usage[ID] = Result.match(this.#route(manager, ID), {
        onSuccess: ({ host }) => this.#meters.get(host)?.usage ?? notMeasuredYet,
        onFailure: ({ message }) => ({ Unknown: message }),
      })
    }
    return usage
  }

  #measureSome(): void {
    const { hosts, now } = this.#world
    for (let count = Math.min(hosts.length, measuredAtOnce_max); count > 0; count--) {
      this.#nextHost = (this.#nextHost + 1) % hosts.length
      const host = hosts[this.#nextHost]
      const last = host && this.#meters.get(host)
      if (!host?.hasEngine || (last && now - last.at < measureEvery_ms)) continue
      const meter = last?.meter ?? new UsageMeter()
      this.#meters.set(host, { meter, at: now, usage: meter.read(host.engine, now) })
    }
  }
}
