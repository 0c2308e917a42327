import type { CommandNode, Pipeline } from "unbash"
import { makePipe } from "../../docker/kernel/open-file.ts"
import type { Process, Run } from "../../docker/kernel/process.ts"
import type { Interpreter } from "./interpreter.ts"
import { foreground } from "./jobs.ts"

/** Runs commands that read each other's output, or a single one, with `!` and `time` before them. */
export function* runPipeline(shell: Interpreter, { commands, operators, prefixes }: Pipeline): Run<void> {
  const { process } = shell
  const negated = prefixes.some(({ type }) => type === "Negation")
  const timed = prefixes.some(({ type }) => type === "Time")
  const begun = process.kernel.now
  const [only] = commands
  if (commands.length === 1 && only) {
    if (negated) yield* shell.condition(() => shell.command(only))
    else yield* shell.command(only)
  } else {
    shell.statuses = yield* piped(shell, commands, operators)
    if (!negated) yield* shell.check(shell.statuses)
  }
  if (negated) shell.status = shell.status === 0 ? 1 : 0
  if (!timed) return
  const seconds = (process.kernel.now - begun) / 1_000
  const text = `${Math.floor(seconds / 60)}m${(seconds % 60).toFixed(shell.bash ? 3 : 2)}s`
  yield* process.write(`real\t${text}\nuser\t0m0.00s\nsys\t0m0.00s\n`, 2)
}

function* piped(
  shell: Interpreter,
  commands: ReadonlyArray<CommandNode>,
  operators: ReadonlyArray<string>,
): Run<ReadonlyArray<number>> {
  const children: Array<Process> = []
  let input = shell.process.descriptors.get(0)?.retain()
  for (const [at, command] of commands.entries()) {
    const pipe = at < commands.length - 1 ? makePipe() : undefined
    pipe?.writer.retain()
    pipe?.reader.retain()
    const child = shell.subshell((copy) => copy.command(command, true))
    if (input) child.setDescriptor(0, input)
    if (pipe) child.setDescriptor(1, pipe.writer)
    if (pipe && operators[at] === "|&") child.setDescriptor(2, pipe.writer)
    if (shell.interactive) child.group = children[0]?.pid ?? child.pid
    children.push(child)
    pipe?.writer.release()
    input?.release()
    input = pipe?.reader
  }
  const codes = yield* foreground(shell, children)
  const failed = codes.findLast((code) => code !== 0) ?? 0
  shell.status = shell.options.has("pipefail") ? failed : (codes.at(-1) ?? 0)
  return codes
}
