import { secretsInWords } from "../../../core/redaction/commands.ts"
import { type Setting, settingOf } from "../../../core/redaction/settings.ts"
import { loginsIn, valuesOfSetting } from "../../../core/redaction/values.ts"
import { isSecretName } from "../../../core/secret-name.ts"
import { isDate, isHarmless } from "./words.ts"

const word = /[A-Za-z0-9]+/g

/** Patterns for the places of secrets in a text. Each has two groups: what comes before the secret, and the secret. */
const places: ReadonlyArray<RegExp> = [
  // What goes into a secret, a config or a login by a pipe.
  /()(^[^\n]{0,4000})(?=\|\s{0,9}(?:(?:docker|drydock)\s.{0,200}\b(?:secret|config|login)\b|(?:\S+\s)?chpasswd\b))/gm,
  // What goes into a secret, a config or a login by a here-string or here-document.
  /(\b(?:docker|drydock)\s[^\n]{0,200}\b(?:secret|config|login)\b[^\n]{0,200}<<<)([^\n]+)/g,
  /(\b(?:docker|drydock)\s[^\n]{0,200}\b(?:secret|config|login)\b[^\n]{0,200}<<[^\n]*\n)([\s\S]+)/g,
  // Passwords that are hashed.
  /(\b(?:htpasswd|mkpasswd|openssl\s+passwd)\b)([^\n|;&]+)/g,
  // https://user:password@host
  /(:\/\/[^\s:/@]*:)([^\s/@]+)(?=@)/g,
  // -H "Authorization: Bearer ..."
  /\b((?:proxy-)?authorization["']?\s*:\s*|(?:set-)?cookie["']?\s*:\s*)([^"'\n]+)/gi,
  // docker login -u me -p ..., mysql -p..., redis-cli -a ..., curl -u me:...
  /(\b(?:login|mysql\w*|mariadb[\w-]*|redis-cli|sshpass)\b[^|;&\n]{0,200}?\s-[pa]\s?)([^\s-]\S*)/g,
  /(\bcurl\b[^|;&\n]{0,200}?\s(?:-u|--user)\s?[^\s:]+:)(\S+)/g,
  // CREATE USER me PASSWORD '...', IDENTIFIED BY "...", also where a shell's script has escaped the quotes.
  /(\b(?:password|identified\s(?:with\s\w{1,40}\s)?by)\s{1,9}E?[\\"']{0,20}')([^'\n]+)/gi,
  /(\b(?:password|identified\s(?:with\s\w{1,40}\s)?by)\s{1,9}\\{0,7}")([^"\n]+)/gi,
  // redis-cli AUTH ...
  /(\bredis-cli\b[^|;&\n]{0,200}?\sauth\s)([^|;&\n]+)/gi,
  // Many keys are UUIDs, whose parts are too short to look random.
  /()(\b[\da-f]{8}(?:-[\da-f]{4}){3}-[\da-f]{12}\b)/gi,
  // The values of build arguments, in the history of an image.
  /((?:^|\s)\|\d+ )(.{0,1000}?)(?=\s\/bin\/\w+ )/g,
]

/**
 * Matches `--password x`, `PASSWORD=x` and `"password": "x y"`. It consumes the name, and looks ahead for the separator
 * and the value, which may itself be an assignment: `-e PASSWORD=x`.
 */
const assignment =
  /(?<=(^|[^\w.-]))([\w.-]{0,100}\w)(?=(["']?\s*[=:]\s*|["']?\s+)(?:"([^"\n]{1,4000})|'([^'\n]{1,4000})|([^\s"'&;|,})]{1,4000})))/g

/** The positions in a text of the values that are assigned to secret-looking names. */
function* assigned(text: string): Generator<readonly [from: number, to: number]> {
  for (const {
    index,
    1: before = "",
    2: name = "",
    3: between = "",
    4: double,
    5: single,
    6: bare = "",
  } of text.matchAll(assignment)) {
    if ((between.trim() === "" && !name.startsWith("-")) || !isSecretName(name)) continue
    const from = index + name.length + between.length
    const quoted = double ?? single
    // 'PASSWORD=x y': the quote is before the name.
    const end = /["']/.test(before) ? text.indexOf(before, from) : -1
    yield [from, quoted !== undefined ? from + 1 + quoted.length : end > from ? end : from + bare.length]
  }
}

/**
 * Replaces possible secrets in texts with masks of the same length. A word always gets the same mask, so that names
 * still refer to the same objects.
 */
export class Texts {
  readonly #masks = new Map<string, string>()
  readonly #renamed = new Map<string, string>()
  /** The known secrets, longest first. */
  #known: ReadonlyArray<string> = []

  /**
   * Adds secrets that are then hidden everywhere. Those that are short, or have only letters or only digits, are
   * skipped: they would hide half of the run.
   */
  know(secrets: Iterable<string>): void {
    const more = [...secrets].filter((secret) => secret.length >= 6 && !/^([A-Za-z]+|\d+)$/.test(secret))
    this.#known = [...new Set([...this.#known, ...more])].sort((a, b) => b.length - a.length)
  }

  /** Replaces a word with another one from now on, because what it named has a new name. */
  rename(from: string, to: string): void {
    if (from !== to) this.#renamed.set(from, to)
  }

  /** Hides every word of a text, and keeps the separators. */
  hide(text: string): string {
    return text.replace(word, (one) => this.#mask(one))
  }

  /** Hides the words of a text that may be secrets. */
  clean(text: string): string {
    if (isDate(text)) return text
    let cleaned = text
    for (const secret of this.#known) cleaned = cleaned.replaceAll(secret, (found) => this.hide(found))
    for (const place of places)
      cleaned = cleaned.replace(place, (_, before: string, secret: string) => before + this.hide(secret))
    // Hiding keeps the length, so the positions stay valid.
    for (const [from, to] of [...assigned(cleaned)])
      cleaned = cleaned.slice(0, from) + this.hide(cleaned.slice(from, to)) + cleaned.slice(to)
    return cleaned.replace(word, (one) => this.#renamed.get(one) ?? (isHarmless(one) ? one : this.#mask(one)))
  }

  /** Cleans the words of a command, or variables, as one text, since a word may make the next one a secret. */
  cleanWords(words: ReadonlyArray<string>): ReadonlyArray<string> {
    const named = words.map((value) => {
      const [, name = "", text = ""] = /^(-*[A-Za-z_][\w.-]*=)(.*)$/s.exec(value) ?? []
      return name !== "" && isSecretName(name.slice(0, -1)) ? name + this.hide(text) : value
    })
    const all = this.clean(named.join(" "))
    let at = 0
    const cleaned = named.map((value) => {
      const part = all.slice(at, at + value.length)
      at += value.length + 1
      return part
    })

    // What no output may show, a link must not have either.
    const settings = cleaned.flatMap((value) => [value, ...value.split(/\s+/)]).map(settingOf)
    const secrets = [...secretsInWords(cleaned), ...settings.flatMap((setting) => [...valuesOfSetting(setting)])]
    return cleaned.map((value) => this.#without(secrets, value))
  }

  /** Cleans the value of a field or a label. */
  cleanSetting({ name, value }: Setting): string {
    const cleaned = this.clean(value)
    return this.#without([...loginsIn({ name, value: cleaned }), ...secretsInWords([cleaned])], cleaned)
  }

  #without(secrets: ReadonlyArray<string>, text: string): string {
    return secrets
      .toSorted((a, b) => b.length - a.length)
      .reduce((rest, secret) => rest.replaceAll(secret, (found) => this.hide(found)), text)
  }

  #mask(one: string): string {
    const known = this.#masks.get(one)
    if (known !== undefined) return known
    const number = this.#masks.size.toString(36)
    const mask = one.length > number.length + 1 ? `x${number}`.padEnd(one.length, "x") : "x".repeat(one.length)
    this.#masks.set(one, mask)
    this.#masks.set(mask, mask)
    return mask
  }
}
