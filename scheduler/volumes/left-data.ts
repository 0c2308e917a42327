import type { VolumeRecord } from "../../core/model/volume.ts"
import type { Reader } from "../../core/store/reader.ts"
import { liveUsers } from "./binding.ts"
import { hostOf } from "./records.ts"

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
  const dismiss = `To go on without it: 'drydock volume use ${volume} ${node}'`
  return dataOn === undefined ? dismiss : `To get it back: 'drydock volume use ${volume} ${dataOn}'. ${dismiss}`
}
