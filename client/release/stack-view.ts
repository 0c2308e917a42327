import { type Look, withoutEarlierRollback } from "../../nodes/manager/stacks/judge.ts"
import type { Subject } from "../../nodes/manager/stacks/verdicts.ts"
import type { ReleasedService } from "../../nodes/protocol/release.ts"
import { isNodeDown } from "../../scheduler/condition/in-store.ts"
import { specDigest } from "../../scheduler/spec-diff.ts"
import * as api from "../api/index.ts"
import { isNotFound } from "../errors.ts"
import type { Node, Service, Task } from "../types.ts"
import type { ReleaseCaller } from "./deadline.ts"
import { stackFilter } from "./namespace.ts"

export interface ViewedService extends Subject<Task> {
  readonly service: Service
}

/** The services of a release with their tasks, as the Engine API shows them. */
export class StackView {
  nodes: ReadonlyArray<Node> = []
  /** The services by ID, without those that were removed. */
  readonly services = new Map<string, ViewedService>()
  readonly #caller: ReleaseCaller
  readonly #stack: string
  #index: number | undefined
  /** How far the cluster's clock is ahead of the client's, at least. */
  #ahead_ms = Number.NEGATIVE_INFINITY
  /**
   * How far the clock of the manager that answers is ahead of the client's. In a quiet stack, no timestamp shows how
   * old its tasks are.
   */
  #managerAhead_ms: number | undefined

  constructor(caller: ReleaseCaller, stack: string) {
    this.#caller = caller
    this.#stack = stack
  }

  /** Reads the stack again with three requests, or with none if the cluster's log still has the same `index`. */
  async refresh(released: ReadonlyArray<ReleasedService>, index: number | undefined): Promise<Look> {
    const caller = this.#caller
    this.#managerAhead_ms ??= (Date.parse((await api.getInfo(caller.engine)).SystemTime ?? "") || 0) - caller.now()
    if (index === undefined || index !== this.#index) await this.#read(released)
    this.#index = index

    const now = caller.now()
    const nodes = new Map(this.nodes.map((node) => [node.ID, node]))
    return {
      now,
      clusterNow: now + this.#ahead_ms,
      managerNow: now + this.#managerAhead_ms,
      isDown: (id) => isNodeDown(nodes.get(id)),
      nodeOf: (id) => nodes.get(id),
    }
  }

  async #read(released: ReadonlyArray<ReleasedService>): Promise<void> {
    const { engine } = this.#caller
    const ofStack = stackFilter(this.#stack)
    this.nodes = await api.listNodes(engine)
    const all = await api.listTasks(engine, { filters: [["_up-to-date", "true"], ofStack] })
    // Services are read after the tasks: if a spec is still the release's, the tasks were compared with that spec.
    const listed = await api.listServices(engine, { filters: [ofStack] })

    const now = this.#caller.now()
    for (const { UpdatedAt } of [...listed, ...all])
      if (Date.parse(UpdatedAt) - now > this.#ahead_ms) this.#ahead_ms = Date.parse(UpdatedAt) - now

    this.services.clear()
    for (const { ID, Digest } of released) {
      const service =
        listed.find((candidate) => candidate.ID === ID) ??
        (await api.inspectService(engine, ID, { query: { insertDefaults: false } }).catch(unlessNotFound))
      if (service === undefined) continue

      const run = service.JobStatus?.JobIteration.Index
      const tasks = all.filter(({ ServiceID, JobIteration }) => ServiceID === ID && JobIteration?.Index === run)
      const isAsReleased = specDigest(service.Spec) === Digest
      this.services.set(ID, { service: isAsReleased ? withoutEarlierRollback(service) : service, tasks, isAsReleased })
    }
  }
}

export function unlessNotFound(error: unknown): undefined {
  if (!isNotFound(error)) throw error
}
