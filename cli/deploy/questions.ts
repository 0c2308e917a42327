// In a terminal, the deploy asks what it would otherwise need a --path flag for.
import { createInterface } from "node:readline"
import type { Ask } from "../../client/deploy/options.ts"
import { meaningOf } from "../../client/deploy/path-error.ts"
import { linesOf } from "../../client/tasks/output.ts"
import type { Output } from "../stack/live-lines.ts"

export interface Prompt {
  readonly ask: Ask
  /** Gives the terminal back. Until then, it keeps the answers that are typed ahead. */
  close(): void
}

/** Returns a prompt, or undefined if there is no terminal. */
export function promptOn({ isTerminal, console: terminal, out }: Output): Prompt | undefined {
  if (!isTerminal || !terminal?.isTerminal) return undefined
  let lines: AsyncIterator<string> | undefined
  return {
    async ask(question, reason) {
      const { answers } = question
      lines ??= createInterface({ input: terminal.open(false) })[Symbol.asyncIterator]()
      out(linesOf([reason, ...answers.map((answer) => `  ${answer.padEnd(7)} ${meaningOf(answer, question)}`)]))
      out(`Type ${answers.join(" or ")}, or nothing to cancel: `)
      const line = await lines.next()
      return answers.find((word) => !line.done && word === line.value.trim().toLowerCase())
    },
    close() {
      lines = undefined
      terminal.close()
    },
  }
}
