export const sizes: ReadonlyMap<string, number> = new Map([
  ["", 1],
  ["b", 512],
  ["k", 2 ** 10],
  ["m", 2 ** 20],
  ["g", 2 ** 30],
])

/** The number of "10", "5k" or "200M". */
export function sizeOf(text: string): number {
  const [, digits, unit = ""] = /^[-+]?(\d+)([a-zA-Z]?)/.exec(text) ?? []
  return Number(digits ?? Number.NaN) * (sizes.get(unit.toLowerCase()) ?? 1)
}
