import { unescaped } from "./print.ts"
import { NotSimulated } from "./refusal.ts"
import { basicExpression, extendedExpression } from "./regular-expression.ts"

export type Address = number | "$" | RegExp

/** A command of a script, with the lines that it is for. */
export interface Command {
  readonly first?: Address
  /** The last line of a range; "+3": so many after the first. */
  readonly last?: Address | `+${number}`
  readonly step?: number
  readonly negated: boolean
  readonly name: string
  /** Text of a, i, c; a label; the name of a file. */
  readonly text: string
  readonly expression?: RegExp
  readonly replacement?: string
  readonly flags?: string
  /** Where the block of a "{" ends. */
  end?: number
  /** Whether its range has begun, and at which line. */
  begun?: number | undefined
}

export class SedError extends Error {}

/** Reads a script of sed. Errors: SedError. */
export class SedParser {
  #at = 0
  readonly #script: string
  readonly #extended: boolean
  readonly #blocks: Array<Command> = []
  /** An empty expression stands for the one before it. */
  #lastSource = ""

  constructor(script: string, extended: boolean) {
    this.#script = script
    this.#extended = extended
  }

  commands(): ReadonlyArray<Command> {
    const commands: Array<Command> = []
    for (;;) {
      this.#skip(/[\s;]*/y)
      if (this.#at >= this.#script.length) break
      if (this.#script[this.#at] === "#") this.#skip(/[^\n]*/y)
      else commands.push(this.#command(commands.length))
    }
    if (this.#blocks.length > 0) throw new SedError("unterminated {")
    return commands
  }

  #skip(pattern: RegExp): string {
    pattern.lastIndex = this.#at
    const found = pattern.exec(this.#script)?.[0] ?? ""
    this.#at += found.length
    return found
  }

  #command(index: number): Command {
    const first = this.#address()
    const step = first !== undefined && this.#skip(/~\d+/y)
    const last = this.#skip(/\s*,\s*/y) === "" ? undefined : this.#skip(/\+\d+/y) || this.#address()
    this.#skip(/\s*/y)
    const negated = this.#skip(/!\s*/y) !== ""
    const name = this.#script[this.#at++] ?? ""
    const given = {
      ...(first !== undefined && { first }),
      ...(last !== undefined && { last: last as Address }),
      ...(step && { step: Number(step.slice(1)) }),
      // GNU's `0,/re/` has begun before the first line.
      ...(first === 0 && last !== undefined && { begun: 0 }),
      negated,
      name,
    }
    if (/[ezlvFMRW~]/.test(name)) throw new NotSimulated(`the command ${name}`)
    if (name === "{") {
      const block: Command = { ...given, text: "" }
      this.#blocks.push(block)
      return block
    }
    if (name === "}") {
      const block = this.#blocks.pop()
      if (block === undefined) throw new SedError("unexpected }")
      block.end = index
      return { negated: false, name, text: "" }
    }
    if (name === "s" || name === "y") return { ...given, ...this.#substitution(name), text: "" }
    if (/[aic]/.test(name)) {
      const text = this.#skip(/[ \t]*(\\\n)?(?:[^\\\n]|\\[\s\S])*/y).replace(/^[ \t]*(\\\n?)?/, "")
      const plain = text.replace(/\\([\s\S])/g, (all, char) => (/[nt]/.test(char) ? unescaped(all).text : char))
      return { ...given, text: `${plain}\n` }
    }
    if (/[btTrw:]/.test(name)) return { ...given, text: this.#skip(/[^;\n]*/y).trim() }
    if (/[qQ]/.test(name)) return { ...given, text: this.#skip(/\s*\d*/y).trim() }
    if (!/[dDgGhHnNpPx=]/.test(name)) throw new SedError(`unsupported command ${name}`)
    return { ...given, text: "" }
  }

  #address(): Address | undefined {
    const digits = this.#skip(/\d+/y)
    if (digits !== "") return Number(digits)
    if (this.#skip(/\$/y) !== "") return "$"
    const delimiter = this.#skip(/\/|\\[\s\S]/y).slice(-1)
    return delimiter === "" ? undefined : this.#expression(this.#until(delimiter), this.#skip(/I/y))
  }

  /** Text up to a delimiter that is not quoted, and not in a set. */
  #until(delimiter: string, hasSets = true): string {
    let text = ""
    let inSet = false
    for (;;) {
      const char = this.#script[this.#at++]
      if (char === undefined) throw new SedError("unterminated address or command")
      if (char === delimiter && !inSet) return text
      if (char === "\\") {
        const next = this.#script[this.#at++] ?? ""
        text += next === delimiter ? next : `\\${next}`
        continue
      }
      if (char === "[") inSet = hasSets
      else if (char === "]") inSet = false
      text += char
    }
  }

  #expression(given: string, flags: string): RegExp {
    this.#lastSource = given || this.#lastSource
    // GNU's sed replaces these in sets, too.
    const source = this.#lastSource.replace(/\\./gs, (all) => (/[ntr]/.test(all) ? unescaped(all).text : all))
    const translated = this.#extended ? extendedExpression(source) : basicExpression(source)
    try {
      return new RegExp(translated, `${flags.includes("g") ? "g" : ""}${/i/i.test(flags) ? "i" : ""}`)
    } catch {
      throw new SedError(`bad regex '${source}'`)
    }
  }

  #substitution(name: string): Pick<Command, "expression" | "replacement" | "flags"> {
    const delimiter = this.#script[this.#at++] ?? ""
    const pattern = this.#until(delimiter, name === "s")
    const replacement = this.#until(delimiter, false)
    if (name === "y") return { flags: unescaped(pattern).text, replacement: unescaped(replacement).text }
    const flags = this.#skip(/[gpiI\dmMew]*/y)
    if (/[mMew]/.test(flags)) throw new NotSimulated(`the flags ${flags} of s`)
    return { expression: this.#expression(pattern, `${flags}g`), replacement, flags }
  }
}
