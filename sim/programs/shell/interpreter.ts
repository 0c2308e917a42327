import type { AndOr, CompoundList, PipelineNode, Redirection } from "unbash"
import type { Process, Run } from "../../docker/kernel/process.ts"
import type { ExpansionScope } from "./expansion.ts"
import type { ShellFunction, ShellState } from "./state.ts"

/** A shell as its commands see it: what runs one kind of command has the others run by it. */
export interface Interpreter extends ShellState, ExpansionScope {
  positional: ReadonlyArray<string>
  /** Whether it has something to do after its last command, so that no program may replace it. */
  readonly staysToEnd: boolean
  /** The exit code of the last command substitution in the present command. */
  readonly substituted: number
  /** `final`: nothing comes after it. */
  command(node: PipelineNode | AndOr | CompoundList, final?: boolean): Run<void>
  list(node: CompoundList, final?: boolean): Run<void>
  /** Something whose failure is no error. */
  condition(run: () => Run<void>): Run<boolean>
  /** Records the exit codes of a pipeline. Outside conditions, a failure runs the ERR trap and ends a script with -e. */
  check(statuses?: ReadonlyArray<number>): Run<void>
  /** A copy of this shell in a process of its own. */
  subshell(run: (shell: Interpreter) => Run<void>): Process
  /** Commands in parentheses: a copy of this shell runs them. */
  runSubshell(body: CompoundList): Run<void>
  /** Runs a program; `replace`: in the place of this shell. */
  run(words: ReadonlyArray<string>, env?: ReadonlyMap<string, string>, replace?: boolean): Run<void>
  callFunction(called: ShellFunction, args: ReadonlyArray<string>): Run<void>
  /** A command that this shell does itself. */
  builtin(name: string): ((args: ReadonlyArray<string>) => Run<number>) | undefined
  /** Runs something that has variables of its own. When it ends the shell they stay: a trap of EXIT sees them. */
  restoring(run: () => Run<void>, restore: () => void): Run<void>
  /** Runs something with other descriptors; `stay`: they are kept. */
  redirected(redirects: ReadonlyArray<Redirection>, run: () => Run<void>, stay?: boolean): Run<void>
  /** Writes a message with the shell's name before it. */
  complain(message: string, builtin?: string): Run<void>
}
