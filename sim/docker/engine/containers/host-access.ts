import { type Entry, file, folder } from "../../../../core/files/entry.ts"
import type { Instant } from "../../../../core/instant.ts"
import type { Disks } from "../../files/disks.ts"
import { FileSystem } from "../../files/file-system.ts"
import { FileTree } from "../../files/file-tree.ts"
import { type Layer, merge } from "../../files/layer.ts"
import { contentsOf } from "../../images/contents.ts"
import type { HostAccess } from "../../kernel/system.ts"
import type { ImageStore } from "../images/image-store.ts"
import { pairOf } from "../options.ts"
import { isUp, type SimulatedContainer, shownCommand } from "./container.ts"
import type { ContainerLifecycle } from "./container-lifecycle.ts"
import type { ContainerLogs } from "./container-logs.ts"
import type { ContainerRuntime } from "./container-runtime.ts"
import type { Containers } from "./containers.ts"

interface EngineParts {
  readonly hostname: string
  readonly containers: Containers
  readonly images: ImageStore
  readonly lifecycle: ContainerLifecycle
  readonly runtime: ContainerRuntime
  readonly logs: ContainerLogs
  readonly disks: Disks
  readonly now: () => Instant
  readonly changes: (containerId: string) => Layer
}

/** The access to its simulated host that a container was given. */
export function hostAccess(engine: EngineParts, { Id, Request, Settings }: SimulatedContainer): HostAccess {
  const others = () => engine.containers.list().filter((one) => one.Id !== Id)
  const hasSocket = Request.spec.ContainerSpec?.Mounts?.some(({ Target }) => Target?.endsWith("/docker.sock"))
  const processes = () => [
    [700, "/usr/bin/containerd"] as const,
    [800, "/usr/bin/dockerd"] as const,
    ...others()
      .filter(({ State }) => isUp(State))
      .map((one) => [one.State.Pid, shownCommand(one).join(" ")] as const),
  ]
  return {
    ...(Settings?.HostConfig.PidMode === "host" && {
      namespaces: { hostname: engine.hostname, processes, files: () => hostFiles(engine) },
    }),
    ...(hasSocket && { engine: { removeLabelled: (labels) => removeLabelled(engine, others(), labels) } }),
  }
}

/** A host's files: an Ubuntu with the engine's folder as it is now. Only what is written to volumes lasts. */
function hostFiles({ hostname, containers, lifecycle, logs, disks, changes, now }: EngineParts): FileSystem {
  const root = "/var/lib/docker"
  const layer = new Map<string, Entry | undefined>([["/etc/hostname", file(`${hostname}\n`)]])
  for (const name of ["containers", "image", "network", "overlay2", "plugins", "swarm", "volumes"])
    layer.set(`${root}/${name}`, folder())
  for (const { Id } of containers.list()) {
    const lines = logs
      .after(Id, 0)
      .map(({ data: log, stream, at }) => `${JSON.stringify({ log, stream, time: new Date(at) })}\n`)
    layer.set(`${root}/containers/${Id}/${Id}-json.log`, file(lines.join("")))
    for (const [path, entry] of [["", folder()] as const, ...changes(Id)])
      layer.set(`${root}/overlay2/${Id}/diff${path}`, entry)
  }
  const volumes = [...lifecycle.volumes.values()].map(({ Name, Mountpoint }) => ({
    path: Mountpoint,
    tree: disks.volume(Name),
  }))
  for (const { path } of volumes) layer.set(path, folder())
  return new FileSystem(
    [{ path: "/", tree: new FileTree(merge([layer], contentsOf("ubuntu").files)) }, ...volumes],
    now,
  )
}

function removeLabelled(
  { runtime, lifecycle, images, now }: EngineParts,
  containers: ReadonlyArray<SimulatedContainer>,
  labels: ReadonlyArray<string>,
): void {
  const has = (own: Readonly<Record<string, string>> = {}) =>
    labels.map(pairOf).every(([key, value]) => own[key] === value)
  for (const { Id } of containers.filter(({ Request }) => has(Request.labels))) {
    runtime.end(now(), Id, { exitCode: 137 })
    lifecycle.remove(now(), Id, true)
  }
  lifecycle.networks = lifecycle.networks.filter(({ Labels }) => !has(Labels))
  for (const { Name, Labels } of lifecycle.volumes.values()) if (has(Labels)) lifecycle.removeVolume(Name)
  for (const { Id, Settings } of images.list()) if (has(Settings.Labels)) images.remove(now(), Id)
}
