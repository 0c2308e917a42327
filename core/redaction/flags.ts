// Passwords that follow a flag, as in `redis-server --requirepass value`.
import { isHiddenName } from "../secret-name.ts"
import type { Span } from "./mask.ts"

/** Matches flags that take no value, as in `psql --no-password` and `docker login --password-stdin`. */
const switches = /^--?no-|-stdin$/

const isSecretFlag = (word: string): boolean =>
  /^--?\w[\w.-]*$/.test(word) && isHiddenName(word) && !switches.test(word)

/** Whether a word of a command is the value of a flag with a secret's name, and not the next flag. */
export const isSecretArgument = (before: string, word: string): boolean =>
  isSecretFlag(before) && word !== "" && !/^(--[a-z][a-z.-]*(=|$)|-[a-zA-Z]$)/.test(word)

/**
 * Matches a flag and what separates it from its value, in a shell's line or a JSON list. An unquoted `--flag=value` is
 * left to `hideSecrets`.
 */
const flagInText = /(?<![\w.-])(--?\w[\w.-]{0,100})(?:",\s*(?=")|["']?(?:\s|\\\r?\n)+|=(?=["']))/g

const shellWord = /"(?:[^"\\]|\\.)*"(?=[,\]])|(?:"(?:[^"\\]|\\.)*"|'[^']*'|\\.|\S)+/sy

/** The spans of secret flags' values in a text, including their quotes. */
export function* secretArgumentsIn(text: string): Generator<Span> {
  for (const { index, 0: lead, 1: flag = "" } of text.matchAll(flagInText)) {
    if (!isSecretFlag(flag)) continue
    const start = index + lead.length
    shellWord.lastIndex = start
    const word = shellWord.exec(text)?.[0].replace(/;$/, "") ?? ""
    if (isSecretArgument(flag, word)) yield { start, end: start + word.length }
  }
}

/** The values of secret flags among the words of a command, and within each word. */
export const secretArgumentsOf = (words: ReadonlyArray<string>): ReadonlyArray<string> =>
  words.flatMap((word, at) =>
    isSecretArgument(words[at - 1] ?? "", word)
      ? word
      : [...secretArgumentsIn(word)].map(({ start, end }) => word.slice(start, end).replace(/^["']|["']$/g, "")),
  )
