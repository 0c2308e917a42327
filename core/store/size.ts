/**
 * About how many bytes a value takes as JSON, in the log and in snapshots. It is counted, not encoded: characters count as one byte, and strings are not
 * read, so that a large one costs no more than a short one. JSON takes at most six times as much.
 */
export function sizeOf(value: unknown): number {
  if (typeof value === "string") return value.length + quotes_bytes
  if (typeof value !== "object" || value === null) return value === undefined ? 0 : number_bytes
  let bytes = quotes_bytes
  if (Array.isArray(value)) {
    for (const item of value) bytes += sizeOf(item)
    return bytes
  }
  for (const name in value) {
    const field = (value as Readonly<Record<string, unknown>>)[name]
    if (field !== undefined) bytes += name.length + quotes_bytes + sizeOf(field)
  }
  return bytes
}

const sizes = new WeakMap<object, number>()

/** Returns sizeOf() for a value that never changes and is in many messages. It is computed once, and then cached. */
export function sizeOfShared(value: unknown): number {
  if (typeof value !== "object" || value === null) return sizeOf(value)
  const size = sizes.get(value) ?? sizeOf(value)
  sizes.set(value, size)
  return size
}

/** About how many bytes an object takes in a change set. */
export const storedSizeOf = (object: object | undefined): number => (object ? sizeOf(object) + change_bytes : 0)

/** By how many bytes a snapshot of the store grows when an object replaces another. Either may be undefined. */
export const growthOf = (before: object | undefined, after: object | undefined): number =>
  storedSizeOf(after) - storedSizeOf(before)

/** The overhead of an object in a change set. */
const change_bytes = 40

/** The bytes that are counted for a pair of quotation marks or brackets, and the comma or colon that follows. */
const quotes_bytes = 3

const number_bytes = 6
