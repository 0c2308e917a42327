import * as Result from "effect/Result"

// docker/go-units: sizes and times as Docker reads them and shows them to people.

const powers: ReadonlyMap<string, number> = new Map([
  ["", 0],
  ["k", 1],
  ["m", 2],
  ["g", 3],
  ["t", 4],
  ["p", 5],
])

const unitPower = (suffix: string): number | undefined => {
  const lower = suffix.toLowerCase()
  if (lower === "b") return 0
  const found = /^([kmgtp]?)(?:b|ib)?$/.exec(lower)
  return found === null || (found[1] === "" && lower !== "") ? undefined : powers.get(found[1] ?? "")
}

/** RAMInBytes: `64M`, `1.5 gib`, `512` in bytes; every unit is a power of 1024. */
export const parseSize = (text: string): Result.Result<bigint, string> => {
  const end = Math.max(text.lastIndexOf("0"), ...[..."123456789. "].map((digit) => text.lastIndexOf(digit)))
  if (end < 0) return Result.fail(`invalid size: '${text}'`)
  const numberText = (text[end] === " " ? text.slice(0, end) : text.slice(0, end + 1)).trimEnd()
  const suffix = text.slice(end + 1)
  if (!/^[+]?(\d+(\.\d*)?|\.\d+)(e[+-]?\d+)?$/i.test(numberText)) return Result.fail(`invalid size: '${text}'`)
  if (suffix.length > 3) return Result.fail(`invalid suffix: '${suffix}'`)
  const power = unitPower(suffix)
  if (power === undefined) return Result.fail(`invalid suffix: '${suffix}'`)
  return Result.succeed(BigInt(Math.trunc(Number(numberText) * 1024 ** power)))
}

const significant = (value: number, digits: number): string => {
  const text = value.toPrecision(digits)
  return text.includes("e") ? text.replace(/\.?0*e([+-])(\d)$/, "e$10$2") : String(Number(text))
}

const scaled = (bytes: number, step: number, units: ReadonlyArray<string>, digits: number): string => {
  let size = bytes
  let unit = 0
  while (size >= step && unit < units.length - 1) {
    size /= step
    unit++
  }
  return `${significant(size, digits)}${units[unit]}`
}

const binaryUnits = ["B", "KiB", "MiB", "GiB", "TiB", "PiB", "EiB", "ZiB", "YiB"]
const decimalUnits = ["B", "kB", "MB", "GB", "TB", "PB", "EB", "ZB", "YB"]

/** BytesSize: a number of bytes with four significant digits and a binary unit, "1.952GiB". */
export const bytesSize = (bytes: number): string => scaled(bytes, 1024, binaryUnits, 4)

/** HumanSize: a number of bytes with this many significant digits and a decimal unit, "142MB". */
export const humanSize = (bytes: number, digits = 4): string => scaled(bytes, 1000, decimalUnits, digits)

/** HumanDuration: a length of time in words, "3 minutes", "About an hour". */
export function humanDuration(milliseconds: number): string {
  const seconds = Math.trunc(milliseconds / 1000)
  if (seconds < 1) return "Less than a second"
  if (seconds === 1) return "1 second"
  if (seconds < 60) return `${seconds} seconds`
  const minutes = Math.trunc(seconds / 60)
  if (minutes === 1) return "About a minute"
  if (minutes < 60) return `${minutes} minutes`
  const hours = Math.trunc(milliseconds / 3_600_000 + 0.5)
  if (hours === 1) return "About an hour"
  if (hours < 48) return `${hours} hours`
  if (hours < 24 * 7 * 2) return `${Math.trunc(hours / 24)} days`
  if (hours < 24 * 30 * 2) return `${Math.trunc(hours / 24 / 7)} weeks`
  if (hours < 24 * 365 * 2) return `${Math.trunc(hours / 24 / 30)} months`
  return `${Math.trunc(milliseconds / 3_600_000 / 24 / 365)} years`
}

const decimalForm = /^([+-]?)(\d*)(?:\.(\d*))?(?:[eE]([+-]?\d{1,4}))?$/

interface Ratio {
  readonly numerator: bigint
  readonly denominator: bigint
}

const decimal = (text: string): Ratio | undefined => {
  const found = decimalForm.exec(text)
  if (found === null) return undefined
  const [, sign, whole = "", fraction = "", exponent = "0"] = found
  if (whole === "" && fraction === "") return undefined
  const digits = BigInt(whole + fraction) * (sign === "-" ? -1n : 1n)
  const shift = Number(exponent) - fraction.length
  return shift >= 0
    ? { numerator: digits * 10n ** BigInt(shift), denominator: 1n }
    : { numerator: digits, denominator: 10n ** BigInt(-shift) }
}

const ratioOf = (text: string): Ratio | undefined => {
  const fraction = /^([+-]?\d+)\/(\d+)$/.exec(text)
  if (fraction === null) return decimal(text)
  const denominator = BigInt(fraction[2] ?? "1")
  const numerator = BigInt((fraction[1] ?? "0").replace(/^\+/, ""))
  return denominator === 0n ? undefined : { numerator, denominator }
}

/** A number of CPUs (`0.5`, `1/4`) in billionths; docker/cli's opts.ParseCPUs. */
export const parseCpus = (text: string): Result.Result<number, string> => {
  const ratio = ratioOf(text)
  if (ratio === undefined) return Result.fail(`failed to parse ${text} as a rational number`)
  const scaled = ratio.numerator * 1_000_000_000n
  if (scaled % ratio.denominator !== 0n) return Result.fail("value is too precise")
  return Result.succeed(Number(scaled / ratio.denominator))
}
