import { isHiddenName } from "../../../core/secret-name.ts"
import type { StandIns } from "./stand-ins.ts"
import { isCommonWord } from "./vocabulary.ts"

/**
 * Matches a word. Every character beyond ASCII is a letter, and that of `\n` is none. `Test@123` and `4821-9930-1177` are
 * one word each, although their parts are harmless.
 */
const word = /(?!(?<=\\)[nrt])(?:[A-Za-z]+[@#!]\d+(?![\w.])|\d{3,}(?:-\d{3,}){2,}\b|[A-Za-z\d\u0080-\uffff]+)/g

/**
 * Whether a secret is one word wherever it stands: `48213` or `Q#7!z`. One that could also be a name, a path or a sentence
 * is not, because `postgres` is an image and a user as well as a password.
 */
const isOneWord = (secret: string): boolean => /^[^\s/:]{4,200}$/.test(secret) && /[^\w.-]|\b\d+\b/.test(secret)

const escaped = (text: string): string => text.replace(/[\\^$.*+?()[\]{}|]/g, "\\$&")

/** Matches a text that ends with a flag by which clients take a password. */
const passwordFlag = /(^|\s)-[apP](\s["']?)?$/

/** Matches a whole text that the API would refuse with stand-ins: a date, an IPv6 address or a MAC address. */
const formatted =
  /^(\d{4}-\d\d-\d\d(T\d\d:\d\d:\d\d(\.\d+)?(Z|[+-]\d\d:\d\d)?)?|(?=[\da-f:]*::|([\da-f]+:){5})([\da-f]{0,4}:){2,7}[\da-f]{0,4}(\/\d{1,3})?)$/

/** Matches `--long-flag`, and up to four short ones after one dash. What follows `-p` is a password. */
const flag = /(?<=^|[\s"'=])(--[a-z][a-z._-]*|-(?!p..)[A-Za-z]{1,4}-?)(?=$|[\s"'=;|&)])/dg

/**
 * Matches `--password x`, `PASSWORD=x` and `"password": "x y"`. It consumes the name, and looks ahead for the separator
 * and the value, which may itself be an assignment: `-e PASSWORD=x`.
 */
const assignment =
  /(?<![\w.-])([\w.-]{0,100}\w)(?=(["']?\s*[=:]\s*|["']?\s+)(?:"([^"\n]{1,4000})|'([^'\n]{1,4000})|([^\s"'&;|,})]{1,4000})))/dg

const passwordInUrl = /:\/\/[^\s:/@]*:([^\s/@]+)@/dg

type Range = readonly [from: number, to: number]

const covers = (ranges: ReadonlyArray<Range | undefined>, at: number): boolean =>
  ranges.some((range) => range !== undefined && range[0] <= at && at < range[1])

/** Whether a value only says where a script finds it: `$PASSWORD` or `$(cat FILE)`. */
const isReference = (value: string): boolean => /^\$[A-Za-z_{(]/.test(value)

/** Where a text has values under a secret's name. */
function secretsIn(text: string): ReadonlyArray<Range> {
  const named = [...text.matchAll(assignment)]
    .filter(([, name = "", between = ""]) => isHiddenName(name) && (between.trim() !== "" || name.startsWith("-")))
    .map(({ indices }) => indices?.[3] ?? indices?.[4] ?? indices?.[5])
  const inUrls = Array.from(text.matchAll(passwordInUrl), ({ indices }) => indices?.[1])
  return [...named, ...inUrls].flatMap((range) => (range && !isReference(text.slice(...range)) ? [range] : []))
}

/**
 * Replaces the words of texts that are not known to be harmless, and keeps what is between them. No list of patterns could
 * find every password, so a word stays only if it is common, a flag, or one of the run's own names.
 */
export class Texts {
  readonly #ownWords: ReadonlySet<string>
  readonly #standIns: StandIns
  readonly #renamed = new Map<string, string>()
  /** The values that have stood under a secret's name. A client must get the same stand-in, and must not give them away. */
  readonly #secrets = new Set<string>()
  /** Matches a word, or a secret that is one. Its group is the letter of a flag right before that secret. */
  #words = new RegExp(`()${word.source}`, "g")

  constructor(ownWords: Iterable<string>, standIns: StandIns) {
    this.#ownWords = new Set(ownWords)
    this.#standIns = standIns
  }

  /** Replaces a word with another one from now on, because what it named has a new name. */
  rename(from: string, to: string): void {
    if (from !== to) this.#renamed.set(from, to)
  }

  /** Replaces every word of a text for good: the sender cannot put it back. */
  hide(text: string): string {
    return text.replace(word, (one) => this.#standIns.of(one))
  }

  /** Cleans the value of a variable, a label or a field. Under a secret's name, harmless words are replaced too. */
  cleanValue(name: string, value: string): string {
    if (!isHiddenName(name)) return this.clean(value)
    this.#remember(value)
    return value.replace(this.#words, (one) => this.#standIns.offer(one))
  }

  /** Cleans the arguments of a command, of which a flag may name the next one. */
  cleanArguments(args: ReadonlyArray<string>): ReadonlyArray<string> {
    return args.map((text, at) => {
      const name = /^--?[\w.-]+$/.exec(args[at - 1] ?? "")?.[0]
      if (this.#secrets.has(text) && passwordFlag.test(name ?? "")) return this.cleanValue("password", text)
      return name === undefined || isReference(text) || text.startsWith("--")
        ? this.clean(text)
        : this.cleanValue(name, text)
    })
  }

  clean(text: string): string {
    if (formatted.test(text) && !this.#secrets.has(text)) return text
    const secrets = secretsIn(text)
    for (const range of secrets) this.#remember(text.slice(...range))
    const flags = Array.from(text.matchAll(flag), ({ indices }) => indices?.[0])
    return text.replace(this.#words, (whole, letter: string | undefined = "", at: number) => {
      const one = whole.slice(letter.length)
      const isSecret =
        this.#secrets.has(one) && (isOneWord(one) || passwordFlag.test(text.slice(Math.max(0, at - 5), at)))
      if (isSecret || covers(secrets, at)) return letter + this.#standIns.offer(one)
      if (covers(flags, at)) return one
      const hasValue = /(^|[\s"'])-[A-Za-z]$/.test(text.slice(Math.max(0, at - 2), at + 1)) && !this.#isHarmless(one)
      return hasValue ? this.#flagWithValue(one) : this.#cleanWord(one)
    })
  }

  #remember(secret: string): void {
    if (this.#secrets.has(secret)) return
    this.#secrets.add(secret)
    if (!isOneWord(secret)) return
    const longestFirst = [...this.#secrets].filter(isOneWord).sort((a, b) => b.length - a.length)
    const anySecret = `(?:${longestFirst.map(escaped).join("|")})(?![A-Za-z\\d])`
    this.#words = new RegExp(`((?<=(?:^|\\s)-)[A-Za-z])??${anySecret}|${word.source}`, "g")
  }

  /** Cleans the word of `-uroot`, `-p5432` or `-pPASSWORD`. */
  #flagWithValue(one: string): string {
    const [letter, value] = [one.charAt(0), one.slice(1)]
    return letter + (letter === "p" && /\D/.test(value) ? this.#standIns.offer(value) : this.#cleanWord(value))
  }

  #cleanWord(one: string): string {
    return this.#renamed.get(one) ?? (this.#isHarmless(one) ? one : this.#standIns.offer(one))
  }

  #isHarmless(one: string): boolean {
    return this.#ownWords.has(one) || isCommonWord(one)
  }
}
