import { realpathSync } from "node:fs"
import { basename, dirname, posix } from "node:path"
import { buffer } from "node:stream/consumers"
import * as Effect from "effect/Effect"
import type { Mount } from "../../../core/model/container-spec.ts"
import { reportUnless, unreadable } from "../../../core/unexpected.ts"
import type { ContainerRequest } from "../engine.ts"
import type { ContainerInspect } from "./api-types.ts"
import type { DockerClient } from "./client.ts"
import type { EngineError } from "./error.ts"

/**
 * The API sockets for tasks. A mount of one in `replaced` (the engine's and the operator's) gets the socket `daemon`
 * instead, which is alone in its folder.
 */
export interface ApiSockets {
  readonly replaced: ReadonlyArray<string>
  readonly daemon: string
}

const folderInContainer = "/.drydock"

/**
 * Replaces mounts of the engine's socket with the daemon's. In Swarm, a task that mounts the engine's socket sees the
 * swarm, and proxies and dashboards rely on that.
 *
 * A mounted socket is dead once its daemon restarts, and the container outlives that. So the socket's folder is
 * mounted, and `links` are the paths that are to link to it. Where no link can be written, the socket itself is
 * mounted.
 */
export function withApiSocket(
  request: ContainerRequest,
  sockets: ApiSockets | undefined,
): { readonly request: ContainerRequest; readonly links: ReadonlyArray<string> } {
  const { ContainerSpec } = request.spec
  const { Mounts: mounts = [], ReadOnly } = ContainerSpec ?? {}
  if (sockets === undefined) return { request, links: [] }
  const asked = mounts.filter(
    ({ Type = "bind", Source = "" }) => Type === "bind" && sockets.replaced.some((path) => isSameFile(Source, path)),
  )
  if (asked.length === 0) return { request, links: [] }
  const others = mounts.filter((mount) => !asked.includes(mount))
  const canLink = !ReadOnly && !asked.some((mount) => others.some((other) => covers(other, mount)))
  const own: ReadonlyArray<Mount> = canLink
    ? [{ Type: "bind", Source: dirname(sockets.daemon), Target: folderInContainer, ReadOnly: true }]
    : asked.map((mount) => ({ ...mount, Source: sockets.daemon }))
  return {
    request: {
      ...request,
      spec: { ...request.spec, ContainerSpec: { ...ContainerSpec, Mounts: [...others, ...own] } },
    },
    links: canLink ? asked.map(({ Target = "" }) => Target) : [],
  }
}

/** Whether a container still has the socket of an earlier daemon, because it has mounted the socket itself. */
export const hasDeadSocket = ({ State, Mounts }: ContainerInspect, sockets: ApiSockets | undefined): boolean =>
  sockets !== undefined &&
  State.Status === "running" &&
  Date.parse(State.StartedAt ?? "") < performance.timeOrigin &&
  (Mounts ?? []).some(({ Source }) => Source === sockets.daemon)

/**
 * Writes a link to the daemon's socket into a container. It is unpacked in the nearest folder that exists, because
 * Docker 29.7.0 follows an absolute link such as /var/run only in the destination, and not in the name of an archive's
 * entry.
 */
export function writeSocketLink(
  docker: DockerClient,
  containerId: string,
  link: string,
  sockets: ApiSockets,
): Effect.Effect<unknown, EngineError> {
  const path = `/containers/${containerId}/archive`
  const absolute = posix.resolve("/", link)
  const unpackIn = (folder: string): Effect.Effect<unknown, EngineError> =>
    Effect.promise(() => linkArchive(posix.relative(folder, absolute), sockets)).pipe(
      Effect.flatMap((body) => docker.call({ method: "PUT", path, query: { path: folder }, body })),
      Effect.catch((error) =>
        error.status === 404 && folder !== "/" ? unpackIn(posix.dirname(folder)) : Effect.fail(error),
      ),
    )
  return unpackIn(posix.dirname(absolute))
}

async function linkArchive(name: string, { daemon }: ApiSockets): Promise<Buffer> {
  const archive = (await import("tar-stream")).default.pack()
  archive.entry({ name, type: "symlink", linkname: `${folderInContainer}/${basename(daemon)}` })
  archive.finalize()
  return await buffer(archive)
}

/** Whether one mount's target contains another's. In most images /var/run is /run. */
const covers = ({ Target: outer = "" }: Mount, { Target: inner = "" }: Mount): boolean =>
  [inner, inner.replace(/^\/var\/run\//, "/run/"), `/var${inner}`].some((one) => one.startsWith(posix.join(outer, "/")))

function isSameFile(a: string, b: string): boolean {
  try {
    // Compare the names first, because other sources may be on a file server that does not respond.
    return basename(a) === basename(b) && realpathSync(a) === realpathSync(b)
  } catch (error) {
    reportUnless("cannot resolve a socket's path", error, ...unreadable)
    return false
  }
}
