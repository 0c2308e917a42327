import { isHiddenName } from "../secret-name.ts"
import { credentialsInLog } from "./credentials.ts"

/** A part of a text. `end` is the first index after it. */
export interface Span {
  readonly start: number
  readonly end: number
}

/** Replaces parts of a text with `***`. Parts that touch or overlap become one. */
export function masked(text: string, spans: Iterable<Span>): string {
  let result = ""
  let done: number | undefined
  for (const { start, end } of [...spans].sort((a, b) => a.start - b.start)) {
    if (done === undefined || start > done) result += `${text.slice(done, start)}***`
    done = Math.max(done ?? 0, end)
  }
  return result + text.slice(done)
}

const setting = /(?<![\w.-])([\w.-]{1,100})=([^\s"'\\,&]+)/g

/** Hides what a text itself shows to be secret: credentials in URLs, and values as in `--password=value`. */
export const maskSecrets = (text: string): string =>
  masked(text, credentialsInLog(text)).replace(setting, (whole, name: string) =>
    isHiddenName(name) ? `${name}=***` : whole,
  )
