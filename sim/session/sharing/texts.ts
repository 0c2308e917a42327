import { isSecretName } from "../../../core/secret-name.ts"
import { isDate, isHarmless } from "./words.ts"

const word = /[A-Za-z0-9]+/g

/** A place in a text where a secret stands: what is before it, and the secret itself. */
const places: ReadonlyArray<RegExp> = [
  // What goes into a secret, a config or a login by a pipe.
  /()(^[^\n]{0,4000})(?=\|\s{0,9}(?:(?:docker|drydock)\s.{0,200}\b(?:secret|config|login)\b|(?:\S+\s)?chpasswd\b))/gm,
  // ... or by a here-string or here-document.
  /(\b(?:docker|drydock)\s[^\n]{0,200}\b(?:secret|config|login)\b[^\n]{0,200}<<<)([^\n]+)/g,
  /(\b(?:docker|drydock)\s[^\n]{0,200}\b(?:secret|config|login)\b[^\n]{0,200}<<[^\n]*\n)([\s\S]+)/g,
  // What is made into a hash.
  /(\b(?:htpasswd|mkpasswd|openssl\s+passwd)\b)([^\n|;&]+)/g,
  // https://user:password@host
  /(:\/\/[^\s:/@]*:)([^\s/@]+)(?=@)/g,
  // -H "Authorization: Bearer ..."
  /\b((?:proxy-)?authorization["']?\s*:\s*|(?:set-)?cookie["']?\s*:\s*)([^"'\n]+)/gi,
  // docker login -u me -p ..., mysql -p..., redis-cli -a ..., curl -u me:...
  /(\b(?:login|mysql\w*|mariadb[\w-]*|redis-cli|sshpass)\b[^|;&\n]{0,200}?\s-[pa]\s?)([^\s-]\S*)/g,
  /(\bcurl\b[^|;&\n]{0,200}?\s(?:-u|--user)\s?[^\s:]+:)(\S+)/g,
  // CREATE USER me PASSWORD '...', IDENTIFIED BY '...', redis-cli AUTH ...
  /(\b(?:password|identified\s(?:with\s\w{1,40}\s)?by)\s{1,9}')([^'\n]+)/gi,
  /(\bredis-cli\b[^|;&\n]{0,200}?\sauth\s)([^|;&\n]+)/gi,
  // Many keys are UUIDs, whose parts are too short to look random.
  /()(\b[\da-f]{8}(?:-[\da-f]{4}){3}-[\da-f]{12}\b)/gi,
  // The values of build arguments, in the history of an image.
  /((?:^|\s)\|\d+ )(.{0,1000}?)(?=\s\/bin\/\w+ )/g,
]

/**
 * `--password x`, `PASSWORD=x`, `"password": "x y"`: the name and, ahead of it, what is between and the value. A value may itself be a name with a value:
 * `-e PASSWORD=x`.
 */
const assignment =
  /(?<=(^|[^\w.-]))([\w.-]{0,100}\w)(?=(["']?\s*[=:]\s*|["']?\s+)(?:"([^"\n]{1,4000})|'([^'\n]{1,4000})|([^\s"'&;|,})]{1,4000})))/g

/** Where the values of secret names stand in a text. */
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
 * Replaces what may be secret in texts by as many other characters. The same word always becomes the same, so that names still refer to what has
 * them.
 */
export class Texts {
  readonly #masks = new Map<string, string>()
  readonly #renamed = new Map<string, string>()
  /** Longest first. */
  #known: ReadonlyArray<string> = []

  /** Secrets that stand somewhere as such are hidden everywhere. Short and ordinary words would hide half of the run. */
  know(secrets: Iterable<string>): void {
    const more = [...secrets].filter((secret) => secret.length >= 6 && !/^([A-Za-z]+|\d+)$/.test(secret))
    this.#known = [...new Set([...this.#known, ...more])].sort((a, b) => b.length - a.length)
  }

  /** From now on this word is another one: what it named has another name. */
  rename(from: string, to: string): void {
    if (from !== to) this.#renamed.set(from, to)
  }

  /** All of it, except for what separates words. */
  hide(text: string): string {
    return text.replace(word, (one) => this.#mask(one))
  }

  /** The words that are no secret. */
  clean(text: string): string {
    if (isDate(text)) return text
    let cleaned = text
    for (const secret of this.#known) cleaned = cleaned.replaceAll(secret, (found) => this.hide(found))
    for (const place of places)
      cleaned = cleaned.replace(place, (_, before: string, secret: string) => before + this.hide(secret))
    // What is hidden is as long as it was.
    for (const [from, to] of [...assigned(cleaned)])
      cleaned = cleaned.slice(0, from) + this.hide(cleaned.slice(from, to)) + cleaned.slice(to)
    return cleaned.replace(word, (one) => this.#renamed.get(one) ?? (isHarmless(one) ? one : this.#mask(one)))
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
