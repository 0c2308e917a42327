// Hides the passwords that are written into a compose file.
import { isPair, isScalar, isSeq, visit } from "yaml"
import { secretsInWords } from "../../core/redaction/commands.ts"
import { Redactor } from "../../core/redaction/redactor.ts"
import { settingOf } from "../../core/redaction/settings.ts"
import { valuesOfSetting } from "../../core/redaction/values.ts"
import { parseYaml } from "../stack/locate.ts"

/** The most words before a password that can show it to be one, as in `redis-cli -h host -a password`. */
const before_max = 10

/** Matches the error of a required variable, as in `${NAME:?error}`. */
const errorText = /(?<=\$\{\w{1,100}):?\?[^}]*/g

/** The passwords in a value, given the node around it: the pair with its name, or the list in which it is item `at`. */
function passwordsIn(written: string, parent: unknown, at: number): ReadonlyArray<string> {
  const value = written.replace(errorText, "")
  const before = isSeq(parent) ? parent.items.slice(Math.max(0, at - before_max), at).filter(isScalar) : []
  const setting = isPair(parent) ? { name: String(parent.key), value } : settingOf(value)
  const found = [...valuesOfSetting(setting), ...secretsInWords([...before.map(String), value])]
  // A variable only says where the password is.
  const variables = value.match(/\$\{?\w+\}?/g) ?? []
  return found.filter((password) => !variables.some((variable) => variable.includes(password)))
}

/**
 * Returns a YAML text with `***` in place of passwords, and with the same lines. Each is hidden only in the value or the
 * list that shows it to be one, so that the password "postgres" does not hide an image's name.
 */
export function withoutPasswords(text: string): string {
  let result = ""
  let done = 0
  visit(parseYaml(text), {
    Scalar(key, { value, range }, path) {
      const passwords = key === "key" ? [] : passwordsIn(String(value), path.at(-1), Number(key))
      if (!range || passwords.length === 0) return
      const redactor = new Redactor(passwords)
      const source = text.slice(range[0], range[1])
      result += text.slice(done, range[0]) + source.replace(/.+/g, (line) => redactor.redact(line))
      done = range[1]
    },
  })
  return result + text.slice(done)
}
