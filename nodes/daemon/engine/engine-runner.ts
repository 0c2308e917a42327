import { hostname } from "node:os"
import { resolve } from "node:path"
import * as Effect from "effect/Effect"
import * as Exit from "effect/Exit"
import * as Fiber from "effect/Fiber"
import * as Scope from "effect/Scope"
import { type ApiError, apiError } from "../../../core/errors.ts"
import { routesLabel } from "../../../core/model/host-addresses.ts"
import type { Network } from "../../../core/model/network.ts"
import type { NodeDescription } from "../../../core/model/node.ts"
import { lowSpaceLabel, networkFaultLabels, networksLabel, staleRulesLabel } from "../../../core/model/node.ts"
import { oneLine } from "../../agent/engine-availability.ts"
import type { HostFolders } from "../../api/backend.ts"
import { objectAt } from "../../api/http/json.ts"
import type { UnixAddress } from "../../engine/client/client.ts"
import { moveFilesOutOfDataDir, releaseIfEmpty, taskFilesFolder } from "../../engine/docker/files-folder.ts"
import type { NetworkLease } from "../../engine/docker/networks.ts"
import type { EngineCommand, EngineEvent } from "../../engine/engine.ts"
import { NetworkExaminer } from "../../network/doctor/examiner.ts"
import type { ProbeListener } from "../../network/driver/driver.ts"
import { makeNetworkDriver } from "../../network/driver/host-networks.ts"
import { hostFeatures, missingFeatures, missingForOverlay } from "../../network/driver/support.ts"
import type { Underlay } from "../../network/driver/underlay.ts"
import { readRoutes, reportedSubnets } from "../../network/host/routes.ts"
import type { TaskAddress } from "../../network/ingress/dial.ts"
import type { IngressRoute } from "../../network/ingress/routes.ts"
import { hostResolver } from "../../network/names/host-resolver.ts"
import { dataPathLabel, type RecordChanges, sourcePortsLabel } from "../../network/record.ts"
import { type FrameTunnel, type FrameTunnelOptions, makeFrameTunnel } from "../../network/tunnel/frame-tunnel.ts"
import type { AttachmentRequest, RefusedAttachment } from "../../protocol/dispatcher.ts"
import type { NodeUsage } from "../../protocol/usage.ts"
import type { DataPath, EngineChoice } from "../config.ts"
import { DockerVolumes } from "../copier/docker-volumes.ts"
import { volumeLabels } from "../copier/engine-volumes.ts"
import type { CopyStreams, DaemonVolumes } from "../copier/streams.ts"
import { withHostOffer } from "../description/host-offer.ts"
import type { HostClock } from "../driver/host-clock.ts"
import { findLowSpace } from "../health/low-space.ts"
import type { Log } from "../logging/log.ts"
import { callEngine } from "./engine-client.ts"

/** The engine of this node, real or simulated. */
export interface EngineRunner {
  /** The address of the engine's API. */
  readonly address: UnixAddress
  readonly isSimulated?: true
  /** A simulated engine's use of this host's folders. */
  readonly hostFolders?: HostFolders
  /** Sends the engine a command of this node's agent. The responses arrive through the option `event`. */
  readonly command: (nodeId: string, number: number, command: EngineCommand) => void
  readonly volumes: DaemonVolumes
  /** The engine's description of its host. */
  readonly describe: Effect.Effect<NodeDescription, ApiError>
  /** The CPU and memory use of a simulated engine's containers. If this is absent, the host's own usage is measured. */
  readonly usage?: () => NodeUsage
  /** Where this host reaches the container of one of its tasks; undefined while it does not run. */
  readonly addressOf: (taskId: string) => TaskAddress | undefined
  /**
   * Returns a lease on the engine's network that represents a network of the cluster, for a standalone container. The
   * network stays until the lease is released. Absent if the engine's containers have no networks.
   */
  readonly holdNetwork?: (network: Network) => Effect.Effect<NetworkLease, ApiError>
  /**
   * Holds a network for a container as `holdNetwork` does, and gets it an address from the cluster. Returns undefined
   * if the cluster's networks do not span hosts, or none has this name. Absent if the engine never supports that.
   */
  readonly attach?: (asked: Omit<AttachmentRequest, "id">) => Effect.Effect<NetworkLease | undefined, ApiError>
  /** Gives a standalone container its addresses before it starts. Call the result after the start. */
  readonly reattach?: (container: string) => Effect.Effect<() => void, ApiError>
  /** Called when the managers refuse attachments to networks. */
  readonly refused?: (refused: ReadonlyArray<RefusedAttachment>) => void
  /** Applies changes in the networks that this node is on. Absent if the engine's containers have no networks. */
  readonly networks?: (changes: RecordChanges, complete: boolean) => void
  /** Calls back once all changes are applied to this host's networks. */
  readonly networksApplied?: (done: () => void) => void
  /** Sets the published ports that this host's kernel may forward. */
  readonly forward?: (routes: ReadonlyArray<IngressRoute>) => Promise<void>
  /** Returns the examiner of this host's networks. Undefined while there are no networks. */
  readonly examiner?: () => NetworkExaminer | undefined
  /** What this host lacks for networks that span hosts. */
  readonly missing?: string
  /** Takes a stream of frames that another node has opened. */
  readonly takeFrames?: FrameTunnel["take"]
  /**
   * Disconnects standalone containers from the cluster's networks, and removes those networks from the host. It runs
   * when the node has left the swarm.
   */
  readonly leaveNetworks?: Effect.Effect<void>
}

export interface EngineRunnerOptions {
  readonly choice: EngineChoice
  readonly openSimulated: OpenEngine
  readonly dataDir: string
  /** Where the daemon serves its API to tasks. */
  readonly taskSocket?: string | undefined
  /** The daemon's API sockets for operators. A task that mounts one of them gets `taskSocket` instead. */
  readonly operatorSockets?: ReadonlyArray<string> | undefined
  /** The address that ports are published on. */
  readonly publishAddr: string
  readonly dataPath: DataPath
  /** The name servers for names outside the cluster. If there are none, the host's are used. */
  readonly nameServers: ReadonlyArray<string>
  readonly underlay: () => Underlay
  /** Opens a stream for frames to another node. */
  readonly openFrames: FrameTunnelOptions["open"]
  readonly copyStreams: CopyStreams
  readonly clock: HostClock
  readonly nodeName: string
  readonly log: Log
  readonly event: (event: EngineEvent) => void
  /** Called with all standalone containers that belong on the cluster's networks. */
  readonly attachments: (requests: ReadonlyArray<AttachmentRequest>) => void
  readonly unreachable: ProbeListener
}

export type OpenEngine = (options: EngineRunnerOptions) => Effect.Effect<EngineRunner, never, Scope.Scope>

export const openEngine: OpenEngine = (options) => {
  const { choice } = options
  return choice.type === "simulated" ? options.openSimulated(options) : dockerRunner(options, choice)
}

/**
 * How long GET /info is cached, because it makes the engine start several programs. The host is described every 10 s,
 * so the engine is queried every 20 s, as in Swarm.
 */
const engineFacts_ms = 15_000

/** The maximum number of networks in a label, which keeps it short. */
const namedNetworks_max = 30

const labelOfNetworks = (ids: ReadonlyArray<string>): string => ids.toSorted().slice(0, namedNetworks_max).join(" ")

/**
 * Lists the engine's managed plugins. The list is empty if the engine lacks this route, or an authorization plugin
 * forbids it.
 */
const managedPlugins = (address: UnixAddress): Effect.Effect<unknown, ApiError> =>
  Effect.catch(callEngine(address, { path: "/plugins" }), (error) =>
    error.status === 503 ? Effect.fail(error) : Effect.succeed([]),
  )

/**
 * Makes the runner for a real Docker engine. It sees only the objects of this node, and so none from before its host
 * left and joined again.
 */
const dockerRunner: (
  options: EngineRunnerOptions,
  address: UnixAddress,
) => Effect.Effect<EngineRunner, never, Scope.Scope> = Effect.fnUntraced(function* (options, address) {
  const { makeDockerEngine } = yield* Effect.promise(() => import("../../engine/docker/docker-engine.ts"))
  const { describeEngine } = yield* Effect.promise(() => import("../../engine/docker/describe.ts"))
  const engineFacts = yield* Effect.cachedWithTTL(
    Effect.zipWith(callEngine(address, { path: "/info" }), managedPlugins(address), (info, plugins) => ({
      info,
      description: describeEngine(info, plugins),
    })),
    (exit) => (Exit.isSuccess(exit) ? engineFacts_ms : 0),
  )
  const filesFolder = taskFilesFolder(options.dataDir)
  yield* Effect.promise(() =>
    moveFilesOutOfDataDir(options.dataDir).catch((error: unknown) =>
      options.log.warn("cannot move the tasks' secrets out of the data directory", { reason: String(error) }),
    ),
  )
  const releaseFiles = Effect.promise(() => releaseIfEmpty(filesFolder))
  yield* Effect.addFinalizer(() => releaseFiles)
  const { dataDir, copyStreams: streams } = options
  const volumes = new DockerVolumes({ address, dataDir, streams, warn: (message) => options.log.warn(message) })
  yield* Effect.addFinalizer(() => Effect.promise(() => volumes.close()))
  const outer = yield* Effect.scope
  const missing = missingForOverlay()
  if (missing) options.log.warn("overlay networks cannot reach other hosts", { missing: missing.missing })
  const features = missing ? undefined : hostFeatures()
  for (const { what, fix } of features ? missingFeatures(features) : [])
    options.log.warn("networks", { reason: what, remedy: fix })
  const open = (nodeId: string) => {
    const scope = Scope.forkUnsafe(outer)
    const inScope = <A>(made: Effect.Effect<A, never, Scope.Scope>): A => Effect.runSync(Scope.provide(made, scope))
    const warn = (message: string): void => options.log.warn("networks", { reason: message })

    const tunnel = missing ? undefined : inScope(makeFrameTunnel({ warn, open: options.openFrames }))
    const networks =
      tunnel &&
      features &&
      inScope(
        makeNetworkDriver({
          warn,
          nodeId,
          tunnel,
          publishAddr: options.publishAddr,
          resolver: hostResolver({ nameServers: options.nameServers }),
          nameServers: options.nameServers,
          dataDir: options.dataDir,
          features,
          underlay: options.underlay,
          unreachable: (...findings) => {
            if (current?.nodeId === nodeId) options.unreachable(...findings)
          },
        }),
      )

    const made = makeDockerEngine({
      disk: volumes.openDisk,
      ...(networks && { networks }),
      socketPath: address.socketPath,
      taskSocket: options.taskSocket,
      operatorSockets: options.operatorSockets,
      nodeId,
      daemon: `${hostname()}:${resolve(options.dataDir)}`,
      filesFolder,
      event: (event) => {
        if (event.type === "away" || event.type === "back") networks?.setEngineAway(event.type === "away")
        if (current?.nodeId === nodeId) options.event(event)
      },
      warn: (message) => options.log.warn(message),
      attachments: (requests) => {
        if (current?.nodeId === nodeId) options.attachments(requests)
      },
    })
    return {
      nodeId,
      scope,
      examiner: networks && new NetworkExaminer(nodeId, networks),
      tunnel,
      networks,
      engine: Effect.runPromise(Scope.provide(made, scope)),
      addressOf: () => undefined,
    }
  }
  let lowSpace: string | undefined
  let current: (Omit<ReturnType<typeof open>, "addressOf"> & { addressOf: EngineRunner["addressOf"] }) | undefined
  return {
    address,
    volumes,
    command: (nodeId, number, command) => {
      if (current?.nodeId !== nodeId) {
        if (current)
          Effect.runFork(Effect.uninterruptible(Scope.close(current.scope, Exit.void))).pipe(Fiber.runIn(outer))
        current = open(nodeId)
      }
      const { engine } = current
      const asked = current
      void engine.then((opened) => {
        asked.addressOf = opened.addressOf
        if (asked === current) opened.command(number, command)
      })
    },
    describe: Effect.gen(function* () {
      const { info, description } = yield* engineFacts
      lowSpace = yield* findLowSpace([String(objectAt(info).DockerRootDir ?? ""), resolve(options.dataDir)], lowSpace)
      const routes = missing ? "" : reportedSubnets(readRoutes()).join(" ")
      const { nat = [], dns = [], rules } = current?.networks?.faults() ?? {}
      const own = {
        ...(nat.length > 0 && { [networkFaultLabels.nat]: labelOfNetworks(nat) }),
        ...(dns.length > 0 && { [networkFaultLabels.dns]: labelOfNetworks(dns) }),
        ...(rules && { [staleRulesLabel]: oneLine(rules) }),
        ...volumeLabels(info),
        ...(lowSpace && { [lowSpaceLabel]: lowSpace }),
        ...(routes !== "" && { [routesLabel]: routes }),
        ...(features?.hasZones && { [sourcePortsLabel]: "any" }),
        ...(missing && { [networksLabel]: "host" }),
        ...(options.dataPath !== "auto" && { [dataPathLabel]: options.dataPath }),
      }
      const { Engine } = description
      return { ...description, Engine: { ...Engine, Labels: { ...withHostOffer(Engine.Labels ?? {}, info), ...own } } }
    }),
    addressOf: (taskId) => current?.addressOf(taskId),
    networks: (changes, complete) => {
      current?.networks?.apply(changes, complete)
      void current?.engine.then(({ attachments }) => attachments?.changed(complete))
    },
    networksApplied: (done) => void Effect.runPromise(current?.networks?.applied ?? Effect.void).then(done),
    refused: (refused) => void current?.engine.then(({ attachments }) => attachments?.refused(refused)),
    attach: (asked) =>
      Effect.suspend(() => {
        const { engine } = current ?? {}
        return engine ? Effect.promise(() => engine) : Effect.succeed(undefined)
      }).pipe(
        Effect.flatMap((engine) => engine?.attachments?.attach(asked) ?? Effect.succeed(undefined)),
        Effect.mapError(({ status, message }) => apiError(status ?? 500, message)),
      ),
    reattach: (container) =>
      Effect.promise(async () => await current?.engine).pipe(
        Effect.flatMap((engine) => engine?.attachments?.reattach(container) ?? Effect.succeed(() => {})),
        Effect.mapError(({ status, message }) => apiError(status ?? 500, message)),
      ),
    forward: async (routes) => await current?.networks?.forward(routes),
    examiner: () => current?.examiner,
    ...(missing && { missing: missing.missing }),
    takeFrames: (nodeId, stream) => {
      if (current?.tunnel) current.tunnel.take(nodeId, stream)
      else stream.destroy()
    },
    holdNetwork: (network) =>
      Effect.suspend(() => {
        const asked = current
        if (!asked) return Effect.fail(apiError(503, "This node is not a swarm manager or worker yet."))
        return Effect.flatMap(
          Effect.promise(() => asked.engine),
          (engine) => engine.holdNetwork(network),
        ).pipe(Effect.mapError(({ status, message }) => apiError(status ?? 500, message)))
      }),
    leaveNetworks: Effect.suspend(() => {
      // A locked manager does not know its ID: all containers of this daemon are then those of a former node.
      current ??= open("")
      const asked = current
      return Effect.flatMap(
        Effect.promise(() => asked.engine),
        (engine) => Effect.andThen(engine.leaveNetworks, releaseFiles),
      )
    }),
  }
})
