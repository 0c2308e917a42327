// What a user is told about databases on network storage.

import { listed } from "../../core/counted.ts"
import { readOnlyAdvice, stopAndStartAdvice } from "../../core/model/data/server-advice.ts"
import { mayBeApplication, programOf, serverOfService } from "../../core/model/data/servers.ts"
import { shareLabel } from "../../core/model/labels/volume-labels.ts"
import type { Service, ServiceSpec } from "../../core/model/service.ts"
import { stackNameOf } from "../../core/model/stack.ts"
import type { Task } from "../../core/model/task.ts"
import { shellWord } from "../../core/shell-word.ts"
import { isGuarded, policyOf } from "../../core/store/policy.ts"
import { type Reader, specRecordOf } from "../../core/store/reader.ts"
import { isDesiredRunning, isServing } from "../tasks.ts"
import { nodeArgument } from "../volumes/advice.ts"
import { hostOf } from "../volumes/records.ts"
import { type Holder, holderAgainst, holdersOf, isLost, runsSideBySide, shareBehind } from "./network-storage.ts"
import { mountingSpec } from "./rules.ts"
import type { StandaloneConflict } from "./standalone-servers.ts"

/** A database's server that may be running on network storage, as the API shows it. */
export interface ShownHolder {
  /** A volume's name, or a host folder's path. */
  readonly Data: string
  readonly Service: string
  readonly Node: string
  readonly NodeID: string
  /** Whether the server's node is down. */
  readonly IsLost: boolean
}

const serviceOf = (reader: Reader, task: Task): string => specRecordOf(reader, task)?.ServiceName ?? task.ServiceID

export const showHolders = (reader: Reader): ReadonlyArray<ShownHolder> =>
  holdersOf(reader).map((holder) => ({
    Data: holder.Serves.Name,
    Service: serviceOf(reader, holder),
    Node: hostOf(reader, holder.NodeID),
    NodeID: holder.NodeID ?? "",
    IsLost: isLost(reader, holder),
  }))

/** The server that keeps a task off any of these nodes. */
export function awaitedHolder(reader: Reader, task: Task, nodeIds: Iterable<string>): Holder | undefined {
  for (const nodeId of nodeIds) {
    const holder = holderAgainst(reader, task, nodeId)
    if (holder) return holder
  }
  return undefined
}

/**
 * Says where a database's data is, and why another task has to wait for it. Undefined while the server is just
 * stopping.
 */
export function describeHolder(reader: Reader, holder: Holder): string | undefined {
  const { Serves, NodeID = "" } = holder
  const place = `${Serves.Facts ? "" : "volume "}${Serves.Name} on ${hostOf(reader, NodeID)}`
  const server = serviceOf(reader, holder)
  if (!isLost(reader, holder))
    return isDesiredRunning(holder) ? `${place}: the database ${server} runs on it` : undefined
  const commands = `'drydock volume use ${shellWord(Serves.Name)} NODE' or 'drydock node rm ${shellWord(nodeArgument(reader, NodeID))}'`
  return `${place}: that node is down, but ${server} may still run there. Power that host off first, and then run ${commands}`
}

/** Says why a task has to wait for a database container that runs outside the projects. */
export function describeStandalone(reader: Reader, { data, NodeID, Container, Remedy }: StandaloneConflict): string {
  const place = `${data} on ${hostOf(reader, NodeID)}`
  if (reader.get("nodes", NodeID)?.Status.State !== "down")
    return `${place}: the database in the container ${Container} runs on it; ${Remedy}`
  return `${place}: that node is down, but the container ${Container} may still run there. Power that host off first, and then run 'drydock node rm ${shellWord(nodeArgument(reader, NodeID))}'`
}

/** What to do about a task that waits for a server. `holder` is undefined for a server outside the projects. */
export function secondServerAdvice(reader: Reader, task: Task, holder: Holder | undefined): string {
  const own = mountingSpec(reader, task)
  const other = holder && mountingSpec(reader, holder)
  const project = own && task.JobIteration && stackNameOf(own)
  if (project && other && !holder.JobIteration && stackNameOf(other) === project)
    return stopAndStartAdvice(project, other.Name)

  const advice = `stop one, because only one server may run on a data directory. Or give it its own, empty folder. If both may run, give one the label ${shareLabel}=true`
  return own && mayBeApplication(programOf(own)) ? `${readOnlyAdvice}. Otherwise, ${advice}` : advice
}

/**
 * A plan's warnings about databases on network storage whose per-node label lets them fail over, although the old
 * server may still use the same files.
 */
export function failoverWarnings(reader: Reader, specs: ReadonlyArray<ServiceSpec>): ReadonlyArray<string> {
  return specs.flatMap((spec) => {
    const server = isGuarded(policyOf(reader), spec.Labels) ? serverOfService(spec) : undefined
    if (server?.mount.policy !== "per-node" || server.hasShareLabel) return []
    const { folder, volume } = server.mount
    const homes = reader
      .find("services", "name", spec.Name)
      .flatMap(({ FolderHomes = {} }) => Object.values(FolderHomes))
    const isOnNetwork = folder
      ? homes.some(({ Filled }) => Filled?.[folder]?.Storage === "network")
      : shareBehind(reader, server.mount) !== undefined
    if (!isOnNetwork) return []
    const remedy = folder ? "write the mount in the long syntax, without that label" : "remove that label"
    return `Warning: ${spec.Name} is a database on network storage, and ${folder ?? volume} is per-node. If its node only stops answering, a second server starts on the same files. To wait instead, ${remedy}`
  })
}

/** The warning about replicas that may go on running on one share, because they did before the upgrade. */
export function sideBySide(
  reader: Reader,
  { ID, Spec, SideBySideOn }: Service,
): ReadonlyArray<Readonly<Record<"key" | "cause" | "advice", string>>> {
  const tasks =
    SideBySideOn === undefined || serverOfService(Spec)?.hasShareLabel ? [] : reader.find("tasks", "service", ID)
  const sharing = tasks.filter((task) => isServing(task) && runsSideBySide(reader, task))
  if (sharing.length < 2) return []
  const names = sharing.map(({ Slot, NodeID }) => `${Spec.Name}${Slot ? `.${Slot}` : ""} on ${hostOf(reader, NodeID)}`)
  const cause = `${listed(names.sort())} run on one data directory on network storage, which destroys the data of most databases`
  const advice = `run one replica. Or give each its own, empty folder. If they keep their files apart, set the label ${shareLabel}=true`
  return [{ key: "side by side", cause, advice }]
}
