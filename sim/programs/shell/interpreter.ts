import type { AndOr, CompoundList, PipelineNode, Redirection } from "unbash"
import type { Process, Run } from "../../docker/kernel/process.ts"
import type { ExpansionScope } from "./expansion.ts"
import type { ShellFunction, ShellState } from "./state.ts"

/** The part of a shell that its commands call, for example to run the commands nested in them. */
export interface Interpreter extends ShellState, ExpansionScope {
  positional: ReadonlyArray<string>
  /** Whether it has work left after its last command, and so cannot `exec` that command. */
  readonly staysToEnd: boolean
  /** The exit code of the last command substitution in the present command. */
  readonly substituted: number
  /** `final`: it is the shell's last command. */
  command(node: PipelineNode | AndOr | CompoundList, final?: boolean): Run<void>
  list(node: CompoundList, final?: boolean): Run<void>
  /** Runs a condition, as of `if`. Its failure triggers neither `set -e` nor the ERR trap. */
  condition(run: () => Run<void>): Run<boolean>
  /** Records the exit codes of a pipeline. Outside conditions, a failure runs the ERR trap and ends a script with -e. */
  check(statuses?: ReadonlyArray<number>): Run<void>
  /** A copy of this shell in a process of its own. */
  subshell(run: (shell: Interpreter) => Run<void>): Process
  /** Commands in parentheses: a copy of this shell runs them. */
  runSubshell(body: CompoundList): Run<void>
  /** Runs a program; with `replace`, as `exec` does. */
  run(words: ReadonlyArray<string>, env?: ReadonlyMap<string, string>, replace?: boolean): Run<void>
  callFunction(called: ShellFunction, args: ReadonlyArray<string>): Run<void>
  /** Looks up a builtin, such as `cd`. */
  builtin(name: string): ((args: ReadonlyArray<string>) => Run<number>) | undefined
  /** Runs a command with local variables. If it exits the shell, they are not restored, so that an EXIT trap sees them. */
  restoring(run: () => Run<void>, restore: () => void): Run<void>
  /** Runs a command with redirections. With `stay` they outlast it, as after `exec >log`. */
  redirected(redirects: ReadonlyArray<Redirection>, run: () => Run<void>, stay?: boolean): Run<void>
  /** Writes an error message, prefixed with the shell's name. */
  complain(message: string, builtin?: string): Run<void>
}
