import type { Agent } from "node:http"
import * as Schema from "effect/Schema"
import type { Answer } from "../../api.ts"
import type { NodeProcess } from "../../node-process.ts"
import { absent, type Call, type Request } from "./judge.ts"

const configOf = Schema.decodeUnknownSync(
  Schema.Struct({
    Version: Schema.Struct({ Index: Schema.Number }),
    Spec: Schema.Struct({ Labels: Schema.Struct({ value: Schema.String }) }),
  }),
)

/** Reads give up early, so that new ones are waiting when a paused leader goes on. Writes outlast an election. */
const timeout_ms = { read: 1_000, write: 8_000 }

/** The search grows with the length of a history, and doubles with each write of unknown outcome. */
const calls_max = 400
const unknownWrites_max = 4

export interface Caller {
  readonly name: string
  readonly manager: NodeProcess
  readonly agent: Agent
}

/** A config whose label is its value, and the record of all calls on it. */
export class SharedObject {
  readonly name: string
  readonly calls: Array<Call> = []
  /** What the latest read of any client has found. */
  lastRead: { readonly expected: string; readonly version: number } | undefined
  #values = 0
  #unknownWrites = 0
  readonly #open = new Set<Promise<Call>>()

  constructor(name: string) {
    this.name = name
  }

  /** Whether clients should go on with another object. */
  get isUsedUp(): boolean {
    return this.calls.length >= calls_max || this.#unknownWrites >= unknownWrites_max
  }

  newValue(): string {
    return `v${++this.#values}`
  }

  perform(caller: Caller, request: Request): Promise<Call> {
    const open = this.#record(caller, request).finally(() => this.#open.delete(open))
    this.#open.add(open)
    return open
  }

  /** Resolves when the calls in progress have ended. */
  async settled(): Promise<void> {
    await Promise.all(this.#open)
  }

  async #record(caller: Caller, request: Request): Promise<Call> {
    const call = performance.now()
    const client = `${caller.name} via ${caller.manager.name}`
    const place = this.calls.push({ client, request, call, end: undefined, result: "in progress" }) - 1
    const answer = await this.#send(caller, request)
    const result = this.#resultOf(request, answer)
    const recorded = {
      client,
      request,
      call,
      end: result === undefined ? undefined : performance.now(),
      result: result ?? `${answer.status} ${answer.error}`,
    }
    if (result === undefined && request.type !== "read") this.#unknownWrites++
    this.calls[place] = recorded
    return recorded
  }

  #send({ manager, agent }: Caller, request: Request): Promise<Answer> {
    const path = `/configs/${this.name}`
    if (request.type === "read") return manager.call("GET", path, { agent, timeout_ms: timeout_ms.read })
    const options = { agent, timeout_ms: timeout_ms.write }
    if (request.type === "delete") return manager.call("DELETE", path, options)
    const body = { Name: this.name, Labels: { value: request.value }, Data: "eA==" }
    const target = request.type === "create" ? "/configs/create" : `${path}/update?version=${request.version}`
    return manager.call("POST", target, { ...options, body })
  }

  /** Undefined if the outcome is unknown. */
  #resultOf(request: Request, { status, error, body }: Answer): string | undefined {
    if (status === 404) return absent
    if (status === 409 || error.includes("update out of sequence")) return "conflict"
    if (status === 0 || (status >= 500 && error !== "internal error")) return undefined
    // No request here is invalid or may hit a bug, so no order will explain this.
    if (status >= 300) return `${status} ${error}`
    if (request.type !== "read") return "ok"

    const { Version, Spec } = configOf(body)
    this.lastRead = { expected: Spec.Labels.value, version: Version.Index }
    return Spec.Labels.value
  }
}
