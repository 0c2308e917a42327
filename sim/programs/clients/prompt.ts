import type { Process, Run } from "../../docker/kernel/process.ts"
import { Terminal } from "../../docker/kernel/terminal.ts"
import { fail } from "../tools/tool.ts"

export const isTerminal = (process: Process, fd: number): boolean => process.descriptors.get(fd) instanceof Terminal

/** The next line of standard input, after a prompt if somebody types. Undefined: the input has ended, or says to quit. */
export function* readCommand(process: Process, prompt: string): Run<string | undefined> {
  if (isTerminal(process, 0)) yield* process.write(prompt)
  const line = yield* process.readLine()
  yield* process.step(100)
  return !line || /^\s*(exit|quit|\\q)(\(\))?;?\s*$/i.test(line) ? undefined : line.replace(/^\xef\xbb\xbf|\r?\n$/g, "")
}

export function* readPassword(process: Process, prompt: string): Run<string> {
  const { terminal } = process
  if (terminal) terminal.echo = false
  const password = yield* readCommand(process, prompt)
  if (terminal) terminal.echo = true
  terminal?.write("\n")
  return password ?? ""
}

/** Something listens, of which no more is known: enough for a health check. */
export const unknownServer = (process: Process): Run<number> =>
  fail(process, `${process.name}: connected; what this server answers is not simulated`, 0)
