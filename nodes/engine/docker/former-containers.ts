import * as Effect from "effect/Effect"
import * as Schedule from "effect/Schedule"
import type { OpenDisk } from "../project-files/volume-disk.ts"
import type { ContainerListItem } from "./api-types.ts"
import type { DockerClient } from "./client.ts"
import type { EngineError } from "./error.ts"
import { hasAdoptedVolume } from "./project-files.ts"

/**
 * Identifies the daemon that created a container, by hostname and data folder. Daemons may share an engine, and each
 * touches only its own containers.
 */
export const daemonLabel = "drydock.daemon"

const nodeLabel = "com.docker.swarm.node.id"

/** The delay before another attempt, after the engine has failed to remove the containers. */
const pause = "1 second"

export interface FormerContainersOptions {
  readonly docker: DockerClient
  /** The value of `daemonLabel`. */
  readonly daemon: string
  readonly nodeId: string
  readonly disk?: OpenDisk | undefined
  readonly warn: (message: string) => void
}

/**
 * Removes the containers that this daemon created under an earlier node ID, before it lost its data and joined again.
 * The cluster has replaced them, and nothing else would stop them.
 */
export const removeFormerContainers = ({
  docker,
  daemon,
  nodeId,
  disk,
  warn,
}: FormerContainersOptions): Effect.Effect<void> => {
  const end = ({ Id, Mounts = [] }: ContainerListItem): Effect.Effect<void, EngineError> =>
    docker.call({ method: "POST", path: `/containers/${Id}/stop` }).pipe(
      Effect.andThen(hasAdoptedVolume(disk, { Mounts })),
      Effect.flatMap((isAdopted) =>
        docker.call({ method: "DELETE", path: `/containers/${Id}`, query: { v: !isAdopted, force: true } }),
      ),
      Effect.asVoid,
      Effect.catch((error) => (error.status === 404 ? Effect.void : Effect.fail(error))),
    )
  const query = { all: true, filters: { label: [`${daemonLabel}=${daemon}`, nodeLabel] } }
  return docker.call<ReadonlyArray<ContainerListItem>>({ path: "/containers/json", query }).pipe(
    Effect.flatMap((all) => {
      const former = all.filter(({ Labels }) => Labels[nodeLabel] !== nodeId)
      const nodes = [...new Set(former.map(({ Labels }) => Labels[nodeLabel]))].join(", ")
      if (former.length > 0)
        warn(`removing ${former.length} containers from this host's earlier swarm membership (${nodes})`)
      return Effect.forEach(former, end, { concurrency: "unbounded", discard: true })
    }),
    Effect.retry({ schedule: Schedule.spaced(pause) }),
    Effect.orDie,
  )
}
