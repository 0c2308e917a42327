export const sizes: ReadonlyMap<string, number> = new Map([
  ["", 1],
  ["b", 512],
  ["k", 2 ** 10],
  ["m", 2 ** 20],
  ["g", 2 ** 30],
])

/** The bytes of a size such as "10", "5k" or "200M". */
export function sizeOf(text: string): number {
  const [, digits, unit = ""] = /^[-+]?(\d+)([a-zA-Z]?)/.exec(text) ?? []
  return Number(digits ?? Number.NaN) * (sizes.get(unit.toLowerCase()) ?? 1)
}

/** A size as `-h` shows it. GNU's tools round up, and show no tenths from 10 on. */
export function humanSize(bytes: number, isBusybox: boolean): string {
  if (bytes < 1_024) return String(bytes)
  const unit = Math.min(4, Math.floor(Math.log2(bytes) / 10))
  const [exact, letter] = [bytes / 2 ** (10 * unit), "KMGT".charAt(unit - 1)]
  const tenths = Math.ceil(exact * 10) / 10
  return (isBusybox ? exact.toFixed(1) : tenths < 10 ? tenths.toFixed(1) : Math.ceil(exact)) + letter
}
