/*
 * Keeps a known database on one server when it is scaled up from one replica. Suppose that Postgres is scaled to 3. The
 * two new servers would start empty, and answer two of three requests under the service's name. So they wait instead,
 * whether the data is in a volume, a host folder or an unnamed volume.
 *
 * The rule does not apply to:
 * - Redis;
 * - a database that was created with several replicas, or has run with several;
 * - a database with a volume or folder for each slot;
 * - a service with `max_replicas_per_node: 1`, `per-node` or `drydock.share`.
 *
 * On a network share, a second server waits for the first anyway. The rule still applies there, so that no other
 * replica takes over on another node. That node could not stop the old container if `docker restart` revived it.
 */

import { shareOf } from "../../core/model/data/network-data.ts"
import { hasUnnamedData, mayBeDatabase, programOf, serverOfService } from "../../core/model/data/servers.ts"
import { modeOf, replicasOf } from "../../core/model/defaults.ts"
import type { Service } from "../../core/model/service.ts"
import { stackNameOf } from "../../core/model/stack.ts"
import { policyOf } from "../../core/store/policy.ts"
import type { Reader } from "../../core/store/reader.ts"
import type { Transaction } from "../../core/store/transaction.ts"
import { scan, type Work } from "../../core/work.ts"
import type { ControlLoop, CycleInput } from "../loop.ts"
import { isDesiredRunning, newestOf } from "../tasks.ts"

/** Which replicas of a database may run a server. The state only goes down this list. */
type AllowedServers =
  /** The service has never been scaled. Its volume may still remember a slot from before it was created again. */
  | { readonly state: "undecided" }
  /** It has run with one replica. That slot has the data, and any other waits. */
  | { readonly state: "one"; readonly slot: number }
  /** It is a replica set, and stays one even if it is scaled down to one replica. */
  | { readonly state: "all" }

const only = (slot: number): AllowedServers => ({ state: "one", slot })

/** Reads the state from the stored field `ServerSlots`. */
function allowedServersOf({ ServerSlots }: Service): AllowedServers {
  if (ServerSlots === undefined) return { state: "undecided" }
  return ServerSlots === "all" ? { state: "all" } : only(ServerSlots)
}

/** The place of a database's data in words, such as "/srv/db", if further replicas would have to wait. */
export function soleDataOf(reader: Reader, service: Service): string | undefined {
  const { Spec } = service
  if (modeOf(Spec) !== "replicated" || !policyOf(reader).guardsStackData) return undefined
  if (allowedServersOf(service).state === "all" || Spec.TaskTemplate.Placement?.MaxReplicas === 1) return undefined

  const server = serverOfService(Spec)
  if (server === undefined) {
    const records = reader.find("volumes", "origin", Spec.Name)
    const hasData = records.some(({ Origin }) => Origin?.Kind === "anonymous" && hasUnnamedData(Spec, Origin.Target))
    return hasData && !programOf(Spec).hasShareLabel ? "an unnamed volume" : undefined
  }

  const { mount, directory } = server
  if (server.canShare || server.hasShareLabel || mount.policy === "per-node" || directory.includes("{{"))
    return undefined
  if (!server.isCertain && hasCertainServer(reader, service)) return undefined
  if (!mount.isVolume) return mount.volume
  const record = reader.get("volumes", mount.volume ?? "")
  const { Name, Options } = mount.mount.VolumeOptions?.DriverConfig ?? {}
  // A named volume has no home if the cluster's default is per-node, or if it has no data yet.
  const hasData = mount.kind !== "named" || record?.Fixed || record?.NotLocal || shareOf(Name, Options)
  return hasData ? `volume ${mount.volume}` : undefined
}

/** Whether another service of the stack is certainly the server of the directory that this one mounts. */
export function hasCertainServer(reader: Reader, { ID, Spec }: Service): boolean {
  const own = serverOfService(Spec)
  return reader.find("services", "stack", stackNameOf(Spec) ?? "").some((other) => {
    const server = other.ID === ID ? undefined : serverOfService(other.Spec)
    return server?.isCertain === true && server.family === own?.family && server.mount.place === own.mount.place
  })
}

/** The only slot of a scaled-up database that may run. Undefined if the service has one replica, or all may run. */
export function soleSlotOf(reader: Reader, service: Service | undefined): number | undefined {
  if (service === undefined || replicasOf(service.Spec) <= 1) return undefined
  const allowed = allowedServersOf(service)
  if (allowed.state === "all") return undefined
  const slot = allowed.state === "one" ? allowed.slot : ownerSlotOf(reader, service)
  return slot !== undefined && soleDataOf(reader, service) !== undefined ? slot : undefined
}

/** The slot that has owned a database's volume alone. The volume remembers it if the service is created again. */
function ownerSlotOf(reader: Reader, { Spec }: Service): number | undefined {
  const record = reader.get("volumes", serverOfService(Spec)?.mount.volume ?? "")
  const { OwnSlot, Nodes = {} } = record?.Users.find(({ Service }) => Service === Spec.Name) ?? {}
  if (OwnSlot === undefined || Object.keys(Nodes).some((slot) => Number(slot) !== OwnSlot)) return undefined
  const slots = reader.find("services", "name", Spec.Name).flatMap(({ ID }) => reader.find("tasks", "service", ID))
  return slots.some(({ Slot }) => Slot === OwnSlot) ? OwnSlot : 1
}

/** Records which slots of a database may run a server, in the change that scales it. */
export class ServerSlotKeeper implements ControlLoop {
  readonly name = "keep one server"

  nextWake(): undefined {
    return undefined
  }

  *turn({ tx, first, changes }: CycleInput): Work<void> {
    if (!policyOf(tx).guardsStackData) return
    // A leader's first cycle passes no changes to its loops, so the transaction's own writes stand in.
    yield* scan(first ? [...tx.steps] : changes, ({ table, before, after }) => {
      if (table === "services" && before && after && before.Spec !== after.Spec) noteScaling(tx, before)
    })
  }
}

function noteScaling(tx: Transaction, before: Service): void {
  const service = tx.get("services", before.ID)
  if (service === undefined || modeOf(service.Spec) !== "replicated" || !mayBeDatabase(programOf(service.Spec))) return
  const { state } = allowedServersOf(service)
  if (state === "all" || (state === "undecided" && replicasOf(before.Spec) === replicasOf(service.Spec))) return

  const next = afterScaling(tx, service, beforeScaling(tx, before, service))
  if (next.state === "undecided") return
  const ServerSlots = next.state === "one" ? next.slot : "all"
  if (ServerSlots !== service.ServerSlots) tx.update("services", { ...service, ServerSlots })
}

/** What the replicas that a database had before a change show about its servers. */
function beforeScaling(reader: Reader, before: Service, service: Service): AllowedServers {
  const replicas = replicasOf(before.Spec)
  if (replicas === 1)
    return only(newestOf(reader.find("tasks", "service", before.ID).filter(isDesiredRunning))?.Slot ?? 1)
  if (replicas > 1) {
    const slot = soleSlotOf(reader, before)
    return slot === undefined ? { state: "all" } : only(slot)
  }
  // Without replicas, the records of its host folders show whether a single one has run.
  const known = allowedServersOf(service)
  return known.state === "undecided" && Object.keys(service.FolderHomes ?? {}).length === 1 ? only(1) : known
}

/** The servers that a database may run with its new spec. */
function afterScaling(reader: Reader, service: Service, earlier: AllowedServers): AllowedServers {
  if (earlier.state !== "one") return earlier
  const replicas = replicasOf(service.Spec)
  // After a scaling to 0, the first replica gets slot 1.
  if (replicas === 0) return only(1)
  return replicas > 1 && soleDataOf(reader, service) === undefined ? { state: "all" } : earlier
}
