// Which parts of a secret or a variable are to be hidden.
import { isHiddenName } from "../secret-name.ts"
import { credentialsInSetting } from "./credentials.ts"
import { connectionSettings, fieldsOf, jsonSettings, lineSettings, type Setting } from "./settings.ts"

/** The shortest value that is hidden. Shorter ones would match ordinary words and numbers. */
export const secretLength_min = 4

/** The length from which any value within a secret is hidden, whatever its name, because it may be the password. */
export const unnamedLength_min = 8

/** The length from which a text is hidden, by what is known about it. */
const length_min = { secret: secretLength_min, partOfSecret: unnamedLength_min, ordinary: Number.POSITIVE_INFINITY }

type Secrecy = keyof typeof length_min

/**
 * How deeply nested formats are parsed: enough for a connection string in JSON in an env file. The limit keeps the work
 * linear.
 */
const depth_max = 4

/**
 * The settings of a connection string that give its address. They stay visible, because an error is of little use
 * without them.
 */
const addressName = "host|hostname|server|data source|port|dbname|database|initial catalog|driver|sslmode"
const isAddressName = new RegExp(`^(${addressName})$`, "i")
const addresses = new RegExp(String.raw`://[^\s"'<>,;]*|@\w*\([^()]*\)/\S*|\b(${addressName}) ?= ?[^\s;,]*`, "gi")
const hostAndPort = /^[^=:]*:\d{2,5}(?:\/|$)/

/** The texts to hide for a secret: itself, its lines, and the values in it. */
export const valuesOfSecret = (text: string): Iterable<string> => valuesIn(text, "secret", depth_max)

/**
 * The texts to hide for a variable or an option: all of it if its name is secret, and otherwise only the passwords
 * within.
 */
export function* valuesOfSetting(setting: Setting): Generator<string> {
  yield* valuesIn(setting.value, secrecyOf(setting, "ordinary"), depth_max)
  yield* loginsIn(setting)
}

/** The logins in a list such as `SFTP_USERS=name:password:1001`, and their passwords. */
export const loginsIn = ({ name, value }: Setting): ReadonlyArray<string> =>
  /(^|[-_.])(users|accounts)$/i.test(name)
    ? [...value.matchAll(/(?<![^\s,;])\w[\w.@-]*:(?!\/\/)([^\s:,;]+)[^\s,;]*/g)].flat()
    : []

function secrecyOf({ name }: Setting, outer: Secrecy): Secrecy {
  if (isHiddenName(name)) return "secret"
  return outer === "ordinary" ? "ordinary" : "partOfSecret"
}

function* valuesIn(untrimmed: string, secrecy: Secrecy, depth: number): Generator<string> {
  const text = untrimmed.trim()
  if (text.length < secretLength_min) return
  yield* ifHidden(text, secrecy)
  if (depth === 0) return

  const members = jsonSettings(text)
  for (const member of members ?? []) yield* valuesIn(member.value, secrecyOf(member, secrecy), depth - 1)
  if (members === undefined) for (const line of text.split("\n")) yield* valuesInLine(line.trim(), secrecy, depth)
}

function* valuesInLine(line: string, secrecy: Secrecy, depth: number): Generator<string> {
  // Skip the name of a section, such as `database:` in YAML.
  if (/^[\w-]+:$/.test(line)) return
  yield* ifHidden(line, secrecy)

  for (const { start, end, kind } of credentialsInSetting(line)) {
    const credential = line.slice(start, end)
    if (kind === "token") yield* ifHidden(credential, "partOfSecret")
    else for (const part of partsOfPassword(credential)) yield* ifHidden(part, "secret")
  }
  for (const setting of connectionSettings(line))
    if (!isAddressName.test(setting.name)) yield* ifHidden(setting.value, secrecyOf(setting, secrecy))
  for (const setting of lineSettings(line)) {
    // On a line of its own, `database=value` may be the database's password.
    const isConnectionString = isAddressName.test(setting.name) && /[\s;,]\w[\w ]{0,30}=/.test(setting.value)
    // `token-service:5432` is an address, but in a secret, `password:48213` is not.
    const isAddress = hostAndPort.test(line) && (secrecy === "ordinary" || !isHiddenName(setting.name))
    if (!isConnectionString && !isAddress) yield* valuesIn(setting.value, secrecyOf(setting, secrecy), depth - 1)
  }

  if (secrecy !== "ordinary") for (const field of unnamedValuesIn(line)) yield* ifHidden(field, "partOfSecret")
}

/**
 * A password, and the parts of it that a URL parser's error may quote. The parser takes what is before a slash for the
 * port, and what is after an `@` for the host.
 */
const partsOfPassword = (password: string): ReadonlyArray<string> => [
  password,
  /^[^/?#]*/.exec(password)?.[0] ?? "",
  /^[^/?#@]*@([^/?#]*)$/.exec(password)?.[1] ?? "",
]

function unnamedValuesIn(line: string): ReadonlyArray<string> {
  // The URL of a webhook has its key in its path.
  const keys = line.includes("://") ? (line.match(/(?<=\/)[\w-]{20,}/g) ?? []) : []
  const values = [...keys, ...fieldsOf(line.replace(addresses, ":"))]
  if (!/^(#|;|\/\/) |^[a-z]+ [a-z]+ [a-z ]+$/i.test(line)) return values

  // In a comment or a passphrase, plain words stay visible: no program prints them singly, and errors have the same
  // words.
  return [
    ...values.filter((value) => !/^[a-z]+[.!?]?$/i.test(value)),
    ...(/\bpassword (\w+)/.exec(line)?.slice(1) ?? []),
  ]
}

/**
 * The value in a list if it is to be hidden, and otherwise an empty list. A switch such as `COOKIE_SECURE=true` is
 * never hidden.
 */
const ifHidden = (value: string, secrecy: Secrecy): ReadonlyArray<string> =>
  value.length >= length_min[secrecy] && !/^(true|false|null|none)$/i.test(value) ? [value] : []
