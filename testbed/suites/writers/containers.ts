// Finds out what the simulated engines run, and on which files, without using the product's rules.

import { file, folder } from "../../../core/files/entry.ts"
import { cleanPath } from "../../../core/go/path.ts"
import type { ContainerSpec } from "../../../core/model/container-spec.ts"
import { isUp, type SimulatedContainer } from "../../../sim/docker/engine/containers/container.ts"
import type { Host } from "../../../sim/world/host.ts"
import type { World } from "../../../sim/world/world.ts"
import { appImage, dataTarget, homeLayout, serverImage, sharedFolder } from "./project.ts"

export interface Running {
  readonly host: Host
  readonly container: SimulatedContainer
  readonly spec: ContainerSpec
  /** The container's service. Undefined for a standalone container. */
  readonly service: string | undefined
}

export const describeOn = (host: Host, container: SimulatedContainer): Running => ({
  host,
  container,
  spec: container.Request.spec.ContainerSpec ?? {},
  service: container.Request.labels["com.docker.swarm.service.name"],
})

export const listRunning = ({ hosts }: World): ReadonlyArray<Running> =>
  hosts.flatMap((host) =>
    host.engine
      .containers()
      .flatMap((container) => (host.running && isUp(container.State) ? describeOn(host, container) : [])),
  )

export const isServer = ({ Image = "", Command = [], Args = [] }: ContainerSpec): boolean =>
  [serverImage, homeLayout.image].some((image) => Image.startsWith(image)) && Command.length + Args.length === 0

export const isApp = ({ Image = "" }: ContainerSpec): boolean => Image.startsWith(appImage)

/** A home-made cron. Unlike a cron daemon, it is not known to be a client. */
export const cronScript = "while true; do /opt/nightly; sleep 86400; done"

export const isCron = ({ Args = [] }: ContainerSpec): boolean => Args.includes(cronScript)

export const projectOf = (service = ""): string => service.replace(/_.*/, "")

export const mayShare = (service = ""): boolean => service.endsWith("_sharing")

const mountOf = ({ Mounts = [] }: ContainerSpec) =>
  Mounts.find(({ Target }) => Target === dataTarget || Target === homeLayout.target) ?? {}

function dataPathOf(spec: ContainerSpec): string {
  if (mountOf(spec).Target === homeLayout.target) return `${homeLayout.target}/${homeLayout.data}`
  return spec.Env?.find((pair) => pair.startsWith("PGDATA="))?.slice("PGDATA=".length) ?? dataTarget
}

/** The disk and the path that a container on this host has at its data directory, such as "worker1:/srv/db/main". */
export function filesOf(spec: ContainerSpec, host: Host): string {
  const { Source = "", Target = dataTarget, VolumeOptions = {} } = mountOf(spec)
  const share = VolumeOptions.DriverConfig?.Options?.device ?? (Source.startsWith(sharedFolder) && `:${Source}`)
  const root = share ? `nas${share}` : `${host.name}:${Source}`
  return cleanPath(`${root}/${VolumeOptions.Subpath ?? ""}/${dataPathOf(spec).slice(Target.length)}`)
}

/** The servers that run on the files which this spec has on that host. */
export const serversOn = (running: ReadonlyArray<Running>, spec: ContainerSpec, host: Host): ReadonlyArray<Running> =>
  running.filter(
    (other) =>
      isServer(other.spec) && !mayShare(other.service) && filesOf(other.spec, other.host) === filesOf(spec, host),
  )

/** Mounts the share on every host. Simulated hosts share no files, so each gets its own copy. */
export function mountShare({ hosts }: World): void {
  for (const { engine } of hosts)
    for (const [index, path] of ["", "/main", "/other"].entries())
      engine.putHostFolder(sharedFolder + path, folder(), { Inode: `${index + 1}`, Storage: "network" })
}

/** Writes a server's first file. A simulated Postgres writes nothing until it gets a row. */
export function initialize({ hosts }: World, { host, container, spec }: Running): void {
  const files = host.engine.files(container)
  const names = dataPathOf(spec).split("/")
  for (const path of names.map((_, at) => names.slice(0, at + 1).join("/")).slice(1))
    if (files.find(path) === undefined) files.makeFolder(path)
  files.write(`${dataPathOf(spec)}/PG_VERSION`, "16")
  const [, path = ""] = filesOf(spec, host).split(":")
  if (path.startsWith(sharedFolder))
    for (const { engine } of hosts) engine.putHostFolder(`${path}/PG_VERSION`, file("16"))
}
