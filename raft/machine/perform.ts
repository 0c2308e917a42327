import { type AnyMachine, isCommand, isQuery } from "./definition.ts"
import { copyJson, freezeState, NotJsonError } from "./json.ts"

export type Call = readonly [name: string, ...args: ReadonlyArray<unknown>]

/** What a command or query returned or threw. */
export type CallResult =
  | { readonly ok: true; readonly value?: unknown }
  /** `isDefect`: the function broke a rule of machines, and did not throw on purpose. */
  | { readonly ok: false; readonly message: string; readonly isDefect?: true }

export interface Performed {
  readonly state: unknown
  readonly result: CallResult
}

/** The call as it arrives at a member. Arguments that are undefined at its end count as left out. */
export function copyCall([name, ...args]: Call): Call {
  const given = args.slice(0, args.findLastIndex((argument) => argument !== undefined) + 1)
  return [name, ...given.map((argument, at) => copyJson(argument, `argument ${at + 1} of ${name}`))]
}

/** One call on one state, for members and for the linearizability check alike. */
export function perform(machine: AnyMachine, state: unknown, [name, ...args]: Call): Performed {
  const changes = isCommand(machine, name)
  // Not a result: members that know the command would apply it, and this one would differ from them.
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
