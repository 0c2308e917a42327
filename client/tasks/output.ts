import { shownLine } from "../../core/shown-text.ts"
import type { User } from "../caller.ts"
import { CliError } from "../errors.ts"
import { frames } from "../stream.ts"

/** Prints the output of a process, from the stream of logs, attach or exec. */
export async function printStream(
  user: Pick<User, "out" | "err" | "drained">,
  body: AsyncIterable<Buffer>,
  tty: boolean,
  format?: (line: Buffer) => Promise<Uint8Array>,
): Promise<void> {
  if (tty) {
    for await (const chunk of body) {
      user.out(chunk)
      await user.drained?.()
    }
    return
  }
  for await (const { output, data } of frames(body)) {
    if (output === "error") throw new CliError(`error from daemon in stream: ${data.toString("utf8")}`)
    const shown = format === undefined ? data : await format(data)
    if (output === "stderr") user.err(shown)
    else user.out(shown)
    await user.drained?.()
  }
}

/** Cuts what is written into lines; `end` passes on an unfinished last one. */
export function lineWriter(onLine: (line: string) => void): { readonly write: User["out"]; readonly end: () => void } {
  const decoder = new TextDecoder()
  let rest = ""
  return {
    write(chunk) {
      const lines = (typeof chunk === "string" ? chunk : decoder.decode(chunk, { stream: true })).split("\n")
      lines[0] = rest + lines[0]
      rest = lines.pop() ?? ""
      for (const line of lines) onLine(line)
    },
    end() {
      if (rest !== "") onLine(rest)
      rest = ""
    },
  }
}

export const linesOf = (lines: ReadonlyArray<string>): string => lines.map((line) => `${shownLine(line)}\n`).join("")

/** The width that a line of advice should not exceed. */
const advice_columns_max = 120

/**
 * Splits a text that is too wide into its sentences, so that each fact and each action has a line of its own. `margin`
 * is the width of what is printed before the text.
 */
export const bySentence = (text: string, margin = 0): ReadonlyArray<string> =>
  margin + text.length > advice_columns_max ? text.split(/(?<=\.) (?=[A-Z])/) : [text]

/** Like `linesOf`, for warnings with advice. The further sentences of a long one get indented lines. */
export const adviceOf = (lines: ReadonlyArray<string>): string =>
  linesOf(
    lines.flatMap((line) => bySentence(line).map((sentence, index) => (index === 0 ? sentence : `  ${sentence}`))),
  )
