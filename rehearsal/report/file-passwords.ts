// Finds the passwords that are written into a compose file.
import { diffArrays } from "diff"
import { type Document, isAlias, isCollection, isPair, isScalar, type Node, type Scalar, visit } from "yaml"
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

/** Matches the keys whose values are names, paths or addresses, even if one reads like `secrets:/run/keys`. */
const keyOfNames = /^(image|volumes|tmpfs|devices|ports|links|external_links|extra_hosts|constraints)$/

/** Matches the keys below which a user chooses the keys. */
const keyOfSettings = /^(environment|args|labels|options|driver_opts)$/

/** How a file uses a value. Through aliases, a value can have several uses. */
interface Use {
  /** The key that the value, or its list, belongs to. */
  readonly key: string
  /** The nearest key above that matches `keyOfSettings`. */
  readonly section?: string | undefined
  /** The items before the value, if it is in a list. */
  readonly before?: ReadonlyArray<string>
}

function passwordsIn(written: string, { key, section, before }: Use): ReadonlyArray<string> {
  if (section === undefined && keyOfNames.test(key)) return []
  const value = written.replace(errorText, "")
  const setting = before ? settingOf(value) : { name: key, value }
  const keys = section === "environment" && looksSecret(setting) ? randomPartsOf(setting.value) : []
  const found = [...valuesOfSetting(setting), ...secretsInWords([...(before ?? []), value]), ...keys]
  // A variable only says where the password is.
  const variables = value.match(/\$\{?\w+\}?/g) ?? []
  return found.filter((password) => !variables.some((variable) => variable.includes(password)))
}

/** A scalar's value as text. A number keeps its form, such as `0123`. */
const textOf = (node: unknown): string => (isScalar(node) ? (node.source ?? "") : "")

/** All scalars of a document in order, each with the passwords that any of its uses shows. */
function scalarsIn(document: Document): ReadonlyMap<Scalar, ReadonlySet<string>> {
  const scalars = new Map<Scalar, Set<string>>()
  const anchors = new Map<string, Node>()
  const targets = new Map<unknown, Node | undefined>()
  visit(document, {
    Node(_, node) {
      if (isAlias(node)) targets.set(node, anchors.get(node.source))
      else if (node.anchor) anchors.set(node.anchor, node)
      if (isScalar(node)) scalars.set(node, new Set())
    },
  })
  const target = (node: unknown): unknown => targets.get(node) ?? node

  // A collection is read once for each kind of use, because aliases of aliases multiply, and may form a cycle.
  const seen = new Map<unknown, Set<string>>()
  const uses: Array<readonly [unknown, Use]> = [[document.contents, { key: "" }]]
  for (const [node, use] of uses) {
    if (isScalar(node)) for (const password of passwordsIn(textOf(node), use)) scalars.get(node)?.add(password)
    const section = use.section === "environment" || !keyOfSettings.test(use.key) ? use.section : use.key
    const kind = `${section} ${keyOfNames.test(use.key)}`
    if (!isCollection(node) || seen.get(node)?.has(kind)) continue
    seen.set(node, (seen.get(node) ?? new Set<string>()).add(kind))
    const words = node.items.map((item) => textOf(target(item)))
    for (const [at, item] of node.items.entries())
      uses.push(
        isPair(item)
          ? [target(item.value), { key: textOf(target(item.key)), section }]
          : [target(item), { key: use.key, section, before: words.slice(Math.max(0, at - before_max), at) }],
      )
  }
  return scalars
}

/** A scalar of a text, or else a comment. */
interface Place extends Span {
  readonly scalar?: Scalar
  readonly passwords: ReadonlyArray<string>
}

/** The scalars and comments of a YAML text, in order. */
function placesIn(text: string): ReadonlyArray<Place> {
  const places: Array<Place> = []
  let done = 0
  // Between two scalars, each `#` begins a comment, which may be a setting that is no longer used.
  function addComments(until: number): void {
    for (const { index, 0: comment } of text.slice(done, until).matchAll(/#.*/g)) {
      const passwords = passwordsIn(comment.replace(/^#+\s*/, ""), { key: "", before: [] })
      places.push({ start: done + index + 1, end: done + index + comment.length, passwords })
    }
  }
  for (const [scalar, passwords] of scalarsIn(parseYaml(text))) {
    const [start = -1, end = -1] = scalar.range ?? []
    if (start < done) continue
    addComments(start)
    places.push({ start, end, scalar, passwords: [...passwords] })
    done = end
  }
  addComments(text.length)
  return places
}

/** Hides the passwords of one place. A scalar stays a scalar, with as many lines. */
function hiddenIn(written: string, { scalar, passwords }: Place): string {
  const hide = (text: string): string => hideSecrets(text, { values: passwords })
  if (scalar === undefined) return hide(written)
  const value = hide(textOf(scalar))
  if (value === textOf(scalar)) return written
  if (scalar.type === "BLOCK_FOLDED" || scalar.type === "BLOCK_LITERAL")
    return written.replace(/(\n *)(.+)/g, (_, indent: string, line: string) => {
      const isFolded = line.trim() !== "" && passwords.some((password) => password.includes(line.trim()))
      return indent + (isFolded ? "***" : hide(line))
    })
  const inPlace = written.replace(/\S.*/g, hide)
  const { contents, errors } = parseYaml(inPlace)
  if (errors.length === 0 && textOf(contents) === value) return inPlace
  // YAML takes a leading `*` for an alias, and escapes or line breaks may divide a password.
  const lines = written.split("\n")
  const emptyLine = `\\\n${/^ */.exec(lines.at(-1) ?? "")?.[0]}`
  return `${JSON.stringify(value).slice(0, -1)}${emptyLine.repeat(lines.length - 1)}"`
}

/**
 * Returns a YAML text with `***` in place of passwords, and with the same lines and structure. Each is hidden only in
 * the value or the list that shows it to be one, so that the password "postgres" does not hide an image's name.
 */
export function withoutPasswords(text: string): string {
  let result = ""
  let done = 0
  for (const place of placesIn(text)) {
    result += text.slice(done, place.start) + hiddenIn(text.slice(place.start, place.end), place)
    done = place.end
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
 * Gives a text of `withoutPasswords` passwords again. A line that `source` still has gets its password from there, so that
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
