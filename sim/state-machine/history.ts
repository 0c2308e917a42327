import type { CallOutcome } from "../../raft/machine/client.ts"
import { type AnyMachine, isQuery } from "../../raft/machine/definition.ts"
import { freezeState } from "../../raft/machine/json.ts"
import { type Call, type CallResult, copyCall, perform } from "../../raft/machine/perform.ts"
import type { HistoryVerdict } from "../chaos/raft/check-history.ts"
import { checkLinearizable, type Model } from "../chaos/raft/linearizability.ts"
import { drawTimeline } from "../chaos/timeline.ts"

/** One call as its client saw it. Without an end its outcome is unknown. */
interface Operation {
  readonly client: string
  readonly what: Call
  readonly call: number
  end: number | undefined
  result: CallResult | undefined
}

/** How many calls a timeline shows before the impossible ones. */
const context_max = 6

/** A query that the simulation adds to every machine, so that its last reads see the whole state. */
export const wholeState = "(the whole state)"

export function describeCall([name, ...args]: Call): string {
  return name === wholeState ? "the whole state" : `${name}(${JSON.stringify(args).slice(1, -1)})`
}

export function describeResult(result: CallResult | undefined): string {
  if (result === undefined) return "?"
  return result.ok ? (JSON.stringify(result.value) ?? "nothing") : `throws ${JSON.stringify(result.message)}`
}

/** What the clients saw, checked against the machine itself running alone. */
export class CallHistory {
  readonly #machine: AnyMachine
  readonly #operations = new Set<Operation>()
  #order = 0

  constructor(machine: AnyMachine) {
    this.#machine = machine
  }

  /** Records the start of a call, and returns the function that records its end. */
  begin(client: string, what: Call): (outcome: CallOutcome) => void {
    const operation: Operation = { client, what, call: ++this.#order, end: undefined, result: undefined }
    this.#operations.add(operation)
    return (outcome) => {
      // The client was promised that the call had no effect, so the results must be explained without it.
      if (outcome.type === "not applied") this.#operations.delete(operation)
      if (outcome.type !== "result") return
      operation.end = ++this.#order
      operation.result = outcome.result
    }
  }

  check(): HistoryVerdict {
    const verdict = checkLinearizable(this.#model(), [...this.#operations])
    if (verdict.outcome !== "not linearizable") return { undecided: verdict.outcome === "undecided" ? 1 : 0 }
    const rows = [...verdict.order.slice(-context_max), ...verdict.stuck].map((operation) => ({
      client: operation.client,
      text: `${describeCall(operation.what)} -> ${describeResult(operation.result)}`,
      call: operation.call,
      end: operation.end,
      isSuspect: operation.end !== undefined && verdict.stuck.includes(operation),
    }))
    return {
      undecided: 0,
      violation: `no order of the calls explains all results\n  ${drawTimeline(rows).join("\n  ")}`,
    }
  }

  /**
   * The machine as a model for the checker. The state is wrapped, since the checker takes undefined for "impossible".
   */
  #model(): Model<{ readonly state: unknown }, Operation> {
    const machine = this.#machine
    return {
      initial: { state: freezeState(machine.initial) },
      key: ({ state }) => JSON.stringify(state),
      isReadOnly: ({ what, result }) => isQuery(machine, what[0]) || result?.ok === false,
      step({ state }, { what, result }) {
        const expected = perform(machine, state, copyCall(what))
        const fits = result === undefined || JSON.stringify(result) === JSON.stringify(expected.result)
        return fits ? { state: expected.state } : undefined
      },
    }
  }
}
