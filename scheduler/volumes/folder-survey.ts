// Collects the facts for the rules in ../data/folders.ts.

import { each, scan, type Work } from "../../core/files/work.ts"
import { type Instant, seconds } from "../../core/instant.ts"
import { supports } from "../../core/model/features.ts"
import type { FolderState } from "../../core/model/folders.ts"
import { isBeingSurveyed, type Task } from "../../core/model/task.ts"
import type { VolumeOrder, VolumeReport } from "../../core/model/volume-orders.ts"
import { policyOf } from "../../core/store/policy.ts"
import type { Reader } from "../../core/store/reader.ts"
import type { Transaction } from "../../core/store/transaction.ts"
import { folderHomeOf, foldersOfTask, homeAfterStart, mountingSpec, runsAlone } from "../data/folders.ts"
import type { ControlLoop, CycleInput } from "../loop.ts"
import { isDesiredRunning } from "../tasks.ts"
import { copies_max } from "./records.ts"

/** How long a silent node can delay a start. */
const survey_ms_max = seconds(5)

/** Opens a survey for each new task with host folders, closes it, and records where the task has come to run. */
export class FolderSurveyor implements ControlLoop {
  readonly name = "survey folders"
  /** No node answers in a dry run. */
  readonly #isPreview: boolean
  /** The deadlines of open surveys by task, the earliest first. */
  readonly #open = new Map<string, Instant>()

  constructor(isPreview = false) {
    this.#isPreview = isPreview
  }

  nextWake(): Instant | undefined {
    return this.#open.values().next().value
  }

  *turn({ tx, now, first, changes }: CycleInput): Work<void> {
    if (!policyOf(tx).knowsVolumes) return
    const due = new Set<string>()
    const note = (task: Task): unknown => (task.Folders || foldersOfTask(tx, task).length > 0) && due.add(task.ID)
    if (first) yield* scan(tx.all("tasks"), note)
    yield* scan(changes, ({ table, before, after }) => {
      if (table === "tasks" && after && before?.Status.State !== "running") note(after)
    })
    yield* each(due, (id) => this.#follow(tx, now, tx.get("tasks", id)))

    yield* each([...this.#open], ([id, deadline]) => {
      const task = tx.get("tasks", id)
      if (task && isBeingSurveyed(task) && now < deadline && !haveAllAnswered(tx, task)) return
      this.#open.delete(id)
      if (task?.Folders) tx.update("tasks", { ...task, Folders: { Answers: task.Folders.Answers } })
    })
  }

  #follow(tx: Transaction, now: Instant, task: Task | undefined): void {
    // A service has no room for a record of each replica in a large cluster.
    if (task === undefined || !isDesiredRunning(task) || (task.Slot ?? 0) > copies_max) return
    if (task.Status.State === "running") {
      recordHome(tx, task)
      return
    }

    const Answers = Object.fromEntries(foldersOfTask(tx, task).map(({ folder }) => [folder, {}]))
    const asking: Task = { ...task, Folders: { Answers, IsOpen: true } }
    const hasUse = runsAlone(mountingSpec(tx, task)) || folderHomeOf(tx, task) !== undefined
    const opens = task.Folders === undefined && hasUse && isBeingSurveyed(asking) && !this.#isPreview
    if (opens) tx.update("tasks", asking)
    if ((opens || task.Folders?.IsOpen) && !this.#open.has(task.ID)) this.#open.set(task.ID, now + survey_ms_max)
  }
}

function recordHome(tx: Transaction, task: Task): void {
  const { Folders, ...settled } = task
  const { ServiceID, NodeID = "", Slot = 0 } = task
  const service = tx.get("services", ServiceID)
  const before = folderHomeOf(tx, task)
  if (Folders) tx.update("tasks", settled)
  if (service === undefined || service.JobStatus || (Folders === undefined && before?.Node === NodeID)) return

  const home = homeAfterStart(tx, task, NodeID)
  if (JSON.stringify(home) !== JSON.stringify(before))
    tx.update("services", { ...service, FolderHomes: { ...service.FolderHomes, [Slot]: home } })
}

const haveAllAnswered = (reader: Reader, task: Task): boolean =>
  [...reader.all("nodes")].every(({ ID, Status }) => Status.State === "down" || ordersOf(reader, task, ID).length === 0)

function ordersOf(reader: Reader, { ID: id, Folders }: Task, nodeId: string): ReadonlyArray<VolumeOrder> {
  if (!supports(reader.get("nodes", nodeId), "folders")) return []
  return Object.entries(Folders?.Answers ?? {}).flatMap(([name, answers]) =>
    answers[nodeId] ? [] : { type: "look", name, id, repeats: false },
  )
}

/** They stand until the task has a node, so a node that joins or returns meanwhile answers too. */
export const folderOrders = (reader: Reader, nodeId: string): ReadonlyArray<VolumeOrder> =>
  reader.find("tasks", "state", "surveying").flatMap((task) => ordersOf(reader, task, nodeId))

export function isFolderAnswer(reader: Reader, nodeId: string, { name, id }: VolumeReport): boolean {
  const task = reader.get("tasks", id)
  return task !== undefined && ordersOf(reader, task, nodeId).some((order) => order.name === name)
}

export function applyFolderReport(tx: Transaction, nodeId: string, report: VolumeReport): void {
  const task = tx.get("tasks", report.id)
  if (task?.Folders === undefined || !isFolderAnswer(tx, nodeId, report)) return
  const { Answers } = task.Folders
  const ofPath = { ...Answers[report.name], [nodeId]: folderStateOf(report.state, report.isEmpty) }
  tx.update("tasks", { ...task, Folders: { ...task.Folders, Answers: { ...Answers, [report.name]: ofPath } } })
}

export function folderStateOf(state: VolumeReport["state"], isEmpty = false): FolderState {
  if (state === "plain") return isEmpty ? "empty" : "filled"
  return state === "absent" ? "missing" : "unknown"
}
