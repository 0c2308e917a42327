import type { ParsedScript, Statement } from "unbash"
import { ShellError } from "./control.ts"
import type { Dialect } from "./dialect.ts"

/** Refuses a script that has an error before its statement `next`: what stands before an error is done all the same. */
export function checkSyntax({ errors = [] }: ParsedScript, next: Statement | undefined, dialect: Dialect): void {
  const found = errors.filter(({ pos }) => next === undefined || pos < next.pos)
  if (found.length > 0)
    throw new ShellError(
      `${dialect === "dash" ? "Syntax" : "syntax"} error: ${syntaxError(found.map(({ message }) => message))}`,
    )
}

function syntaxError(messages: ReadonlyArray<string>): string {
  const missing = messages.map((message) => /expected '?([^' ]+)'? to close/.exec(message)?.[1]).find((word) => word)
  if (missing) return `unexpected end of file (expecting "${missing}")`
  if (messages.some((message) => /unterminated .*quote/.test(message))) return "unterminated quoted string"
  return messages[0] ?? ""
}
