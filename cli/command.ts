import type { FlagTable, FlagValues } from "./args/flag.ts"
import type { Cli } from "./cli.ts"

/** Number of arguments of a command. Without `max` it is unlimited. */
export interface Arity {
  readonly min: number
  readonly max?: number
}

export const noArgs: Arity = { min: 0, max: 0 }
export const exactly = (count: number): Arity => ({ min: count, max: count })
export const atLeast = (min: number): Arity => ({ min })

/** A command's typed options and arguments. `changed` has the names of the options that were given. */
export interface Input<F extends FlagTable> {
  readonly flags: FlagValues<F>
  readonly changed: ReadonlySet<string>
  readonly args: ReadonlyArray<string>
  /** Set if `--` has ended the options. */
  readonly hasDashes?: true
}

/**
 * Definition of a command. `usage` follows its name in the help text. With `interspersed: false`, the first argument
 * ends the options.
 */
export interface Command<F extends FlagTable = FlagTable> {
  readonly usage: string
  readonly arity: Arity
  /** Hints for unknown shorthand flags, by letter. They cover flags that a similar command has and this one lacks. */
  readonly flagHints?: Readonly<Record<string, string>>
  readonly flags: F
  readonly examples?: ReadonlyArray<readonly [command: string, meaning: string]>
  readonly interspersed?: boolean
  run(cli: Cli, input: Input<F>): Promise<void>
}

/** Defines a command, inferring the types of its options. */
export const command = <const F extends FlagTable>(declared: Command<F>): Command<F> => declared
