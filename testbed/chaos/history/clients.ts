import { appendFileSync } from "node:fs"
import { Agent } from "node:http"
import { join } from "node:path"
import { setTimeout as pause } from "node:timers/promises"
import type { Random } from "../../../core/random.ts"
import type { LiveCluster } from "../../cluster.ts"
import { eventually } from "../../eventually.ts"
import { judge, type Request } from "./judge.ts"
import { type Caller, SharedObject } from "./shared-object.ts"

/** The names of shared objects begin with this. */
export const sharedPrefix = "shared-"

/** Clients for each object that is in use. */
const clientsPerObject = 4

/** An object that is used up gets its last read after this time, so that later faults can still lose its writes. */
const rest_ms = 10_000

export interface ClientsOptions {
  readonly cluster: LiveCluster
  readonly count: number
  /** Calls in a second, of all clients together, at most. */
  readonly rate: number
  readonly random: Random
  readonly signal: AbortSignal
  readonly found: (finding: string) => void
}

/** Clients of all managers that share a few objects. Each object's history is judged by itself, since they are independent. */
export class Clients {
  readonly counts = { objects: 0, reads: 0, writes: 0, refusedWrites: 0, unknownWrites: 0, unansweredReads: 0 }
  readonly #options: ClientsOptions
  readonly #agent = new Agent({ keepAlive: true })
  readonly #inUse = new Map<number, SharedObject>()
  readonly #unsaved = new Set<SharedObject>()
  readonly #judging: Array<Promise<void>> = []

  constructor(options: ClientsOptions) {
    this.#options = options
  }

  /** Calls until the signal comes. Resolves when every call is judged. */
  async run(): Promise<void> {
    const { cluster, count, random } = this.#options
    const clients = Array.from({ length: count }, (_, index) => {
      const caller = this.#caller(`client ${index + 1}`, index)
      // Writers hang at a manager that is cut off, which is just where reads could be stale.
      const onlyReads = index >= cluster.managers.length && index < 2 * cluster.managers.length
      return this.#keepCalling(caller, onlyReads, random.fork(caller.name))
    })
    await Promise.all(clients)

    for (const object of this.#inUse.values()) this.#retire(object)
    await Promise.all(this.#judging)
    this.#agent.destroy()
  }

  /** Completes the history's file, for a run that is broken off. */
  saveUnjudged(): void {
    for (const object of this.#unsaved) this.#save(object)
  }

  #caller(name: string, index: number): Caller {
    const { managers } = this.#options.cluster
    const manager = managers[index % managers.length]
    if (!manager) throw new Error("the cluster has no managers")
    return { name, manager, agent: this.#agent }
  }

  async #keepCalling(caller: Caller, onlyReads: boolean, random: Random): Promise<void> {
    const { count, rate, signal } = this.#options
    let wasAnswered = false
    while (!signal.aborted) {
      const object = this.#objectAt(random.int(Math.ceil(count / clientsPerObject)))
      // Writes to a manager that is away would only add unknown outcomes.
      const request: Request = onlyReads || !wasAnswered ? { type: "read" } : drawRequest(object, random)
      const { call, end } = await object.perform(caller, request)
      wasAnswered = end !== undefined
      const wait_ms = call + (wasAnswered ? (2_000 * count * random.next()) / rate : 300) - performance.now()
      if (wait_ms >= 1) await pause(wait_ms)
    }
  }

  #objectAt(place: number): SharedObject {
    const present = this.#inUse.get(place)
    if (present && !present.isUsedUp) return present
    if (present) this.#retire(present)
    const next = new SharedObject(`${sharedPrefix}${++this.counts.objects}`)
    this.#inUse.set(place, next)
    this.#unsaved.add(next)
    return next
  }

  #retire(object: SharedObject): void {
    const { name } = object
    this.#judging.push(this.#finish(object).catch((error) => this.#options.found(`${name}: ${error}`)))
  }

  async #finish(object: SharedObject): Promise<void> {
    await pause(rest_ms, undefined, { signal: this.#options.signal }).catch(() => {})
    await object.settled()
    try {
      let tries = this.counts.objects
      const last = await eventually("a manager answers a read", async () => {
        const caller = this.#caller("the last client", tries++)
        return (await object.perform(caller, { type: "read" })).end !== undefined && caller
      })
      await object.perform(last, { type: "delete" })
    } finally {
      this.#save(object)
      this.#judge(object)
    }
  }

  #save(object: SharedObject): void {
    if (!this.#unsaved.delete(object)) return
    const lines = object.calls.map((call) => `${JSON.stringify({ object: object.name, ...call })}\n`)
    appendFileSync(join(this.#options.cluster.folder, "history.jsonl"), lines.join(""))
  }

  #judge({ name, calls }: SharedObject): void {
    for (const { request, end, result } of calls) {
      if (request.type === "read") this.counts[end === undefined ? "unansweredReads" : "reads"]++
      else if (end === undefined) this.counts.unknownWrites++
      else this.counts[result === "ok" ? "writes" : "refusedWrites"]++
    }

    const finding = judge(calls)
    if (finding !== undefined) this.#options.found(`${name}: ${finding}`)
  }
}

function drawRequest(object: SharedObject, random: Random): Request {
  const draw = random.next()
  if (draw < 0.4) return { type: "read" }
  if (draw < 0.48) return { type: "delete" }
  if (draw < 0.68 || object.lastRead === undefined) return { type: "create", value: object.newValue() }
  return { type: "compare-and-set", ...object.lastRead, value: object.newValue() }
}
