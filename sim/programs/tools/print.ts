import type { Process, Run } from "../../docker/kernel/process.ts"
import { quoted } from "../shell/quote.ts"
import { NotSimulated } from "./refusal.ts"

const letters: ReadonlyMap<string, string> = new Map([
  ["a", "\x07"],
  ["b", "\b"],
  ["e", "\x1b"],
  ["f", "\f"],
  ["n", "\n"],
  ["r", "\r"],
  ["t", "\t"],
  ["v", "\v"],
  ["\\", "\\"],
])

/** Replaces `\n`, `\033` and their like. What stands after `\c` is left out, and `ended` says so. */
export function unescaped(
  text: string,
  octal: "\\0" | "\\" = "\\0",
): { readonly text: string; readonly ended: boolean } {
  let ended = false
  const digits = octal === "\\" ? /^0?[0-7]{1,3}/ : /^0[0-7]{0,3}/
  let result = ""
  for (let at = 0; at < text.length && !ended; at++) {
    const char = text.charAt(at)
    if (char !== "\\") {
      result += char
      continue
    }
    const rest = text.slice(at + 1, at + 5)
    const number = digits.exec(rest)?.[0]
    const hex = /^x([0-9a-fA-F]{1,2})/.exec(rest)
    const letter = letters.get(rest.charAt(0))
    if (/^[uU][\da-fA-F]{3}/.test(rest)) throw new NotSimulated("\\u escapes")
    if (rest.startsWith("c")) ended = true
    else if (number !== undefined) {
      result += String.fromCharCode(Number.parseInt(number, 8) & 255)
      at += number.length
    } else if (hex) {
      result += String.fromCharCode(Number.parseInt(hex[1] ?? "0", 16))
      at += hex[0].length
    } else if (letter !== undefined) {
      result += letter
      at++
    } else result += "\\"
  }
  return { text: result, ended }
}

export function* echo(process: Process, args: ReadonlyArray<string>): Run<number> {
  const left = [...args]
  let flags = ""
  while (/^-[neE]+$/.test(left[0] ?? "")) flags += left.shift()
  const given = left.join(" ")
  const { text, ended } = flags.includes("e") ? unescaped(given) : { text: given, ended: false }
  yield* process.write(`${text}${flags.includes("n") || ended ? "" : "\n"}`)
  return 0
}

export function* printf(process: Process, [format, ...args]: ReadonlyArray<string>): Run<number> {
  if (format === undefined) {
    yield* process.write("printf: usage: printf FORMAT [ARG]...\n", 2)
    return 2
  }
  const { text, invalid } = formatted(format, args)
  yield* process.write(text)
  for (const word of invalid) yield* process.write(`printf: invalid number '${word}'\n`, 2)
  return invalid.length > 0 ? 1 : 0
}

const conversion = /%(?:%|([-+ #0]*)(\*|\d+)?(?:\.(\*|\d+)?)?l*([diouxXcsbeEfFgGq]))|[^%]+|%/g

/** The format is used again as long as there are arguments. */
export function formatted(
  format: string,
  args: ReadonlyArray<string>,
): { readonly text: string; readonly invalid: ReadonlyArray<string> } {
  const left = [...args]
  const invalid: Array<string> = []
  let text = ""
  do {
    const before = left.length
    for (const [all, flags, width, precision, kind] of format.matchAll(conversion)) {
      if (all === "%") throw new NotSimulated(`the format ${format}`)
      if (kind === undefined) {
        const part = all === "%%" ? { text: "%", ended: false } : unescaped(all, "\\")
        text += part.text
        if (part.ended) return { text, invalid }
        continue
      }
      const columns = width === "*" ? Number(left.shift() ?? 0) : Number(width ?? 0)
      const digits =
        precision === "*" ? Number(left.shift() ?? 0) : precision === undefined ? undefined : Number(precision)
      const value = left.shift()
      const part = convert(kind, value ?? "", flags ?? "", digits, invalid)
      text += pad(part.text, columns, flags ?? "", /[sbcq]/.test(kind))
      if (part.ended) return { text, invalid }
    }
    if (left.length === before) break
  } while (left.length > 0)
  return { text, invalid }
}

function convert(kind: string, value: string, flags: string, digits: number | undefined, invalid: Array<string>) {
  const plain = (text: string) => ({ text, ended: false })
  if (kind === "s") return plain(digits === undefined ? value : value.slice(0, digits))
  if (kind === "b") return unescaped(value)
  if (kind === "c") return plain(value.slice(0, 1))
  if (kind === "q") return plain(/^[ -~]+$/.test(value) ? value.replace(/[^\w@%+=:./-]/g, "\\$&") : quoted(value))
  if (/[di]/.test(kind) && /^-?[1-9]\d{15,}$/.test(value)) return plain(value)
  const number = /^['"]/.test(value)
    ? value.charCodeAt(1)
    : /^0[0-7]+$/.test(value)
      ? Number.parseInt(value, 8)
      : Number(value)
  if (Number.isNaN(number)) {
    invalid.push(value)
    return plain("0")
  }
  const sign = number < 0 ? "-" : flags.includes("+") ? "+" : flags.includes(" ") ? " " : ""
  const size = Math.abs(number)
  if (/[di]/.test(kind)) return plain(`${sign}${String(Math.trunc(size)).padStart(digits ?? 0, "0")}`)
  const whole = BigInt.asUintN(64, BigInt(Math.trunc(number)))
  if (kind === "u") return plain(String(whole))
  if (kind === "o") return plain(whole.toString(8).padStart(digits ?? 0, "0"))
  if (/[xX]/.test(kind)) {
    const hex = `${flags.includes("#") ? "0x" : ""}${whole.toString(16).padStart(digits ?? 0, "0")}`
    return plain(kind === "X" ? hex.toUpperCase() : hex)
  }
  if (/[eE]/.test(kind)) return plain(`${sign}${exponential(size, digits ?? 6)}`)
  if (/[gG]/.test(kind)) return plain(`${sign}${general(size, digits ?? 6)}`)
  return plain(`${sign}${size.toFixed(Math.min(digits ?? 6, 100))}`)
}

const exponential = (value: number, digits: number): string =>
  value.toExponential(digits).replace(/e([+-])(\d)$/, "e$10$2")

/** C's %g: the shorter one, without zeros at its end. */
export function general(value: number, digits: number): string {
  if (value === 0 || !Number.isFinite(value))
    return value === 0 ? "0" : value < 0 ? "-inf" : Number.isNaN(value) ? "nan" : "inf"
  const exponent = Number(value.toExponential(Math.max(digits, 1) - 1).split("e")[1])
  const cut = (text: string): string => (text.includes(".") ? text.replace(/\.?0+$/, "") : text)
  if (exponent < -4 || exponent >= digits) {
    const [mantissa = "", power = ""] = exponential(value, Math.max(digits, 1) - 1).split("e")
    return `${cut(mantissa)}e${power}`
  }
  return cut(value.toFixed(Math.max(0, Math.min(100, digits - 1 - exponent))))
}

function pad(text: string, width: number, flags: string, isText: boolean): string {
  if (width < 0 || flags.includes("-")) return text.padEnd(Math.abs(width))
  if (!flags.includes("0") || isText) return text.padStart(width)
  const [, sign = "", rest = ""] = /^([-+ ]?)(.*)$/s.exec(text) ?? []
  return sign + rest.padStart(width - sign.length, "0")
}
