import { type AnyMachine, isCommand, isQuery } from "./definition.ts"
import { copyJson, freezeState, NotJsonError } from "./json.ts"

export type Call = readonly [name: string, ...args: ReadonlyArray<unknown>]

/** What a command or query returned or threw. */
export type CallResult =
  | { readonly ok: true; readonly value?: unknown }
  /** The function threw. `isDefect` means that it broke a rule of state machines, and did not throw on purpose. */
  | { readonly ok: false; readonly message: string; readonly isDefect?: true }

export interface Performed {
  readonly state: unknown
  readonly result: CallResult
}

/** Copies a call as it would arrive at a member. Trailing undefined arguments count as omitted. */
export function copyCall([name, ...args]: Call): Call {
  const given = args.slice(0, args.findLastIndex((argument) => argument !== undefined) + 1)
  return [name, ...given.map((argument, at) => copyJson(argument, `argument ${at + 1} of ${name}`))]
}

/** Runs one command or query on a state. Members and the linearizability check both use it. */
export function perform(machine: AnyMachine, state: unknown, [name, ...args]: Call): Performed {
  const changes = isCommand(machine, name)
  // Throw instead of returning a failure: members that know the command would apply it, and this one would diverge.
  if (!changes && !isQuery(machine, name)) throw new Error(`this version of the machine has no command ${name}`)
  const run = (changes ? machine.commands : machine.queries)[name] as (...all: Array<unknown>) => unknown
  try {
    const returned = run(state, ...args)
    if (!changes) return { state, result: success(returned) }
    if (!Array.isArray(returned) || returned.length !== 2) return defect(state, `${name} must return [state, result]`)
    return { state: freezeState(returned[0]), result: success(returned[1]) }
  } catch (error) {
    if (error instanceof NotJsonError) return defect(state, `after ${name}, ${error.message}`)
    const message = error instanceof Error ? error.message : String(error)
    if (writeToFrozen.test(message)) return defect(state, `${name} must not change the state in place (${message})`)
    return { state, result: { ok: false, message } }
  }
}

const writeToFrozen = /^Cannot (assign to read only|add|delete|define|redefine) property/

const success = (value: unknown): CallResult =>
  value === undefined ? { ok: true } : { ok: true, value: copyJson(value, "the result") }

const defect = (state: unknown, message: string): Performed => ({
  state,
  result: { ok: false, message, isDefect: true },
})
