import { copyJson, freezeState } from "./json.ts"
import { checkOptions } from "./options.ts"

/** Commands by name. Each returns the new state and its result. A command that throws changes nothing. */
export type Commands<State> = Readonly<Record<string, (state: State, ...args: never[]) => readonly [State, unknown]>>

/** Queries by name. Each returns its result and changes nothing. */
export type Queries<State> = Readonly<Record<string, (state: State, ...args: never[]) => unknown>>

/** A replicated state machine. Its functions must be deterministic: no clock, no randomness, no I/O. */
export interface Machine<
  State,
  C extends Commands<State> = Commands<State>,
  Q extends Queries<State> = Queries<State>,
> {
  /** The state of a new group. States, arguments and results are JSON data. States are frozen. */
  readonly initial: State
  /** The calls that change the state. They go through the log. */
  readonly commands: C
  /** The calls that only read. They are linearizable, and any member answers them. */
  readonly queries: Q
}

/** A machine with any state, commands and queries. */
export interface AnyMachine {
  /** The state of a new group. */
  readonly initial: unknown
  /** The calls that change the state. */
  readonly commands: Readonly<Record<string, (state: never, ...args: never[]) => readonly [unknown, unknown]>>
  /** The calls that only read. */
  readonly queries: Readonly<Record<string, (state: never, ...args: never[]) => unknown>>
}

/** The arguments of a command or query, without the state. */
export type CallArguments<F> = F extends (state: never, ...args: infer Args) => unknown ? Args : never

type CallsIn<Functions> = {
  [Name in keyof Functions & string]: readonly [name: Name, ...args: CallArguments<Functions[Name]>]
}[keyof Functions & string]

/** A command as data: its name, then its arguments. */
export type CommandCall<M extends AnyMachine> = CallsIn<M["commands"]>

/** A command or query as data: its name, then its arguments, such as `["acquire", "ann"]`. */
export type MachineCall<M extends AnyMachine> = CommandCall<M> | CallsIn<M["queries"]>

/**
 * Defines a state machine, to be tested with `drydock/raft/simulate` and run with `drydock/raft/serve`.
 *
 * @example
 * const counter = defineMachine({
 *   initial: 0,
 *   commands: { add: (count, more: number) => [count + more, count + more] },
 *   queries: { count: (count) => count },
 * })
 */
export function defineMachine<State, C extends Commands<State>, Q extends Queries<State>>(
  definition: Machine<State, C, Q>,
): Machine<State, C, Q> {
  checkMachine("defineMachine", definition)
  checkOptions("defineMachine", definition, ["initial", "commands", "queries"])
  const initial = freezeState(copyJson(definition.initial, "initial"))
  return Object.freeze({ initial, commands: definition.commands, queries: definition.queries })
}

export function checkMachine(method: string, machine: AnyMachine): void {
  const isRecord = (value: unknown): boolean => typeof value === "object" && value !== null && !Array.isArray(value)
  if (!isRecord(machine) || !isRecord(machine.commands) || !isRecord(machine.queries)) {
    throw new TypeError(`${method} takes a machine: an object with initial, commands and queries`)
  }
  for (const [name, run] of [...Object.entries(machine.commands), ...Object.entries(machine.queries)]) {
    if (typeof run !== "function") throw new TypeError(`${name} must be a function that takes the state`)
    if (run.constructor.name === "AsyncFunction")
      throw new TypeError(`${name} must not be async: a machine does no I/O`)
    if (name === "then") throw new TypeError("no command or query can be named then: await would call it")
    if (isCommand(machine, name) && isQuery(machine, name)) throw new TypeError(`${name} is both a command and a query`)
  }
}

export const isCommand = (machine: AnyMachine, name: string): boolean => Object.hasOwn(machine.commands, name)

export const isQuery = (machine: AnyMachine, name: string): boolean => Object.hasOwn(machine.queries, name)
