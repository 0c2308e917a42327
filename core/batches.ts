/**
 * Divides items, in their order, into batches of at most `bytes_max` and `count_max`. An item that is larger than
 * `bytes_max` gets a batch of its own.
 */
export function* batchesOf<Item>(
  items: Iterable<Item>,
  bytes_max: number,
  bytesOf: (item: Item) => number,
  count_max = Number.POSITIVE_INFINITY,
): Generator<Array<Item>, void> {
  let batch: Array<Item> = []
  let room = bytes_max
  for (const item of items) {
    const bytes = bytesOf(item)
    if (batch.length > 0 && (bytes > room || batch.length === count_max)) {
      yield batch
      batch = []
      room = bytes_max
    }
    batch.push(item)
    room -= bytes
  }
  if (batch.length > 0) yield batch
}

/** The bytes that a value takes in a JSON list, with its comma. */
export const jsonBytes = (value: unknown): number => Buffer.byteLength(JSON.stringify(value)) + 1
