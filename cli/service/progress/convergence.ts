import type { Node, Service, Task } from "../../../client/types.ts"
import { hasTriggers } from "../../../core/model/labels/values/triggers.ts"
import { GlobalJobUpdater, ReplicatedJobUpdater } from "./jobs.ts"
import type { Line } from "./line.ts"
import type { Updater } from "./updater.ts"
import { GlobalUpdater, ReplicatedUpdater } from "./updater.ts"

/** Result of one observation. With an outcome, waiting is over. */
export interface ProgressUpdate {
  readonly lines: ReadonlyArray<Line>
  readonly outcome?: { readonly error?: string }
}

const defaultMonitorMs = 5000

/**
 * Decides when a service has converged, after docker/cli command/service/progress. It is given the service and its
 * up-to-date tasks repeatedly, and returns progress lines and finally the outcome. All desired tasks must be running,
 * and keep running while the update is monitored. A job is done when it is complete. Times are in milliseconds.
 */
export class Convergence {
  readonly #name: string
  #updater: Updater | undefined
  #converged = false
  #convergedAt: number | undefined
  #monitorMs = defaultMonitorMs
  #rollback = false
  #lastWord: Line | undefined

  constructor(name: string) {
    this.#name = name
  }

  get converged(): boolean {
    return this.#converged
  }

  /** The first step of an observation: reads the service's own update status. */
  seeService(service: Service, now: number): ProgressUpdate {
    if (hasTriggers(service.Spec)) return { lines: [], outcome: {} }
    const monitor = service.Spec.UpdateConfig?.Monitor ?? 0
    if (monitor !== 0) this.#monitorMs = monitor / 1e6
    this.#updater ??= updaterFor(service)
    if (this.#updater === undefined) return { lines: [], outcome: { error: "unrecognized service mode" } }
    const { lines, outcome } = this.#seeUpdateStatus(service)
    if (outcome !== undefined) return { lines, outcome }
    if (!this.#converged || this.#convergedAt === undefined || now - this.#convergedAt < this.#monitorMs)
      return { lines }
    if (awaitsNodes(service, this.#monitorMs)) return { lines }
    const verified: Line = { id: "verify", text: `Service ${this.#name} converged` }
    return { lines: [...lines, verified, ...(this.#lastWord === undefined ? [] : [this.#lastWord])], outcome: {} }
  }

  /** The second step of an observation: reads the tasks that have the current spec, and the nodes. */
  seeTasks(service: Service, tasks: ReadonlyArray<Task>, nodes: ReadonlyArray<Node>, now: number): ProgressUpdate {
    const activeNodes = new Set(nodes.filter((node) => node.Status.State !== "down").map((node) => node.ID))
    const progress = this.#updater?.update({ service, tasks, activeNodes, rollback: this.#rollback })
    if (progress === undefined) return { lines: [] }
    this.#converged = progress.converged
    if (!progress.converged) {
      const failed = this.#convergedAt !== undefined
      this.#convergedAt = undefined
      return { lines: failed ? [...progress.lines, { id: "verify", text: "Detected task failure" }] : progress.lines }
    }
    if (service.JobStatus !== undefined) {
      return { lines: [...progress.lines, { id: "", text: "job complete", final: true }], outcome: {} }
    }
    this.#convergedAt ??= now
    const left = this.#monitorMs - (now - this.#convergedAt)
    if (left < 0) return { lines: progress.lines }
    const text = `Waiting ${Math.max(1, Math.ceil(left / 1000))} seconds to verify that tasks are stable...`
    return { lines: [...progress.lines, { id: "verify", text }] }
  }

  #seeUpdateStatus(service: Service): ProgressUpdate {
    const message = service.UpdateStatus?.Message ?? ""
    switch (service.UpdateStatus?.State) {
      case "updating":
        this.#rollback = false
        return { lines: [] }
      case "completed":
        return this.#converged ? { lines: [] } : { lines: [], outcome: {} }
      case "paused":
        return { lines: [], outcome: { error: `service update paused: ${message}` } }
      case "rollback_paused":
        return { lines: [], outcome: { error: `service rollback paused: ${message}` } }
      case "rollback_started": {
        const isNew = !this.#rollback && message !== ""
        this.#rollback = true
        return { lines: isNew ? [{ id: "rollback", text: message }] : [] }
      }
      case "rollback_completed":
        if (!this.#converged) this.#lastWord = { id: "rollback", text: message, final: true }
        this.#rollback = true
        return { lines: [] }
      case undefined:
        return { lines: [] }
    }
  }
}

/**
 * Whether to keep waiting for the managers to end an update, which they do once the nodes have confirmed its tasks. If
 * the update's delay is as long as the monitoring period or longer, that comes too late to wait for.
 */
const awaitsNodes = ({ UpdateStatus, Spec }: Service, monitorMs: number): boolean =>
  UpdateStatus?.State === "updating" && (Spec.UpdateConfig?.Delay ?? 0) / 1e6 < monitorMs

function updaterFor(service: Service): Updater | undefined {
  const mode = service.Spec.Mode
  if (mode?.Replicated?.Replicas !== undefined) return new ReplicatedUpdater()
  if (mode?.Global) return new GlobalUpdater()
  if (mode?.ReplicatedJob) return new ReplicatedJobUpdater()
  return mode?.GlobalJob ? new GlobalJobUpdater() : undefined
}
