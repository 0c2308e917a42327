import { parse } from "unbash"
import { userName } from "../../docker/files/users.ts"
import type { Run } from "../../docker/kernel/process.ts"
import { signals } from "../../docker/kernel/signals.ts"
import { Exit, LoopExit, Return, ShellError } from "./control.ts"
import type { Shell } from "./shell.ts"

/** What the parser says of a command that goes on in the next line. */
const unfinished = /unterminated|to close|expected command|expected word|end of/

/** Reads commands from standard input and runs each when it is whole. With a terminal it prompts, and an error is not its end. */
export function* interactive(shell: Shell, prompts: boolean): Run<number> {
  const { process } = shell
  shell.interactive = prompts
  if (prompts) {
    for (const signal of [signals.INT, signals.QUIT, signals.TERM, signals.TSTP]) process.handlers.set(signal, "catch")
    if (process.terminal) process.terminal.foreground = process.group
  }
  for (;;) {
    if (prompts) yield* process.write(promptOf(shell), 2)
    const text = yield* command(shell, prompts)
    if (text === undefined) continue
    if (text === "") break
    try {
      yield* shell.evaluate(text)
    } catch (error) {
      if (error instanceof ShellError) {
        yield* shell.complain(error.message)
        shell.status = error.exitCode
        if (!prompts) break
      } else if (error instanceof Exit && !(error instanceof Return)) {
        shell.status = error.exitCode
        break
      } else if (!(error instanceof LoopExit || error instanceof Return)) throw error
    }
  }
  return yield* shell.main("")
}

/** A whole command; "" at the end of the input, undefined when it was broken off. */
function* command({ process }: Shell, prompts: boolean): Run<string | undefined> {
  let text = ""
  for (;;) {
    const line = yield* process.readLine()
    if (line === undefined) {
      process.pending.length = 0
      yield* process.write("\n", 2)
      return undefined
    }
    text += line
    const { errors = [] } = parse(text)
    if (line === "" || !(errors.some(({ message }) => unfinished.test(message)) || /(^|[^\\])(\\\\)*\\\n$/.test(text)))
      return text
    if (prompts) yield* process.write("> ", 2)
  }
}

function promptOf(shell: Shell): string {
  const { process } = shell
  const given = shell.get("PS1")
  const sign = process.user.uid === 0 ? "#" : "$"
  const home = shell.get("HOME")
  const directory =
    home && home !== "/" && process.directory.startsWith(home)
      ? `~${process.directory.slice(home.length)}`
      : process.directory
  const [user, host] = [userName(process.files, process.user.uid), process.kernel.hostname]
  if (given === undefined) return shell.bash ? `${user}@${host}:${directory}${sign} ` : `${directory} ${sign} `
  return given.replace(/\\([uhHwW$n])/g, (_, letter: string) => {
    const parts: Readonly<Record<string, string>> = {
      u: user,
      h: host,
      H: host,
      w: directory,
      W: directory.replace(/^.*\/(?=.)/, ""),
      $: sign,
      n: "\n",
    }
    return parts[letter] ?? ""
  })
}
