import { defaultLimits, defaultTiming } from "../../../raft/index.ts"
import {
  checkFields,
  type Field,
  flag,
  integer,
  listOf,
  manager,
  member,
  millis,
  number,
  object,
  oneOf,
  optional,
  recordOf,
} from "../../actions/fields.ts"
import { diskConditions, linkConditions } from "../../actions/members.ts"
import { type AnyRows, checkAction } from "../../actions/row.ts"
import { clusterEnding, clusterRows } from "../../actions/table.ts"
import { checkOptionNames } from "../../cluster/arguments.ts"
import { raftEnding, raftRows } from "../../raft/fault.ts"
import { type Operations, tableOperations } from "../cluster/operation.ts"
import { behaviourFields } from "./behaviour-fields.ts"
import type { StepTiming } from "./player.ts"
import { partitionShapes } from "./progress.ts"
import { eventWords } from "./protocol-events.ts"
import type { ClusterSchedule, ShortRaftSchedule, WrittenSchedule } from "./schedule.ts"
import { hostFieldsOf, referenceIn } from "./service-hosts.ts"

const timingWith = (events: ReadonlyArray<string>): Readonly<Record<string, Field>> => ({
  on: optional(recordOf({ event: oneOf(events), within_ms: millis })),
  for_ms: optional(millis),
})

const partitionFields = (name: Field) => ({ minority: listOf(name), shape: oneOf(partitionShapes) })

const groupRows: AnyRows = {
  ...raftRows,
  "partial-partition": { fields: { ...partitionFields(member), rate: optional(number("from 0.5 to 3", 0.5, 3)) } },
}

function checkEnding({ for_ms }: StepTiming, ending: object | undefined, where: string): void {
  if (for_ms !== undefined && ending === undefined)
    throw new TypeError(`${where} cannot have for_ms: it does not end by itself`)
}

/** Throws a TypeError that names the first wrong step. `operations`: those of a suite, beside the table's. */
export function checkSchedule(schedule: WrittenSchedule, operations: Operations = {}): void {
  if ((schedule?.target !== "cluster" && schedule?.target !== "raft") || !Array.isArray(schedule.steps)) {
    throw new TypeError("expected a schedule of clusterSchedules or raftSchedules")
  }
  flag.check(schedule.fromStart ?? false, "fromStart", {})
  if (schedule.target === "cluster") checkClusterSchedule(schedule, operations)
  else checkRaftSchedule(schedule)
}

function checkClusterSchedule(schedule: ClusterSchedule, operations: Operations): void {
  const known = [
    "target",
    "orchestrator",
    "seed",
    "managers",
    "workers",
    "spares",
    "raftLimits",
    "raftTiming",
    "writeEvery_ms",
    "network",
    "failover",
    "cleanStops",
    "atRest",
    "fromStart",
    "steps",
  ]
  checkOptionNames("a schedule", schedule, known)
  checkOptionNames("raftLimits", schedule.raftLimits ?? {}, Object.keys(defaultLimits))
  linkConditions.check(schedule.network ?? {}, "network", {})
  checkOptionNames("raftTiming", schedule.raftTiming ?? {}, Object.keys(defaultTiming))
  integer(1).check(schedule.writeEvery_ms ?? 1, "writeEvery_ms", {})
  flag.check(schedule.atRest ?? true, "atRest", {})
  flag.check(schedule.cleanStops ?? false, "cleanStops", {})
  flag.check(schedule.failover ?? false, "failover", {})

  const counts = { manager: schedule.managers, worker: schedule.workers, spare: schedule.spares ?? 0 }
  const hosts = Object.entries(counts).flatMap(([role, length]) => Array.from({ length }, (_, i) => `${role}${i + 1}`))
  const kind = oneOf(Object.keys({ ...tableOperations, ...operations }))
  const rows: AnyRows = {
    read: { fields: { host: manager } },
    write: { fields: { host: manager } },
    ...clusterRows,
    "partial-partition": { fields: partitionFields(manager) },
    operation: { fields: { operation: recordOf({ kind, n: integer(0), m: integer(0) }) } },
  }

  const timing = timingWith([...Object.keys(eventWords), "acknowledges"])

  for (const [i, step] of schedule.steps.entries()) {
    // Only the run knows its services.
    const references = hostFieldsOf(step).flatMap(([, host]) => (referenceIn(host) ? host : []))
    checkAction(
      rows,
      "do",
      step,
      `step ${i + 1}`,
      { hosts: [...hosts, ...references] },
      { wait_ms: millis, settleAfter_ms: optional(millis), ...timing },
    )
    checkEnding(step, clusterEnding(step), `step ${i + 1}`)
  }
}

function checkRaftSchedule(schedule: ShortRaftSchedule): void {
  const parts = ["timing", "limits", "behaviour", "network", "disk", "clientNetwork", "clients"]
  checkOptionNames("a schedule", schedule, ["target", "seed", "size", "spares", ...parts, "fromStart", "steps"])
  checkOptionNames("timing", schedule.timing ?? {}, Object.keys(defaultTiming))
  checkOptionNames("limits", schedule.limits ?? {}, Object.keys(defaultLimits))
  // Schedules that were saved before 0.14.0 have `forwardProposals`, which never changed a run.
  const { forwardProposals: _, ...behaviour }: Record<string, unknown> = { ...schedule.behaviour }
  checkOptionNames("behaviour", behaviour, behaviourFields)
  linkConditions.check(schedule.network ?? {}, "network", {})
  linkConditions.check(schedule.clientNetwork ?? {}, "clientNetwork", {})
  diskConditions.check(schedule.disk ?? {}, "disk", {})
  const scope = { members: schedule.size + (schedule.spares ?? 0) }
  const timing = timingWith(Object.keys(eventWords))
  for (const [i, step] of schedule.steps.entries()) {
    checkFields(step, { fault: object, run_ms: millis, ...timing }, `step ${i + 1}`, scope)
    checkAction(groupRows, "type", step.fault, `step ${i + 1}`, scope)
    checkEnding(step, raftEnding(step.fault), `step ${i + 1}`)
  }
}
