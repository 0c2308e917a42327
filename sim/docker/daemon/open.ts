import { rmSync } from "node:fs"
import { join } from "node:path"
import * as Effect from "effect/Effect"
import type { Mount } from "../../../core/model/container-spec.ts"
import { Random } from "../../../core/random.ts"
import type { HostFolders } from "../../../nodes/api/backend.ts"
import type { OpenEngine } from "../../../nodes/daemon/engine/engine-runner.ts"
import { socketIn } from "../../../nodes/daemon/files/data-dir.ts"
import { EventLog } from "../../../nodes/engine/event-log.ts"
import { UsageMeter } from "../engine/containers/usage-meter.ts"
import { describeHost } from "../engine/description.ts"
import { serveSimulatedApi } from "./engine-api.ts"
import { EngineFile } from "./engine-file.ts"
import { SimulatedRunner } from "./runner.ts"
import { daemonVolumes } from "./volumes.ts"

/** Opens a simulated engine, on a socket of its own in the data folder. */
export const openSimulatedEngine: OpenEngine = Effect.fnUntraced(function* (options) {
  const { dataDir, clock, nodeName, log, event } = options
  const random = new Random(`${nodeName} ${clock.now()} ${process.pid}`)
  const events = new EventLog()
  const file = new EngineFile(join(dataDir, "engine.json"), (error) =>
    log.error("cannot write the simulated engine's state to disk", { reason: String(error) }),
  )

  const runner = yield* Effect.acquireRelease(
    Effect.sync(
      () =>
        new SimulatedRunner({
          now: clock.now,
          random,
          event,
          message: (message) => events.add(message),
          attachments: options.attachments,
          file,
          volumeRemoved: (name) => volumes.removed(name),
        }),
    ),
    (running) => Effect.sync(() => running.stop()),
  )
  const volumes: ReturnType<typeof daemonVolumes> = daemonVolumes(runner, options.copyStreams, clock.now, () =>
    file.save(runner.engine, true),
  )

  const socketPath = socketIn(dataDir, "engine.sock")
  rmSync(socketPath, { force: true })
  const isOfHost = ({ Type }: Mount): boolean => Type === "bind"
  const hostFolders: HostFolders = {
    areMounted: runner.engine.containers().some(({ Request }) => Request.spec.ContainerSpec?.Mounts?.some(isOfHost)),
  }
  const api = { runner, events, hostFolders, hostname: nodeName, now: clock.now, socketPath }
  const address = yield* serveSimulatedApi(api)

  const meter = new UsageMeter()
  return {
    address,
    isSimulated: true,
    usage: () => meter.read(runner.engine, clock.now()),
    hostFolders,
    volumes,
    command: (nodeId, number, command) => {
      runner.network.nodeId = nodeId
      runner.command(number, command)
    },
    networks: (changes, complete) => {
      runner.network.view.apply(changes, complete)
      runner.network.isInSwarm = true
      runner.overlaysChanged({ complete })
    },
    refused: (refused) => runner.overlaysChanged({ refused }),
    leaveNetworks: Effect.sync(() => {
      runner.network.isInSwarm = false
    }),
    describe: Effect.sync(() => describeHost(nodeName, {}, runner.engine.plugins())),
    addressOf: (taskId) => runner.network.addressOf(taskId),
  }
})
