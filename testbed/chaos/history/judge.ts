import { checkLinearizable, type Model } from "../../../sim/chaos/raft/linearizability.ts"
import { drawTimeline } from "../../../sim/chaos/timeline.ts"

/** The state of an object that does not exist. Otherwise its state is its value, and no value is written twice. */
export const absent = "absent"

export type Request =
  | { readonly type: "read" }
  | { readonly type: "create"; readonly value: string }
  | { readonly type: "delete" }
  /** It is sent with the version that a read returned together with `expected`. */
  | { readonly type: "compare-and-set"; readonly expected: string; readonly version: number; readonly value: string }

/** One call as its client saw it. Times are milliseconds on one monotonic clock. */
export interface Call {
  readonly client: string
  readonly request: Request
  readonly call: number
  /** Undefined if the outcome is unknown: the call may have taken effect, may do so at any later time, or never. */
  readonly end: number | undefined
  /** The value of a read, "ok", "conflict" or `absent`. For an unknown outcome, the error. */
  readonly result: string
}

/** What a single server would answer, and its state afterwards. */
function perform(state: string, request: Request): readonly [result: string, state: string] {
  if (request.type === "create") return state === absent ? ["ok", request.value] : ["conflict", state]
  if (request.type === "read" || state === absent) return [state, state]
  if (request.type === "delete") return ["ok", absent]
  return state === request.expected ? ["ok", request.value] : ["conflict", state]
}

const oneObject: Model<string, Call> = {
  initial: absent,
  key: (state) => state,
  isReadOnly: ({ result }) => result !== "ok",
  step(state, { request, end, result }) {
    const [expected, next] = perform(state, request)
    return end === undefined || result === expected ? next : undefined
  },
}

/** Writes before the impossible calls that a timeline shows. */
const context_max = 3

/** Says why the calls on one object are no pass. Undefined if they are linearizable. */
export function judge(calls: ReadonlyArray<Call>, steps_max = 2_000_000): string | undefined {
  // A read without an answer has neither an effect nor a result.
  const telling = calls.filter(({ request, end }) => request.type !== "read" || end !== undefined)
  telling.sort((a, b) => a.call - b.call)
  const verdict = checkLinearizable(oneObject, telling, steps_max)
  if (verdict.outcome === "linearizable") return undefined
  if (verdict.outcome === "undecided") return `the history is still undecided after ${verdict.steps} steps`

  const writes = verdict.order.filter(({ result, end }) => result === "ok" || end === undefined)
  const impossible = verdict.stuck.filter(({ end }) => end !== undefined)
  const sources = telling.filter(
    ({ request }) => "value" in request && impossible.some(({ result }) => result === request.value),
  )
  const shown = new Set([...sources, ...writes.slice(-context_max), ...verdict.order.slice(-1), ...verdict.stuck])
  const rows = [...shown].map((call) => ({ ...call, text: describe(call), isSuspect: impossible.includes(call) }))
  return ["no order of the calls explains all results", ...drawTimeline(rows)].join("\n  ")
}

function describe({ request, call, end, result }: Call): string {
  const args = [...("expected" in request ? [request.expected] : []), ...("value" in request ? [request.value] : [])]
  return `at ${(call / 1_000).toFixed(3)} s: ${request.type}(${args.join(", ")}) -> ${end === undefined ? "?" : result}`
}
