// Exact arithmetic for integers and NUMERIC. A number is its text, such as "9.90": its scale is the count of digits after the point.
import { type Dialect, SqlError } from "./catalog.ts"

export const scaleOf = (text: string): number => text.split(".")[1]?.length ?? 0

const unitsAt = (text: string, scale: number): bigint =>
  BigInt(text.replace(".", "") + "0".repeat(scale - scaleOf(text)))

function format(units: bigint, scale: number): string {
  const digits = String(units < 0n ? -units : units).padStart(scale + 1, "0")
  return `${units < 0n ? "-" : ""}${scale > 0 ? `${digits.slice(0, -scale)}.${digits.slice(-scale)}` : digits}`
}

/** Rounds half away from zero. Errors: SqlError. */
export function divide(a: string, b: string, scale: number): string {
  const common = Math.max(scaleOf(a), scaleOf(b))
  const tenths = unitsAt(a, common + scale + 1) / unitsAt(b, common)
  return format((tenths + (tenths < 0n ? -5n : 5n)) / 10n, scale)
}

/** MySQL adds four digits. PostgreSQL wants 16 significant ones, and estimates them from the leading digits in base 10,000. */
function quotientScale(a: string, b: string, dialect: Dialect): number {
  if (dialect === "mysql") return scaleOf(a) + 4
  const weight = (text: string): number => Math.floor(Math.log10(Math.abs(Number(text)) || 1) / 4)
  const leading = (text: string): number => Math.floor(Math.abs(Number(text)) / 10_000 ** weight(text))
  return Math.max(16 - 4 * (weight(a) - weight(b) - Number(leading(a) <= leading(b))), scaleOf(a), scaleOf(b))
}

/** `div` is the division of integers. */
export function calculate(symbol: string, a: string, b: string, dialect: Dialect): string {
  if (a.length + b.length > 2_000) throw new SqlError("unsupported", "numbers of this length")
  const scale = Math.max(scaleOf(a), scaleOf(b))
  const x = unitsAt(a, scale)
  const y = unitsAt(b, scale)
  if (symbol === "*") return format(unitsAt(a, scaleOf(a)) * unitsAt(b, scaleOf(b)), scaleOf(a) + scaleOf(b))
  if (symbol === "/") return divide(a, b, quotientScale(a, b, dialect))
  if (symbol === "div") return String(x / y)
  return format(symbol === "+" ? x + y : symbol === "-" ? x - y : x % y, scale)
}
