// The one function that hides secrets in output. Its callers only say which values they know to be secret.
import { isHiddenName } from "../secret-name.ts"
import { credentialsInLog } from "./credentials.ts"
import { masked } from "./mask.ts"
import { Redactor } from "./redactor.ts"

/** What is known about the secrets that a text may contain. */
export interface KnownSecrets {
  /** Texts, or the bytes of files. Each is also found where it is escaped, or in base64. */
  readonly values?: Iterable<string | Buffer>
  /** The names of variables, by value. Such a value is shown as `${NAME}`. */
  readonly variables?: ReadonlyMap<string, string>
}

/** Matches `name=value`. The value ends before a closing tag of HTML or XML. */
const setting = /(?<![\w.-])([\w.-]{1,100})=((?:(?!<\/[a-z-]+>)[^\s"'\\,&])+)/g

/** Matches a value that is a switch, empty or already hidden, and the punctuation after it. */
const nothingToHide = /^(\*{3}|true|false|yes|no)?[\]}):;.`]*$/

/** Whether a text is a variable, which only says where a secret is. With a default value, it may be one. */
const isVariable = (text: string): boolean => /^\$?\$\{\w+(\}$|:?\?)|^\$?\$[A-Z][A-Z_]+$/.test(text)

/**
 * Replaces secrets with `***`: the known ones, and what the text itself shows to be one, such as the credentials in a
 * URL and the value in `--password=value`.
 */
export function hideSecrets(text: string, { values = [], variables = new Map() }: KnownSecrets = {}): string {
  // The longest values are replaced first, because one value may be part of another.
  const named = [...variables]
    .sort(([a], [b]) => b.length - a.length)
    .reduce((shown, [value, name]) => shown.replaceAll(value, () => `\${${name}}`), text)
  const rest = new Redactor(values).redact(named)
  const credentials = [...credentialsInLog(rest)].filter(({ start, end }) => !isVariable(rest.slice(start, end)))
  return masked(rest, credentials).replace(setting, (whole, name: string, value: string) =>
    isHiddenName(name) && !isVariable(value) && !nothingToHide.test(value) ? `${name}=***` : whole,
  )
}
