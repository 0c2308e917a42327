import { type ShownEvent, sentence } from "../../nodes/protocol/history.ts"
import * as api from "../api/index.ts"
import type { Engine } from "../engine-client.ts"
import { CliError, isUnknownRoute } from "../errors.ts"
import { isOver } from "../tasks/task-states.ts"
import type { Service, Task } from "../types.ts"

/** How many tasks are named for one kind of failure. With a hundred replicas, the others would only repeat it. */
const tasksPerCause_max = 3

/** Follows the cluster's history while a command waits for a service, to report what goes wrong as it happens. */
export class CauseFeed {
  readonly #engine: Engine
  /** When the awaited change was made, by the managers' clock. */
  #since: string | undefined
  /** What the service's tasks looked like when the history was last read. */
  #seen = ""
  #isSupported = true
  /** The tasks that were named for each kind of failure. */
  readonly #reported = new Map<string, Set<string>>()
  /** The latest cause, as a sentence. */
  latest: string | undefined

  constructor(engine: Engine) {
    this.#engine = engine
  }

  /** Returns the new causes. `tasks` are those with the service's current spec. */
  async read(service: Service, tasks: ReadonlyArray<Task>): Promise<ReadonlyArray<ShownEvent>> {
    this.#since ??= service.UpdateStatus?.StartedAt ?? service.UpdatedAt
    // Read the history only if the tasks show new trouble, so that most deploys need no further request.
    const state = troubleIn(service, tasks)
    if (!this.#isSupported || state === this.#seen) return []
    const events = await this.#events(service.ID, this.#since)
    if (events === undefined) return []
    this.#seen = state
    const failures = events.filter(({ Level }) => Level === "warning")
    const last = failures.at(-1)
    if (last) this.latest = sentence(last)
    return failures.filter((event) => this.#isNew(event))
  }

  /** The service's events, or undefined if the cluster does not report them. The wait then continues without causes. */
  async #events(service: string, since: string): Promise<ReadonlyArray<ShownEvent> | undefined> {
    try {
      const query = { service, since: (Date.parse(since) / 1_000).toFixed(3) }
      return (await api.listHistory(this.#engine, { query })).Events
    } catch (error) {
      if (!(error instanceof CliError)) throw error
      if (isUnknownRoute(error)) this.#isSupported = false
      return undefined
    }
  }

  #isNew(event: ShownEvent): boolean {
    const { Kind, Task = event.What, Cause } = event
    const key = `${Kind} ${Cause?.Type} ${Cause?.ExitCode}`
    const named = this.#reported.get(key) ?? new Set()
    if (named.has(Task) || named.size >= tasksPerCause_max) return false
    this.#reported.set(key, named.add(Task))
    return true
  }
}

/** A text that changes whenever a task is given up or an update fails. Empty while nothing has gone wrong. */
function troubleIn({ UpdateStatus }: Service, tasks: ReadonlyArray<Task>): string {
  // A task that waits in "ready" counts as trouble too: it replaces another one, which the cluster may not have kept.
  const replaced = tasks.filter(({ DesiredState }) => isOver(DesiredState) && DesiredState !== "complete")
  const waiting = UpdateStatus ? [] : tasks.filter(({ DesiredState }) => DesiredState === "ready")
  const state = UpdateStatus?.State ?? ""
  const failedState = /paused|rollback/.test(state) ? [state] : []
  return [...failedState, ...[...replaced, ...waiting].map(({ ID }) => ID)].join(" ")
}
