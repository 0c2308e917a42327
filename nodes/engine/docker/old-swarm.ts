import * as Effect from "effect/Effect"
import * as Latch from "effect/Latch"
import type { Labels } from "../../../core/model/common.ts"
import { isRandomName } from "../../../core/model/data/kept-volumes.ts"
import { movedLabel } from "../../../core/model/labels/migration-labels.ts"
import { orReport } from "../../../core/or-report.ts"
import type { OpenDisk } from "../project-files/volume-disk.ts"
import { dataOf } from "../project-files/volume-files.ts"
import type { ContainerListItem } from "./api-types.ts"
import type { DockerClient } from "./client.ts"
import { type EngineError, engineError } from "./error.ts"
import { daemonLabel } from "./former-containers.ts"

const serviceLabel = "com.docker.swarm.service.name"

export interface FenceOptions {
  readonly docker: DockerClient
  readonly nodeId: string
  readonly disk?: OpenDisk | undefined
  readonly warn: (message: string) => void
}

/**
 * Removes the containers with which Docker's own swarm would write to the data of a migrated service. Drydock's tasks
 * wait for another writer (nodes/agent/writers/check.ts), but Docker's do not.
 *
 * This relies only on the engine's containers. So it works without managers, and ends as soon as this node's writer has
 * stopped, which is the first step of every way back to the old swarm.
 */
export function fenceOldSwarm(options: FenceOptions): Effect.Effect<never> {
  const due = Latch.makeUnsafe(false)
  const filters = { type: ["container"], event: ["create", "start"], label: [serviceLabel] }
  const onEvent = (line: string): void => {
    const labels: Labels = JSON.parse(line).Actor?.Attributes ?? {}
    if (movedLabel in labels || !(daemonLabel in labels)) due.openUnsafe()
  }

  const events = options.docker.lines({ path: "/events", query: { filters } }, onEvent, () => due.openUnsafe())
  const removals = due.await.pipe(
    Effect.andThen(due.close),
    Effect.andThen(removeSecondWriters(options)),
    Effect.forever,
  )
  return Effect.raceFirst(events, removals).pipe(
    orReport("cannot watch for containers of Docker's own swarm"),
    Effect.andThen(Effect.sleep("1 second")),
    Effect.forever,
  )
}

const removeSecondWriters = Effect.fnUntraced(function* (options: FenceOptions) {
  const { docker, nodeId, warn } = options
  const query = { all: true, filters: { label: [serviceLabel], status: ["created", "running", "paused"] } }
  const containers = yield* docker.call<ReadonlyArray<ContainerListItem>>({ path: "/containers/json", query })
  const moved = containers.filter(
    ({ Labels, State }) => movedLabel in Labels && Labels["com.docker.swarm.node.id"] === nodeId && State !== "created",
  )

  for (const container of containers.filter(isTaskOfDocker)) {
    const service = container.Labels[serviceLabel]
    const taken = moved.filter(({ Labels }) => Labels[serviceLabel] === service).flatMap(writtenData)
    const data = writtenData(container).find((source) => taken.includes(source))
    if (data === undefined) continue

    warn(
      `removing the container ${container.Names[0]?.slice(1)} of Docker's own swarm: ${service} has moved to Drydock, and both would write to ${data}. Run 'drydock migrate' to stop it there`,
    )
    yield* unlessGone(remove(options, container))
  }
})

/**
 * Whether a container is a task of Docker's own swarm. Labels alone do not show that: `docker commit` copies a task's
 * labels to the image, and so to each container of that image.
 */
const isTaskOfDocker = ({ Labels, Names }: ContainerListItem): boolean =>
  !(daemonLabel in Labels) && Names.includes(`/${Labels["com.docker.swarm.task.name"]}`)

const writtenData = ({ Mounts }: ContainerListItem): ReadonlyArray<string> =>
  (Mounts ?? [])
    .flatMap(({ Name, Source, RW }) => (RW && (Name || Source)) || [])
    .filter((source) => !source.endsWith(".sock"))

/**
 * Kills and removes a container. The old swarm tries again every few seconds, so its anonymous volumes are removed too,
 * unless they may have data.
 */
const remove = Effect.fnUntraced(function* ({ docker, disk }: FenceOptions, container: ContainerListItem) {
  const path = `/containers/${container.Id}`
  const hasRun = container.State !== "created"
  // The container is killed without a grace period, because a database that shuts down writes to its files.
  if (hasRun) yield* unlessGone(docker.call({ method: "POST", path: `${path}/kill` }))

  const mayHaveData = hasRun && (yield* hasAnonymousFiles(disk, container))
  yield* docker.call({ method: "DELETE", path, query: { force: true, v: !mayHaveData } })
})

/** Whether a container's anonymous volumes have files. Also true if the daemon cannot tell. */
const hasAnonymousFiles = (
  open: OpenDisk | undefined,
  container: ContainerListItem,
): Effect.Effect<boolean, EngineError> =>
  Effect.tryPromise({
    try: async () => {
      const files = (await open?.())?.files
      return writtenData(container)
        .filter(isRandomName)
        .some((name) => !files?.stat(dataOf(name)) || files.list(dataOf(name)).length > 0)
    },
    catch: engineError,
  })

/** Ignores the errors that mean that the container has exited, or that its swarm is removing it. */
const unlessGone = (call: Effect.Effect<unknown, EngineError>): Effect.Effect<unknown, EngineError> =>
  Effect.catch(call, (error) => (error.status === 404 || error.status === 409 ? Effect.void : Effect.fail(error)))
