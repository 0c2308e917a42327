import { createHash } from "../../core/platform/crypto.ts"
import { isUp } from "../docker/engine/containers/container.ts"
import type { EngineRequest } from "../docker/engine/engine-request.ts"
import type { SimulatedEngine } from "../docker/engine/simulated-engine.ts"
import type { World } from "../world/world.ts"
import type { ClusterRows, OnHost, Planned } from "./cluster-row.ts"
import { flag, host, listOf, optional, text } from "./fields.ts"

interface OnVolume extends OnHost {
  readonly volume: string
}

/** What an operator does to a host's volumes with plain docker, without the swarm. */
export interface VolumeActions {
  /** `docker run --rm --pull never -v VOLUME:/data IMAGE COMMAND`. It creates the volume if that is missing. */
  run: OnVolume & { readonly image: string; readonly command: ReadonlyArray<string>; readonly readOnly?: boolean }
  /** `docker volume rm`. */
  "remove-volume": OnVolume
  /** `docker container prune`, then `docker volume prune --all`. */
  prune: OnHost
}

type Requests = ReadonlyArray<EngineRequest> | { readonly skipped: string }

function sendToEngine(world: World, host: string, plan: (engine: SimulatedEngine) => Requests): Planned {
  const found = world.host(host)
  if (!found?.hasEngine || found.conditions.isFrozen) return { skipped: `the engine of ${host} does not respond` }
  const requests = plan(found.engine)
  return "skipped" in requests ? requests : requests.map((request) => ({ type: "engine", host, request }))
}

export const volumeRows: ClusterRows<VolumeActions> = {
  run: {
    fields: { host, volume: text, image: text, command: listOf(text), readOnly: optional(flag) },
    apply: ({ host, volume, image, command, readOnly = false }, world) =>
      sendToEngine(world, host, (engine) => {
        if (engine.image(image) === undefined) return { skipped: `${host} does not have the image ${image}` }
        const containerId = createHash("sha256")
          .update(`${host} ${world.now} ${engine.containers().length}`)
          .digest("hex")
        const mount = { Type: "volume", Source: volume, Target: "/data", ReadOnly: readOnly } as const
        const spec = { ContainerSpec: { Image: image, Command: command, Mounts: [mount] } }
        const container = { name: `run-${containerId.slice(0, 12)}`, spec, labels: {} }
        return [
          { op: "create", containerId, container, settings: { Config: {}, HostConfig: {}, AutoRemove: true } },
          { op: "start", containerId },
        ]
      }),
    describe: ({ host, volume }) => `a standalone container uses volume ${volume} on ${host}`,
  },
  "remove-volume": {
    fields: { host, volume: text },
    apply: ({ host, volume }, world) =>
      sendToEngine(world, host, (engine) => {
        if (!engine.volumes().some(({ Name }) => Name === volume)) return { skipped: `${host} has no volume ${volume}` }
        if (engine.containers().some(({ Volumes }) => Volumes.includes(volume)))
          return { skipped: `volume ${volume} is in use` }
        return [{ op: "remove-volume", name: volume }]
      }),
    describe: ({ host, volume }) => `volume ${volume} is removed on ${host}`,
  },
  prune: {
    fields: { host },
    apply: ({ host }, world) =>
      sendToEngine(world, host, (engine) => {
        const stopped = engine.containers().filter(({ State }) => !isUp(State))
        const inUse = engine.containers().flatMap(({ State, Volumes }) => (isUp(State) ? Volumes : []))
        const unused = engine.volumes().filter(({ Name }) => !inUse.includes(Name))
        return [
          ...stopped.map(({ Id }): EngineRequest => ({ op: "remove", containerId: Id })),
          ...unused.map(({ Name }): EngineRequest => ({ op: "remove-volume", name: Name })),
        ]
      }),
    describe: ({ host }) => `stopped containers and unused volumes are pruned on ${host}`,
  },
}
