// Finds the passwords that are written into a compose file.
import { diffArrays } from "diff"
import { isPair, isScalar, isSeq, visit } from "yaml"
import { secretsInWords } from "../../core/redaction/commands.ts"
import { hideSecrets } from "../../core/redaction/hide.ts"
import { looksSecret } from "../../core/redaction/looks-secret.ts"
import type { Span } from "../../core/redaction/mask.ts"
import { randomPartsOf } from "../../core/redaction/random-parts.ts"
import { settingOf } from "../../core/redaction/settings.ts"
import { valuesOfSetting } from "../../core/redaction/values.ts"
import { parseYaml } from "../stack/locate.ts"

/** The most words before a password that can show it to be one, as in `redis-cli -h host -a password`. */
const before_max = 10

/** Matches the error of a required variable, as in `${NAME:?error}`. */
const errorText = /(?<=\$\{\w{1,100}):?\?[^}]*/g

/** The passwords in a value, given the node around it: the pair with its name, or the list in which it is item `at`. */
function passwordsIn(written: string, parent: unknown, at: number, isVariable: boolean): ReadonlyArray<string> {
  const value = written.replace(errorText, "")
  const before = isSeq(parent) ? parent.items.slice(Math.max(0, at - before_max), at).filter(isScalar) : []
  const setting = isPair(parent) ? { name: String(parent.key), value } : settingOf(value)
  const keys = isVariable && looksSecret(setting) ? randomPartsOf(setting.value) : []
  const found = [...valuesOfSetting(setting), ...secretsInWords([...before.map(String), value]), ...keys]
  // A variable only says where the password is.
  const variables = value.match(/\$\{?\w+\}?/g) ?? []
  return found.filter((password) => !variables.some((variable) => variable.includes(password)))
}

/** A part of a text that has passwords. */
interface Place extends Span {
  readonly passwords: ReadonlyArray<string>
}

/** The values and comments of a YAML text that have passwords, in order. */
function placesIn(text: string): ReadonlyArray<Place> {
  const places: Array<Place> = []
  let done = 0
  // Between two scalars, each `#` begins a comment, which may be a setting that is no longer used.
  function addComments(until: number): void {
    for (const { index, 0: comment } of text.slice(done, until).matchAll(/#.*/g)) {
      const value = comment.replace(/^#+\s*/, "")
      const passwords = passwordsIn(value, undefined, 0, false)
      places.push({ start: done + index, end: done + index + comment.length, passwords })
    }
  }
  visit(parseYaml(text), {
    Scalar(key, { value, range }, path) {
      if (!range || range[0] < done) return
      addComments(range[0])
      done = range[1]
      if (key === "key" || value === null) return
      const isVariable = path.some((node) => isPair(node) && String(node.key) === "environment")
      places.push({
        start: range[0],
        end: done,
        passwords: passwordsIn(String(value), path.at(-1), Number(key), isVariable),
      })
    },
  })
  addComments(text.length)
  return places.filter(({ passwords }) => passwords.length > 0)
}

/**
 * Returns a YAML text with `***` in place of passwords, and with the same lines. Each is hidden only in the value or the
 * list that shows it to be one, so that the password "postgres" does not hide an image's name.
 */
export function withoutPasswords(text: string): string {
  let result = ""
  let done = 0
  for (const { start, end, passwords } of placesIn(text)) {
    const hidden = text.slice(start, end).replace(/.+/g, (line) => hideSecrets(line, { values: passwords }))
    result += text.slice(done, start) + hidden
    done = end
  }
  return result + text.slice(done)
}

/** The passwords of a YAML text that can be hidden anywhere in a report: no plain word or number, and no name in the file. */
export function distinctPasswordsIn(text: string): ReadonlyArray<string> {
  const rest = withoutPasswords(text)
  return placesIn(text)
    .flatMap(({ passwords }) => passwords)
    .filter((password) => !/^([a-z]{1,12}|[\d.]+[a-z]{0,2})$/i.test(password) && !rest.includes(password))
}

/**
 * Makes a text of `withoutPasswords` valid again. A line that `source` still has gets its password from there, so that
 * it does not count as changed. The others get a made-up one.
 */
export function withPasswordsOf(source: string, hidden: string): string {
  const [lines, shown] = [source.split("\n"), withoutPasswords(source).split("\n")]
  function moved(line: string): string {
    if (!line.includes("***")) return line
    const own = lines[shown.findIndex((other) => other.trim() === line.trim())]
    return own === undefined ? line.replaceAll("***", "hidden") : line.replace(/\S.*/s, () => own.trimStart())
  }
  let at = 0
  return diffArrays(hidden.split("\n"), shown)
    .flatMap(({ value, added, removed }) => {
      if (removed) return value.map(moved)
      at += value.length
      return added ? [] : lines.slice(at - value.length, at)
    })
    .join("\n")
}
