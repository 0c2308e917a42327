import { volumeLabel } from "../../core/model/labels/volume-labels.ts"
import type { Service } from "../../core/model/service.ts"
import type { VolumeRecord } from "../../core/model/volume.ts"
import { shellWord } from "../../core/shell-word.ts"
import type { Reader } from "../../core/store/reader.ts"
import type { DataWarning } from "../folders/advice.ts"
import { isServing } from "../tasks.ts"
import { bindingOf } from "./binding.ts"
import { hostOf } from "./records.ts"
import { acceptsNode, isApart, liveUsers } from "./users.ts"

/** A service whose task has started on another node than its data. Nodes are given by their host names. */
export interface WithoutData {
  readonly Service: string
  readonly Node: string
  readonly DataOn: string
  /** What has happened and which commands resolve it, as a sentence. */
  readonly Message: string
}

export function withoutData(reader: Reader, record: VolumeRecord): ReadonlyArray<WithoutData> {
  if (record.Users.every(({ DataOn }) => DataOn === undefined)) return []
  return liveUsers(reader, record).flatMap(({ user }) => {
    if (user.DataOn === undefined) return []
    const { Service } = user
    const Node = hostOf(reader, user.Node ?? record.Home)
    const DataOn = hostOf(reader, user.DataOn)
    const advice = leftDataAdvice(record.ID, reader.get("nodes", user.DataOn) && DataOn, Node)
    const Message = `${Service} runs without its data: volume ${record.ID} is on ${DataOn}, not ${Node}. ${advice}`
    return [{ Service, Node, DataOn, Message }]
  })
}

/**
 * Advice that names the commands to get left-behind data back, or to dismiss it. `dataOn` is undefined if the node with
 * the data was removed.
 */
export function leftDataAdvice(volume: string, dataOn: string | undefined, node: string): string {
  const dismiss = `To go on without it: 'drydock volume use ${shellWord(volume)} ${shellWord(node)}'`
  return dataOn === undefined
    ? dismiss
    : `To get it back: 'drydock volume use ${shellWord(volume)} ${shellWord(dataOn)}'. ${dismiss}`
}

/**
 * The warnings about a service that cannot run at the home of an implied volume, and therefore uses another copy. There
 * is no warning if its constraints exclude the home and the owner's exclude its node, because the user then wants
 * separate copies.
 */
export function apartFromHome(reader: Reader, service: Service): ReadonlyArray<DataWarning> {
  return reader.find("volumes", "service", service.Spec.Name).flatMap((record) => {
    const { owners, bound, isImplied } = bindingOf(reader, record)
    const isBound = bound.some((user) => user.service.ID === service.ID)
    if (!isImplied || !record.Fixed || isBound) return []
    const own = liveUsers(reader, record).find((user) => user.service.ID === service.ID)
    if (own === undefined || own.claim.isShared || own.claim.label || own.user.DataOn) return []
    // A writer's own copy is its data. The deploy warns that this copy does not move (data/own-copy-warnings.ts).
    if (isApart(record, own)) return []

    const node = reader.get("nodes", own.tasks.find(isServing)?.NodeID ?? "")
    if (node === undefined || node.ID === record.Home) return []
    const isExcluded = !acceptsNode(service, reader.get("nodes", record.Home ?? ""))
    if (isExcluded && !owners.every((owner) => acceptsNode(owner.service, node))) return []

    const [here, home] = [hostOf(reader, node.ID), hostOf(reader, record.Home)]
    const remedy = isExcluded
      ? `let its constraints allow ${home}`
      : `move its other volumes to ${home}. Or free its host ports there`
    return {
      key: `apart ${record.ID}`,
      cause: `${service.Spec.Name} runs without its data: volume ${record.ID} is on ${home}, not ${here}`,
      advice: `${remedy}. If it is meant to have its own volume, set ${volumeLabel}=per-node`,
    }
  })
}
