// Shortens a Raft group's schedule for printing, by leaving out its defaults. Saved schedules rely on these values.
import { defaultBehaviour, defaultLimits, defaultTiming } from "../../../raft/index.ts"
import { goodDisk } from "../../disk/disk.ts"
import { goodConditions } from "../../network/conditions.ts"
import type { ClientPlan } from "../raft/client.ts"
import type { RaftSchedule, ShortRaftSchedule } from "./schedule.ts"

const defaults = {
  timing: defaultTiming,
  limits: defaultLimits,
  behaviour: defaultBehaviour,
  network: goodConditions,
  disk: goodDisk,
  clientNetwork: goodConditions,
}

const parts = Object.keys(defaults) as Array<keyof typeof defaults>

export const defaultClient = (id: number): ClientPlan => ({
  id,
  patience_ms: 600,
  think_ms_max: 1_000,
  reads: 1,
  writes: 1,
  swaps: 1,
  keys: 1,
  persistent: id % 2 === 1,
  asksAnyMember: id % 2 === 0,
})

const differences = (given: object, usual: object): object =>
  Object.fromEntries(Object.entries(given).filter(([key, value]) => value !== Reflect.get(usual, key)))

export function withoutDefaults(schedule: ShortRaftSchedule): ShortRaftSchedule {
  const clients = schedule.clients.map((client) => ({
    id: client.id,
    ...differences(client, defaultClient(client.id)),
  }))
  const short = { ...schedule, clients }
  if (short.spares === 0) delete short.spares
  for (const part of parts) {
    const changed = differences(schedule[part] ?? {}, defaults[part])
    if (Object.keys(changed).length > 0) short[part] = changed
    else delete short[part]
  }
  return short
}

export const withDefaults = (short: ShortRaftSchedule): RaftSchedule => ({
  ...short,
  ...(Object.fromEntries(parts.map((part) => [part, { ...defaults[part], ...short[part] }])) as typeof defaults),
  spares: short.spares ?? 0,
  clients: short.clients.map((client) => ({ ...defaultClient(client.id), ...client })),
})
