/** Refuses options that `method` does not have: an ignored option would look as if it worked. */
export function checkOptions(method: string, options: unknown, known: ReadonlyArray<string>): void {
  if (typeof options !== "object" || options === null || Array.isArray(options)) {
    throw new TypeError(`${method} takes an object with ${known.join(", ")}`)
  }
  const unknown = Object.keys(options).find((key) => !known.includes(key))
  if (unknown !== undefined)
    throw new TypeError(`unknown option ${unknown} of ${method}; there are ${known.join(", ")}`)
}

export function checkPositive(name: string, value: unknown, max = Number.MAX_SAFE_INTEGER): void {
  if (Number.isInteger(value) && Number(value) > 0 && Number(value) <= max) return
  const range = max === Number.MAX_SAFE_INTEGER ? "above 0" : `from 1 to ${max}`
  throw new TypeError(
    `${name} must be a whole number ${range}, not ${typeof value === "string" ? `"${value}"` : value}`,
  )
}
