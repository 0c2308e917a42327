// What the clients of a user's workload have seen. A stack and an election record their calls in the same way.
import type { Millis } from "../../../core/instant.ts"
import { shown } from "../../cluster/arguments.ts"
import { ClientHistory, type Operation } from "../raft/history.ts"

/** What a client has learnt of its write. A refused write must not take effect, and an unknown one may. */
export type WriteOutcome = "acknowledged" | "refused" | "unknown"

export const writeOutcomes: ReadonlyArray<WriteOutcome> = ["acknowledged", "refused", "unknown"]

/** The values that a list returns. A number and its text, such as 7 and "7", are the same value. */
export type ListedValues = ReadonlyArray<number | string> | ReadonlySet<number | string>

type Request = { readonly type: "add"; readonly value: string } | { readonly type: "list" }

/** The definite answer to a call. A call without one has an unknown outcome. */
export interface Answer {
  /** The task or node that has answered. */
  readonly by: string
  readonly at_ms: Millis
  readonly isRefusal: boolean
  /** The values of a list. Empty for an add. */
  readonly values: ReadonlySet<string>
}

export type Call = Operation<Request, Answer>

/** A call with a definite answer. */
export type AnsweredCall = Call & { readonly end: number; readonly result: Answer }

export const isAnswered = (call: Call): call is AnsweredCall => call.end !== undefined

/** A fault, in the words of the run's log. */
export interface NotedFault {
  readonly at_ms: Millis
  readonly words: string
  /** The position of the last call or answer before it. */
  readonly after: number
}

/** How many calls had each outcome. */
export interface CallCounts extends Readonly<Record<WriteOutcome, number>> {
  /** The lists that were answered. */
  readonly reads: number
}

const noValues: ReadonlySet<string> = new Set()

/** The calls of one run, and the faults between them. */
export class WorkloadHistory {
  readonly faults: Array<NotedFault> = []
  /** The adds that were acknowledged, by their values, in the order of their answers. */
  readonly acknowledged = new Map<string, AnsweredCall>()
  /** The values that were there before the first add, such as rows of the setup. */
  initial: ReadonlySet<string> = noValues
  /** The lists of the last round of reads that were answered. */
  lastReads: ReadonlyArray<AnsweredCall> = []
  /** Why the last call of each type has not succeeded. */
  readonly lastErrors: Partial<Record<Request["type"], string>> = {}
  readonly #history = new ClientHistory<Request, Answer>()
  readonly #clock: { readonly now: Millis }
  #lastValue = 0

  constructor(clock: { readonly now: Millis }) {
    this.#clock = clock
  }

  get calls(): ReadonlyArray<Call> {
    return this.#history.operations
  }

  get counts(): CallCounts {
    const adds = this.calls.filter(({ action }) => action.type === "add")
    const unknown = adds.filter((call) => !isAnswered(call)).length
    const acknowledged = this.acknowledged.size
    const reads = this.calls.filter((call) => call.action.type === "list" && isAnswered(call)).length
    return { acknowledged, refused: adds.length - unknown - acknowledged, unknown, reads }
  }

  /** Records the call of an add with a new value. `end` records its outcome, and why it was not acknowledged. */
  beginAdd(): { readonly value: number; end(outcome: WriteOutcome, by: string, error: string): void } {
    do this.#lastValue++
    while (this.initial.has(String(this.#lastValue)))

    const value = String(this.#lastValue)
    const place = this.#call({ type: "add", value })
    const end = (outcome: WriteOutcome, by: string, error: string): void => {
      if (outcome !== "acknowledged") this.lastErrors.add = error
      if (outcome === "unknown") return
      this.#history.end(place, { by, at_ms: this.#clock.now, isRefusal: outcome === "refused", values: noValues })
      const call = this.calls[place]
      if (outcome === "acknowledged" && call && isAnswered(call)) this.acknowledged.set(value, call)
    }
    return { value: this.#lastValue, end }
  }

  /** Records the call of a list. `end` records its result, and throws if that is no list. */
  beginList(): { end(values: unknown, by: string): void; fail(error: string): void } {
    const place = this.#call({ type: "list" })
    return {
      end: (values, by) =>
        this.#history.end(place, { by, at_ms: this.#clock.now, isRefusal: false, values: readValues(values) }),
      fail: (error) => {
        this.lastErrors.list = error
      },
    }
  }

  noteFault(words: string): void {
    this.faults.push({ at_ms: this.#clock.now, words, after: this.#history.position })
  }

  /** The values that a list lacks although they were acknowledged before it began, the oldest first. */
  missingFrom({ call, result }: AnsweredCall): ReadonlyArray<string> {
    const missing: Array<string> = []
    for (const [value, { end }] of this.acknowledged) if (end < call && !result.values.has(value)) missing.push(value)
    return missing
  }

  #call(request: Request): number {
    // A call may never end, so each has a client of its own.
    return this.#history.call(this.calls.length + 1, 1, request)
  }
}

function readValues(given: unknown): ReadonlySet<string> {
  if (!Array.isArray(given) && !(given instanceof Set))
    throw new TypeError(`expected an array of values, not ${shown(given)}`)
  return new Set(
    Array.from(given, (value: unknown) => (typeof value === "object" ? JSON.stringify(value) : String(value))),
  )
}
