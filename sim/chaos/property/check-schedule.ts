import { checkOptionNames, shown } from "../../cluster/arguments.ts"
import type { ClusterAction, ClusterSchedule, Schedule } from "./schedule.ts"

/* Schedules are also written by hand. A misspelt step that did nothing would let a regression test pass. */

const fields: Readonly<Record<ClusterAction["do"], ReadonlyArray<string>>> = {
  read: ["host"],
  write: ["host"],
  crash: ["host"],
  stop: ["host"],
  start: ["host"],
  isolate: ["host"],
  freeze: ["host"],
  thaw: ["host"],
  cut: ["host", "other", "oneWay"],
  link: ["host", "other", "latency_ms", "loss"],
  clock: ["host", "step_ms"],
  disk: ["host", "fault"],
  heal: [],
  transfer: [],
  operation: ["operation"],
}

const diskFaults = ["slow", "full", "torn", "good"]

/** Throws a TypeError that names the first wrong step. */
export function checkSchedule(schedule: Schedule): void {
  if ((schedule?.target !== "cluster" && schedule?.target !== "raft") || !Array.isArray(schedule.steps)) {
    throw new TypeError("expected a schedule of clusterSchedules or raftSchedules")
  }
  if (schedule.target === "cluster") checkClusterSchedule(schedule)
  else for (const [i, { run_ms }] of schedule.steps.entries()) checkWait(`run_ms of step ${i + 1}`, run_ms)
}

function checkClusterSchedule(schedule: ClusterSchedule): void {
  const known = ["target", "seed", "managers", "workers", "spares", "raftLimits", "network", "steps"]
  checkOptionNames("a schedule", schedule, known)
  const counts = { manager: schedule.managers, worker: schedule.workers, spare: schedule.spares ?? 0 }
  const hosts = Object.entries(counts).flatMap(([role, length]) => Array.from({ length }, (_, i) => `${role}${i + 1}`))
  for (const [i, step] of schedule.steps.entries()) {
    const where = `step ${i + 1}`
    checkChoice(`"do" of ${where}`, step?.do, Object.keys(fields))
    checkOptionNames(where, step, ["do", "wait_ms", ...fields[step.do]])
    const missing = fields[step.do].find((name) => !(name in step))
    if (missing !== undefined) throw new TypeError(`${where} (${step.do}) needs ${missing}`)
    checkWait(`wait_ms of ${where}`, step.wait_ms)
    if ("host" in step) checkChoice(`the host of ${where}`, step.host, ["leader", ...hosts])
    if ("other" in step) checkChoice(`the other host of ${where}`, step.other, ["leader", ...hosts])
    if (step.do === "disk") checkChoice(`the fault of ${where}`, step.fault, diskFaults)
    if (step.do === "link") checkWait(`latency_ms of ${where}`, step.latency_ms)
  }
}

function checkChoice(what: string, value: string, choices: ReadonlyArray<string>): void {
  if (!choices.includes(value)) throw new TypeError(`${what} must be one of ${choices.join(", ")}, not ${shown(value)}`)
}

function checkWait(what: string, span: number): void {
  if (!Number.isFinite(span) || span < 0) throw new TypeError(`${what} must be milliseconds, not ${shown(span)}`)
}
