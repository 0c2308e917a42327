import { randomUUID } from "node:crypto"
import * as Effect from "effect/Effect"
import * as Fiber from "effect/Fiber"
import * as FiberSet from "effect/FiberSet"
import type * as Scope from "effect/Scope"
import type { Network } from "../../../core/model/network.ts"
import type { NodeDescription } from "../../../core/model/node.ts"
import { Random } from "../../../core/random.ts"
import type { NetworkDriver } from "../../network/driver/driver.ts"
import type { AttachmentRequest } from "../../protocol/dispatcher.ts"
import type { EngineCommand, EngineEvent } from "../engine.ts"
import type { OpenDisk } from "../project-files/volume-disk.ts"
import { Attachments } from "./attachments.ts"
import { Availability } from "./availability.ts"
import { DockerClient } from "./client.ts"
import { Commands } from "./commands.ts"
import { type ContainerEvent, watchEvents } from "./container-events.ts"
import { ContainerTracker } from "./container-tracker.ts"
import { describeEngine } from "./describe.ts"
import type { EngineError } from "./error.ts"
import { TaskFiles } from "./files.ts"
import { daemonLabel, removeFormerContainers } from "./former-containers.ts"
import { type NetworkLease, Networks } from "./networks.ts"
import { fenceOldSwarm } from "./old-swarm.ts"

export interface DockerEngineOptions {
  /** The engine's unix socket, e.g. /var/run/docker.sock. */
  readonly socketPath: string
  /** The daemon's own socket, for tasks that mount the engine's. */
  readonly taskSocket?: string | undefined
  /** The daemon's API sockets for operators. A task that mounts one of them gets `taskSocket` instead. */
  readonly operatorSockets?: ReadonlyArray<string> | undefined
  /** The node's ID. Only containers with this node's label count as its tasks. */
  readonly nodeId: string
  /** Which daemon this is, among those that share the engine: see daemonLabel. */
  readonly daemon: string
  /**
   * The folder for the secrets and configs of this node's containers. It belongs to this node alone, and is created if
   * it is missing.
   */
  readonly filesFolder: string
  /** Opens the engine's volumes on disk. If this is absent, a project's files are mounted read-only. */
  readonly disk?: OpenDisk
  /** Receives the engine's events and the results of commands. Never called from within `command`. */
  readonly event: (event: EngineEvent) => void
  readonly warn: (message: string) => void
  /** Joins this host's networks to those of other hosts. */
  readonly networks?: NetworkDriver
  /** Called with all standalone containers on cluster networks, whenever they change. */
  readonly attachments?: (requests: ReadonlyArray<AttachmentRequest>) => void
}

/** A real Docker engine that carries out the commands of engine.ts. */
export interface DockerEngine {
  /**
   * Starts a command and returns at once. The result is an event with this number, unless the scope has closed by then.
   */
  readonly command: (number: number, command: EngineCommand) => void
  /** The host as its engine describes it. */
  readonly describe: Effect.Effect<NodeDescription, EngineError>
  /** Where this host reaches the container of one of its tasks; undefined while it does not run. */
  readonly addressOf: (taskId: string) => string | undefined
  /** Holds the local network that stands for a network of the cluster, for a container that is not a task's. */
  readonly holdNetwork: (network: Network) => Effect.Effect<NetworkLease, EngineError>
  /**
   * Gives standalone containers their addresses on the cluster's networks. Absent if those do not reach beyond this
   * host.
   */
  readonly attachments?: Attachments
  /**
   * Takes containers that are not tasks off the cluster's networks, and removes those networks from the host. Call it
   * when the node has left the swarm.
   */
  readonly leaveNetworks: Effect.Effect<void>
}

/**
 * Connects to a real engine. One that does not respond yet is waited for: commands given meanwhile are carried out when
 * it does, or fail after half a minute.
 */
export const makeDockerEngine: (options: DockerEngineOptions) => Effect.Effect<DockerEngine, never, Scope.Scope> =
  Effect.fnUntraced(function* ({
    socketPath,
    taskSocket,
    operatorSockets = [],
    nodeId,
    daemon,
    filesFolder,
    disk,
    event,
    warn,
    networks: driver,
    attachments: report,
  }: DockerEngineOptions) {
    const docker = new DockerClient({ socketPath })
    const files = new TaskFiles(filesFolder, warn)
    const tracker = new ContainerTracker()
    const networks = new Networks(docker, driver, warn)
    const former = yield* Effect.forkScoped(removeFormerContainers({ docker, daemon, nodeId, disk, warn }))
    const commands = new Commands({
      docker,
      nodeId,
      tracker,
      networks,
      files,
      disk,
      warn,
      emit: event,
      labels: { [daemonLabel]: daemon },
      ...(taskSocket !== undefined && { sockets: { replaced: [socketPath, ...operatorSockets], daemon: taskSocket } }),
      cleared: Fiber.join(former),
    })
    const track = (happening: ContainerEvent): ReadonlyArray<EngineEvent> => {
      const { containerId } = happening
      switch (happening.type) {
        case "oom":
          tracker.ranOutOfMemory(containerId)
          return tracker.knows(containerId) ? [{ type: "out-of-memory", containerId }] : []
        case "signalled":
          tracker.signalled(containerId, happening.signal)
          return []
        case "started":
          return tracker.runs(containerId)
        case "died":
          commands.ended(containerId)
          return tracker.died(containerId, happening.exitCode)
        case "health":
          return tracker.becomes(containerId, happening.health)
      }
    }
    const happened = (happening: ContainerEvent): void => {
      for (const each of track(happening)) event(each)
    }
    const label = `com.docker.swarm.node.id=${nodeId}`
    const run = yield* FiberSet.makeRuntime<never, void, never>()
    const availability = new Availability(event)
    const flowing = (error: string | undefined) => availability.set("events", error)
    yield* Effect.forkScoped(watchEvents(docker, label, { happened, catchUp: commands.catchUp, flowing }))
    yield* Effect.forkScoped(availability.watch(docker))
    yield* Effect.forkScoped(fenceOldSwarm({ docker, nodeId, disk, warn }))
    // Without the engine's events, only the process table shows that a container has exited.
    const checkProcesses = Effect.sync(() => {
      if (availability.inDoubt.isOpen()) commands.lookAtProcesses()
    })
    yield* Effect.forkScoped(
      Effect.forever(Effect.andThen(availability.inDoubt.await, Effect.delay(checkProcesses, "250 millis"))),
    )
    const attachments =
      driver &&
      report &&
      new Attachments({
        nodeId,
        docker,
        networks,
        driver,
        report,
        fork: run,
        random: new Random(randomUUID()),
        isTask: (containerId) => tracker.knows(containerId),
      })
    if (attachments) yield* Effect.forkScoped(attachments.watch)
    return {
      ...(attachments && { attachments }),
      command: (number: number, command: EngineCommand) => {
        run(Effect.andThen(Effect.yieldNow, commands.execute(number, command)))
      },
      describe: Effect.zipWith(docker.call({ path: "/info" }), docker.call({ path: "/plugins" }), describeEngine),
      addressOf: (taskId: string) => commands.addressOf(taskId),
      holdNetwork: ({ ID, Spec }: Network) =>
        networks.hold({ id: ID, name: Spec.Name, spec: Spec, aliases: [], addresses: [] }),
      leaveNetworks: Effect.andThen(commands.leaveNetworks, driver?.leave ?? Effect.void),
    }
  })
