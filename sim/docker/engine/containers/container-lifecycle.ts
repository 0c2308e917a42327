import { bytesOf } from "../../../../core/files/bytes.ts"
import type { Entry } from "../../../../core/files/entry.ts"
import { cleanPath } from "../../../../core/go/path.ts"
import { newHexId } from "../../../../core/id.ts"
import { familiarName } from "../../../../core/image-name.ts"
import { type Instant, toRfc3339 } from "../../../../core/instant.ts"
import type { ContainerSpec, Mount } from "../../../../core/model/container-spec.ts"
import type { CopyMark } from "../../../../core/model/data/volume-mark.ts"
import type { PortConfig } from "../../../../core/model/endpoint.ts"
import { isOptionalMount } from "../../../../core/model/labels/project-labels.ts"
import { boundDevice } from "../../../../core/model/mounts.ts"
import type { Random } from "../../../../core/random.ts"
import {
  type ContainerNetwork,
  type ContainerRequest,
  type EngineReply,
  fenceNetwork,
} from "../../../../nodes/engine/engine.ts"
import { mountsError } from "../../../../nodes/engine/mounts-error.ts"
import { missingReference } from "../../../../nodes/engine/references.ts"
import type { Disks } from "../../files/disks.ts"
import type { HostSize } from "../description.ts"
import type { SimulatedImage } from "../images/image.ts"
import type { ImageStore } from "../images/image-store.ts"
import { connect, hostPortError, missingNetwork } from "../networks/endpoints.ts"
import { type LocalNetwork, networkError } from "../networks/networks.ts"
import type { Attached, OverlayAddresses } from "../networks/overlay-attachments.ts"
import type { Outbox } from "../outbox.ts"
import type { InstalledPlugin } from "../plugin.ts"
import { remember } from "../remember.ts"
import { bindMountError } from "../volumes/mount-error.ts"
import { type LocalVolume, mountError, volumeOf } from "../volumes/mounts.ts"
import {
  anonymousVolumes,
  argvOf,
  type ContainerSettings,
  hostnameOf,
  isUp,
  makeContainer,
  type SimulatedContainer,
} from "./container.ts"
import { containerError, startError } from "./container-error.ts"
import type { ContainerLogs } from "./container-logs.ts"
import type { ContainerRuntime } from "./container-runtime.ts"
import type { Containers } from "./containers.ts"
import { logLimitError } from "./log-limit.ts"
import { hasVersionedData, isHostFolder, isSqlData, isStrictTask, type TaskRules } from "./policy.ts"
import { misconfiguration } from "./program.ts"

/** What containers need from their engine. */
interface EngineParts {
  readonly random: Random
  readonly containers: Containers
  readonly images: ImageStore
  readonly disks: Disks
  readonly logs: ContainerLogs
  readonly outbox: Outbox
  readonly runtime: ContainerRuntime
  readonly hostPath: (path: string) => boolean
  readonly size: HostSize
  readonly rules: TaskRules
  /** Is called when a container has started. */
  readonly started: (now: Instant, containerId: string) => void
}

/** Creates, starts and removes containers, with the engine's volumes and networks that they use. Errors are in Docker's words. */
export class ContainerLifecycle {
  readonly #engine: EngineParts
  readonly volumes: Map<string, LocalVolume>
  readonly volumeMarks = new Map<string, CopyMark>()
  networks: ReadonlyArray<LocalNetwork>
  plugins: ReadonlyArray<InstalledPlugin> = []
  /** The exit codes of the last few standalone containers, which may be removed before anybody asks. */
  readonly exitCodes = new Map<string, number>()

  constructor(engine: EngineParts, volumes: ReadonlyArray<LocalVolume>, networks: ReadonlyArray<LocalNetwork>) {
    this.#engine = engine
    this.volumes = new Map(volumes.map((volume) => [volume.Name, volume]))
    this.networks = networks
  }

  /** Why a container cannot be created from a request, in the engine's words. */
  createError(request: ContainerRequest): string | undefined {
    const spec = request.spec.ContainerSpec ?? {}
    const holder = this.#engine.containers.idOf(request.name)
    if (holder !== undefined)
      return `Conflict. The container name "/${request.name}" is already in use by container "${holder}". You have to remove (or rename) that container to be able to reuse that name.`
    const image = this.#engine.images.find(spec.Image ?? "")
    if (image === undefined) return `No such image: ${familiarName(spec.Image ?? "")}`
    const behaviour = this.#engine.images.behaviour(image)
    if (behaviour.entrypoint && argvOf(spec, behaviour).length === 0) return "no command specified"
    return (
      ("com.docker.swarm.task.id" in request.labels ? mountsError(spec.Mounts ?? []) : undefined) ??
      containerError(request.spec, this.#engine.size, this.plugins) ??
      (spec.Mounts ?? [])
        .map((mount) => mountError(mount, (path) => isOptionalMount(spec, mount) || this.#engine.hostPath(path)))
        .find((error) => error !== undefined) ??
      duplicateMount(spec.Mounts ?? []) ??
      missingReference(spec, request) ??
      networkError(request.networks ?? [], this.networks)
    )
  }

  create(
    now: Instant,
    request: ContainerRequest,
    id = newHexId(this.#engine.random),
    settings?: ContainerSettings,
  ): EngineReply | string {
    const spec = request.spec.ContainerSpec ?? {}
    const error = this.createError(request)
    const image = this.#engine.images.find(spec.Image ?? "")
    if (error !== undefined || image === undefined) return error ?? ""
    const isStrict = !settings && isStrictTask(this.#engine.rules, request)
    const hasVolumes = settings || (isStrict && !hasVersionedData(image.Base ?? ""))
    const own = hasVolumes ? imageVolumes(spec, image) : []
    const Mounts = [...(spec.Mounts ?? []), ...own]
    const whole = (settings || own.length > 0) && {
      ...request,
      spec: { ...request.spec, ContainerSpec: { ...spec, Mounts } },
    }
    const container = makeContainer(whole || request, image, this.#engine.images.behaviour(image), {
      id,
      created: toRfc3339(now),
      volumes: this.#volumesOf(now, Mounts),
      settings,
    })
    this.#engine.containers.add(isStrict ? this.#asStrict(container) : container)
    this.#engine.outbox.emitContainerMessage(now, container, "create")
    return { op: "create", containerId: container.Id }
  }

  #asStrict(container: SimulatedContainer): SimulatedContainer {
    const { disks, rules } = this.#engine
    const { Mounts = [], Dir = container.Defaults?.WorkingDir ?? "" } = container.Request.spec.ContainerSpec ?? {}
    const data = Mounts.filter(isSqlData)
    const isFilled = ({ Source = "" }: Mount): boolean =>
      this.volumes.has(Source) && (rules.initialised?.has(Source) || hasFiles(disks.volume(Source).snapshot()))
    const MayHaveData = data.some(isHostFolder) || data.some(isFilled)
    for (const { Source } of data)
      if (Source && container.Argv.length === 0 && !misconfiguration(container)) rules.initialised?.add(Source)

    // A placeholder runs in the place of a script that only the real host has.
    const script = container.Argv.find((word) => !/^((\/bin\/)?(ba)?sh|-\w+|\/?docker-entrypoint.sh)$/.test(word)) ?? ""
    const path = cleanPath(script.startsWith("/") ? script : `${Dir}/${script}`)
    const isOnHost = ({ Source, Target = "" }: Mount): boolean =>
      `${path}/`.startsWith(`${Target}/`) && disks.host.get(Source + path.slice(Target.length))?.type !== "file"
    const isUnknown = /^\S*[./]/.test(script) && Mounts.filter(isHostFolder).some(isOnHost)
    return { ...container, IsStrict: true, MayHaveData: MayHaveData || isUnknown, ...(isUnknown && { Argv: [] }) }
  }

  /** The names of a container's volumes. Missing ones are created. */
  #volumesOf(now: Instant, mounts: ReadonlyArray<Mount>): ReadonlyArray<string> {
    return mounts.flatMap((mount) => {
      const volume = volumeOf(mount, toRfc3339(now), this.#engine.random)
      if (volume === undefined) return []
      if (!this.volumes.has(volume.Name)) this.#createVolume(volume)
      return [volume.Name]
    })
  }

  /** Creates a volume. One with `o: bind` begins with the files of its host folder, and then keeps its own. */
  #createVolume(volume: LocalVolume): void {
    this.volumes.set(volume.Name, volume)
    const { disks } = this.#engine
    const device = boundDevice(volume.Options)
    const files = device === undefined ? undefined : disks.copyOfHost(bytesOf(device))
    if (files?.type === "folder") disks.volume(volume.Name).set("", files)
  }

  /** Starts a container. Returns the reply, or why it cannot start. */
  start(now: Instant, id: string, overlays?: Attached): EngineReply | string {
    const container = this.#engine.containers.get(id)
    if (container === undefined) return `No such container: ${id}`
    if (isUp(container.State)) return { op: "start", pid: container.State.Pid }
    if (container.State.IsFenced) {
      this.#engine.containers.set(container, { Error: missingNetwork(fenceNetwork) })
      return missingNetwork(fenceNetwork)
    }
    if (typeof overlays === "string") return this.#notStarted(now, container, overlays)
    const endpoints = container.Settings
      ? connect(container, this.#engine.containers.list(), this.networks, this.#engine.random, overlays)
      : container.Request.ports && hostPortError(container, this.#engine.containers.list())
    if (typeof endpoints === "string") return this.#notStarted(now, container, endpoints)
    const ready = endpoints ? (this.#engine.containers.set(container, endpoints) ?? container) : container
    this.#engine.outbox.emitNetworkMessages(now, ready, "connect")
    const pid =
      startError(container.Request.spec.ContainerSpec ?? {}, hostnameOf(container)) ??
      (container.Settings && (logLimitError(container) ?? bindMountError(container, this.#engine.disks))) ??
      this.#engine.runtime.start(now, ready)
    if (typeof pid === "string") {
      const cannot =
        "failed to create task for container: failed to create shim task: OCI runtime create failed: runc create failed: "
      return this.#notStarted(now, ready, /^(unable to start|sysctl) /.test(pid) ? `${cannot}${pid}` : pid)
    }
    this.#engine.started(now, id)
    const ports = boundPorts(container)
    const health = container.Healthcheck === undefined ? {} : ({ health: "starting" } as const)
    return { op: "start", pid, ...health, ...(ports.length > 0 && { ports }) }
  }

  /** Changes a container's networks. It keeps its addresses on those that stay. */
  reconnect(
    now: Instant,
    id: string,
    networks: ReadonlyArray<ContainerNetwork>,
    Settings?: ContainerSettings,
    overlays?: OverlayAddresses,
  ): void {
    const container = this.#engine.containers.get(id)
    if (container === undefined) return
    const changed = this.#engine.containers.replace({
      ...container,
      Request: { ...container.Request, networks },
      ...(Settings && { Settings }),
    })
    if (!isUp(container.State)) return
    const endpoints = connect(changed, this.#engine.containers.list(), this.networks, this.#engine.random, overlays)
    if (typeof endpoints === "string") return
    const before = container.State.Addresses ?? []
    const Addresses = endpoints.Addresses.map((one) => before.find(({ Network }) => Network === one.Network) ?? one)
    const { outbox } = this.#engine
    const without = (all: typeof before, others: typeof before) => all.filter((one) => !others.includes(one))
    outbox.emitNetworkMessages(now, changed, "connect", without(Addresses, before))
    outbox.emitNetworkMessages(now, changed, "disconnect", without(before, Addresses))
    this.#engine.containers.set(changed, { Addresses })
  }

  #notStarted(now: Instant, container: SimulatedContainer, error: string): string {
    const ExitCode = /permission denied$/i.test(error) ? 126 : /^failed to create task.*runc/.test(error) ? 127 : 128
    this.#engine.outbox.emitNetworkMessages(now, container, "disconnect")
    this.#engine.containers.set(container, { Status: "created", ExitCode, Error: error })
    if (container.Settings === undefined) return error
    this.ended(now, container, ExitCode)
    return error
  }

  remove(now: Instant, id: string, volumes: boolean): EngineReply | string {
    const container = this.#engine.containers.get(id)
    if (container === undefined) return `No such container: ${id}`
    if (isUp(container.State))
      return `cannot remove container "${id}": container is running: stop the container before removing or force remove`
    this.#engine.containers.remove(container)
    this.#engine.outbox.emitContainerMessage(now, container, "destroy")
    this.#engine.logs.remove(id)
    this.#engine.disks.removeContainer(id)
    if (!this.#engine.containers.use(container.ImageID)) this.#engine.images.release(container.ImageID)
    for (const name of volumes ? anonymousVolumes(container) : [])
      if (!this.#engine.containers.list().some(({ Volumes }) => Volumes.includes(name))) this.removeVolume(name)
    return { op: "remove" }
  }

  removeVolume(name: string): void {
    this.volumes.delete(name)
    this.volumeMarks.delete(name)
    this.#engine.rules.initialised?.delete(name)
    this.#engine.disks.removeVolume(name)
  }

  /** Handles a standalone container that has exited for good, or could not be started. */
  ended(now: Instant, { Id, Settings }: SimulatedContainer, exitCode: number): void {
    remember(this.exitCodes, Id, exitCode)
    if (Settings?.AutoRemove) this.remove(now, Id, true)
  }
}

const hasFiles = (entry: Entry): boolean => entry.type !== "folder" || [...entry.entries.values()].some(hasFiles)

function duplicateMount(mounts: ReadonlyArray<Mount>): string | undefined {
  const paths = mounts.map(({ Target = "" }) => cleanPath(Target))
  const twice = paths.find((path, at) => paths.indexOf(path) < at)
  return twice && `Duplicate mount point: ${twice}`
}

/** Anonymous volumes for the paths that an image declares, except where something else is mounted. */
const imageVolumes = ({ Mounts = [] }: ContainerSpec, { Settings }: SimulatedImage): ReadonlyArray<Mount> =>
  Object.keys(Settings.Volumes ?? {})
    .filter((path) => !Mounts.some(({ Target = "" }) => cleanPath(Target) === cleanPath(path)))
    .map((Target) => ({ Type: "volume", Target }))

/** A container's ports on the host, each listed once for each address family. */
const boundPorts = ({ Request }: SimulatedContainer): ReadonlyArray<PortConfig> =>
  (Request.ports ?? []).flatMap((port) => [port, port])
