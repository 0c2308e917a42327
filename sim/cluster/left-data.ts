// Notices a database that starts empty: it has moved and left its volume behind, as in Docker, or it has no volume for
// its data. A test that only waits for convergence would miss that.

import { joined } from "../../core/counted.ts"
import { volumeLabel } from "../../core/model/labels/volume-labels.ts"
import { useOf } from "../../core/model/mounts.ts"
import type { VolumeRecord } from "../../core/model/volume.ts"
import type { Reader } from "../../core/store/reader.ts"
import { hostOf } from "../../scheduler/volumes/records.ts"
import { followsOthers } from "../../scheduler/volumes/starts.ts"
import { liveUsers } from "../../scheduler/volumes/users.ts"
import { remedies } from "../assumptions/remedies.ts"
import type { SimulatedContainer } from "../docker/engine/containers/container.ts"
import { unmountedFolder } from "../docker/images/data-folder.ts"
import { factsOf } from "../docker/images/look-up.ts"
import type { World } from "../world/world.ts"
import { serviceNameOf } from "./placeholders.ts"
import { warnOnce } from "./warnings.ts"

/** A start of a service on an empty volume. `from` is the host that has its data, and `to` the one that it runs on. */
interface Move {
  readonly service: string
  readonly volume: string
  readonly from: string
  readonly to: string
}

/** Warns of each database that starts on an empty volume, and adds it to `world.leftData` for reports of failures. */
export function watchLeftData(world: World): void {
  const { knowsVolumes } = world.policy
  const advice = knowsVolumes
    ? `set ${volumeLabel}=follow in its deploy.labels`
    : "add a placement constraint that names its node"
  const report = ({ service, volume, from, to }: Move): void => {
    const moved = `${service} has moved to ${to} and started on an empty volume${knowsVolumes ? ", as in Docker's swarm" : ""}`
    const text = `${moved}: ${volume} stays on ${from}. To keep it with its data, ${advice}`
    if (!world.leftData.has(service)) world.leftData.set(service, text)
    warnOnce(text, `left data ${service}`)
  }

  watchUnmountedData(world)
  if (!knowsVolumes) watchEngines(world, report)
  else
    world.observe(({ manager }, output) => {
      if (output.type !== "applied" || manager === undefined) return
      for (const { table, after } of output.changes)
        if (table === "volumes" && after) for (const move of recordedMoves(manager.store, after)) report(move)
    })
}

const keepsData = (image = ""): boolean => (factsOf(image).state ?? "none") !== "none"

/** The moves that Drydock's managers have recorded. They know about copies, shares and the policies of volumes. */
function* recordedMoves(reader: Reader, record: VolumeRecord): Generator<Move> {
  // The node may yet answer that the volume is on a file server.
  if (record.Query !== undefined || record.Users.every(({ DataOn }) => DataOn === undefined)) return

  for (const { user, service, claim } of liveUsers(reader, record)) {
    if (user.DataOn === undefined || followsOthers(record, { service, claim })) continue
    if (!keepsData(service.Spec.TaskTemplate.ContainerSpec?.Image) || !claim.isWritable) continue
    yield { service: user.Service, volume: record.ID, from: hostOf(reader, user.DataOn), to: hostOf(reader, user.Node) }
  }
}

/** Finds moves in the engines' events, because Docker's managers keep no record of volumes. */
function watchEngines(world: World, report: (move: Move) => void): void {
  /** The host on which each replica last started, by its service's ID, its slot and its volume. */
  const lastHosts = new Map<string, string>()
  /** The volumes that a container has been able to write to, each as "host volume". */
  const written = new Set<string>()
  world.listen(({ name: to, engine }, { Action, Actor }) => {
    const container = Action === "start" ? engine.container(Actor.ID) : undefined
    const { Image, Mounts = [] } = container?.Request.spec.ContainerSpec ?? {}
    if (container === undefined || Mounts.length === 0) return

    const serviceId = container.Request.labels["com.docker.swarm.service.id"]
    for (const { Name: volume, Driver, Options } of engine.volumes()) {
      const isWritable = Mounts.some((mount) => mount.Source === volume && useOf(mount).isWritable)
      // Another driver, or options such as those of NFS, keep the files somewhere else.
      if (!isWritable || Driver !== "local" || Object.keys(Options).length > 0) continue
      const isEmpty = !written.has(`${to} ${volume}`)
      written.add(`${to} ${volume}`)
      if (serviceId === undefined || !keepsData(Image)) continue

      const key = `${serviceId} ${container.Name.split(".").at(-2)} ${volume}`
      const from = lastHosts.get(key) ?? to
      lastHosts.set(key, to)
      if (from !== to && isEmpty) report({ service: serviceNameOf(container) ?? "", volume, from, to })
    }
  })
}

/** Finds replicas whose next container starts without the data of the last. A cache may want that, so it is no warning. */
function watchUnmountedData(world: World): void {
  /** The replicas that have had a container with such a folder, each by its service's ID and its slot or node. */
  const started = new Set<string>()
  world.listen(({ name, engine }, { Action, Actor }) => {
    const container = Action === "start" ? engine.container(Actor.ID) : undefined
    const service = container && serviceNameOf(container)
    const folder = container && service !== undefined ? lostFolderOf(container) : undefined
    if (container === undefined || service === undefined || folder === undefined) return

    const key = `${container.Request.labels["com.docker.swarm.service.id"]} ${container.Name.split(".").at(-2)}`
    const targets = (container.Request.spec.ContainerSpec?.Mounts ?? []).flatMap(
      ({ Source, Target }) => (Source && Target) || [],
    )
    const others = targets.length > 0 ? `, only at ${joined(targets, "and")}` : ""
    const text = `${service} has started empty on ${name}: it keeps its data in ${folder}, and has no named volume there${others}`
    if (started.has(key) && !world.leftData.has(service))
      world.leftData.set(service, `${text}. ${remedies["has-no-volume"]}`)
    started.add(key)
  })
}

/** The folder with a database server's data, if the next container of its replica will not get it. */
function lostFolderOf({ Argv, Defaults, Request }: SimulatedContainer): string | undefined {
  const spec = Request.spec.ContainerSpec ?? {}
  if (Argv.length > 0 || !keepsData(spec.Image)) return undefined
  const { data } = factsOf(spec.Image ?? "")
  return unmountedFolder(spec, data === undefined ? Object.keys(Defaults?.Volumes ?? {}).slice(0, 1) : [data])
}
