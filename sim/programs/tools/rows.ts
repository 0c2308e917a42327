import { sizeOf } from "../../docker/engine/size.ts"
import type { Process, Run } from "../../docker/kernel/process.ts"
import type { LineReader } from "./tool.ts"

/** A part of what a reader gives. Its bounds are as a command line has them. */
export interface Part {
  readonly reader: LineReader
  readonly skip?: string | undefined
  readonly count?: string | undefined
}

/** Hands on rows as they come, since /dev/urandom has no end: of `size` bytes but for the last, or of any length. Returns where it has stopped. */
export function* readRows(
  process: Process,
  { reader, skip = "0", count }: Part,
  size: number | undefined,
  take: (row: string, offset: number) => Run<void>,
): Run<number> {
  const begin = sizeOf(skip)
  const end = count === undefined ? Number.POSITIVE_INFINITY : begin + sizeOf(count)
  let [offset, read, left] = [begin, 0, ""]
  for (let hasEnded = false; !hasEnded; ) {
    const data = read < end ? ((yield* reader.next(Math.min(end - read, 65_536))) ?? "") : ""
    hasEnded = data === ""
    left += data.slice(Math.max(0, begin - read))
    read += data.length
    if (left.length > 65_536) yield* process.hold(left.length)
    yield* process.step(10)
    while (left.length >= (hasEnded ? 1 : (size ?? 1))) {
      const row = left.slice(0, size)
      left = left.slice(row.length)
      yield* take(row, offset)
      yield* process.step(1 + (row.length >> 8))
      offset += row.length
    }
  }
  return offset
}
